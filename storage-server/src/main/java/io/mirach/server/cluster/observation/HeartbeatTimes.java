package io.mirach.server.cluster.observation;

/**
 * How often a node without news beats, and when it counts as down. What heartbeats cost the meta
 * leader goes by their number, so the nodes of a large cluster send fewer.
 */
public final class HeartbeatTimes {
    /** Between the heartbeats of a node that has news. */
    public static final long INTERVAL_MS = 1000;

    private static final long GRACE_MS = 4000;
    private static final int QUIET_BEATS_PER_SECOND = 50;
    // A new leader has to hear all before an HTTP call that was passed on to it times out.
    private static final int MAX_QUIET_BEATS = 5;

    private HeartbeatTimes() {}

    /** Of how many heartbeats without news one is sent. */
    static int quietBeats(int nodes) {
        return Math.min(MAX_QUIET_BEATS, 1 + Math.max(0, nodes - 1) / QUIET_BEATS_PER_SECOND);
    }

    /** The longest time between two heartbeats of a node. */
    public static long quietMs(int nodes) {
        return quietBeats(nodes) * INTERVAL_MS;
    }

    /** After so long without a heartbeat a node counts as down: 5 s with up to 50 nodes. */
    public static long downMs(int nodes) {
        return quietMs(nodes) + GRACE_MS;
    }

    /** By then a new meta leader has heard every node that is up. */
    static long allHeardMs(int nodes) {
        return Math.max(quietMs(nodes), GRACE_MS) + INTERVAL_MS;
    }
}
