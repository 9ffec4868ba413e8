package io.mirach.server.probation;

/** Why a data dir is on probation. The names go over the wire, so a new one needs a level. */
public enum Cause {
    /** Its node serves nothing yet, since its map is from before its start. */
    STARTING(Rank.UNREACHABLE),
    /** It is slow while it catches up after its start, or was too far behind to take over. */
    CATCHING_UP(Rank.RETURNING),
    /** It has been opened again and again. */
    RESTARTED(Rank.RETURNING),
    /** It answers on neither network, or has just started, so that one port may not answer yet. */
    ABSENT(Rank.UNREACHABLE),
    /** It answers on one network only. */
    CUT_OFF(Rank.UNREACHABLE),
    /** It answers again, without having restarted. */
    WAS_SILENT(Rank.SLOW),
    SLOW_ANSWERS(Rank.SLOW),
    SLOW_DISK(Rank.SLOW),
    /** Its disk keeps guests waiting, and may merely be busy. From level 7 on. */
    STALLED(Rank.SLOW),
    GATEWAY_CUT(Rank.ACCUSED);

    private final Rank rank;

    Cause(Rank rank) {
        this.rank = rank;
    }

    public Rank rank() {
        return rank;
    }

    /** Whether an operator should look. A node that starts or is down is reported otherwise. */
    public boolean warns() {
        return rank != Rank.RETURNING && this != STARTING && this != ABSENT && this != STALLED;
    }

    /** Whether probes found a node that runs and serves badly. Other checks report the rest. */
    public boolean isSuspicion() {
        return this == CUT_OFF || this == WAS_SILENT || this == SLOW_ANSWERS;
    }
}
