package io.mirach.raft;

import java.io.IOException;

/**
 * Raft's part in overwriting a replica's state in place with its leader's. Meanwhile the replica is
 * <em>mixed</em>: it takes and applies no entries and never stands for election, but keeps its log
 * and votes. Its {@link BackfillListener} hears of it whoever leads. One thread at a time calls
 * {@link #mix} and {@link #unmix}; both block.
 */
public interface CopyControl {
    boolean isMixed();

    /**
     * To be called before each round of the copy changes the state.
     *
     * @param source what the leader has applied
     * @param configurationIndex of the leader's members, read after {@code source}
     * @throws IOException if the replica cannot take that state yet
     */
    void mix(LogPosition source, long configurationIndex) throws IOException;

    /**
     * Installs {@link ReplicatedStateMachine#imported}, which is as of the last {@link #mix}, and
     * goes on behind it. Entries that this replica has acknowledged stay.
     *
     * @throws IOException if it stays mixed, and needs another round
     */
    void unmix() throws IOException;

    /**
     * On the leader: bounds what is appended during the next few seconds. Never blocks.
     *
     * @return false if it does not, since a client {@link ReplicatedLog#hurry has waited too long}
     */
    boolean slowWrites(long bytesPerSecond);
}
