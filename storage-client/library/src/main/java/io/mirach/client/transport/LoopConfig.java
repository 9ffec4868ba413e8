package io.mirach.client.transport;

/**
 * The {@link EventLoops} of a node or gateway, as its configuration has them under {@code limits}.
 *
 * @param busyPoll whether they look for work a little before they sleep, see {@link BusyPoll}
 */
public record LoopConfig(int threads, boolean busyPoll) {
    public static final boolean DEFAULT_BUSY_POLL = true;

    public LoopConfig {
        if (threads < 1 || threads > 256) {
            throw new IllegalArgumentException("limits.threads must be from 1 to 256: " + threads);
        }
    }
}
