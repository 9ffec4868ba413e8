package io.mirach.raft.ratis;

import io.mirach.raft.LogPosition;
import io.mirach.raft.StateDamagedException;
import io.mirach.raft.ratis.peer.PeerAppender;
import java.io.IOException;
import java.util.Optional;
import java.util.function.LongFunction;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.RaftStorage;
import org.jspecify.annotations.Nullable;

/**
 * What the group hears from Ratis. Called on Ratis's threads, at times under its lock.
 *
 * @param <R> the reply type of the state machine
 */
interface ReplicaListener<R> {
    /** The group's division exists, and is about to start with {@code storage}. */
    void initializing(RaftServer server, RaftStorage storage) throws IOException;

    void leaderChanged(RaftPeerId leader);

    /** The first entry of this leader's term is applied. */
    void leaderReady(LogPosition firstEntry);

    void notLeader();

    /** This replica's log; empty while it is starting. */
    Optional<RaftLog> log();

    /** Which of this replica's elections is the newest. */
    long election();

    /** See {@link EarlyAnswers#committed}. Called under no lock. */
    boolean committed(long index, LongFunction<@Nullable EntryBatch<R>> batches);

    /** An entry is about to be applied. Called under no lock, and may block. */
    void beforeApply();

    /** An entry that was formed here is applied, and its commands are not answered yet. */
    void applied(EntryBatch<?> batch, long beganNanos);

    /** Everything up to {@code index} is applied. */
    void applied(long index);

    /** A configuration was committed; it may be an older one than was known before. */
    void membersCommitted(LogEntryProto configuration) throws IOException;

    /** The leader's log no longer holds what this replica lacks. */
    void lacksEntries(LogPosition firstAvailable);

    /** A follower has answered that it lacks entries which this leader's log no longer has. */
    void followerLacksEntries(RaftPeerId follower);

    /** Ratis made the appender towards a follower; replaces an older one. */
    void addAppender(PeerAppender appender);

    /** This replica cannot apply an entry, and Ratis closes it. */
    void stateDamaged(long index, StateDamagedException damage);

    /** This replica cannot go on, and neither can its host. */
    void failed(String what, Throwable cause);
}
