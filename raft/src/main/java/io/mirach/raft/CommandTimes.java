package io.mirach.raft;

/**
 * Told where the time of commands goes that this replica logs as the leader. Called on the threads
 * of the log, for each command or entry: it must neither block nor take long.
 */
public interface CommandTimes {
    /** Nobody wants to know. */
    CommandTimes NONE =
            new CommandTimes() {
                @Override
                public void queued(long nanos) {}

                @Override
                public void applied(int commands, long logNanos, long syncNanos, long applyNanos) {}
            };

    /** A command became part of an entry after waiting so long. */
    void queued(long nanos);

    /**
     * An entry of so many commands is being answered; its time is that of each of them.
     *
     * @param logNanos from when the entry was formed until it began to be applied, without {@code
     *     syncNanos}: written here, sent, and stored by a majority
     * @param syncNanos how long of that this replica's log was being synced
     * @param applyNanos how long the state machine took to apply it, or to foresee the replies
     */
    void applied(int commands, long logNanos, long syncNanos, long applyNanos);
}
