package io.mirach.raft;

import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;

/**
 * All Raft groups of one data dir: one server, whose peer id is the dir's UUID. Groups found on
 * disk are checked and started with it. Thread-safe.
 */
public interface RaftHost extends AutoCloseable {
    /** Makes the state machine of a group, when the group is created or found on disk. */
    interface StateMachines {
        /**
         * Fails with {@link StateDamagedException} if the group's state cannot be read. A replica
         * that is found so at the start is lost.
         */
        ReplicatedStateMachine<?> open(UUID groupId);

        /**
         * Makes the state of one group, which is not open, that of another one, which has none:
         * durably, and as a whole. What it began with is the log base of the other one. No change
         * if that was done before.
         */
        default void handOver(UUID from, UUID to) {
            throw new UnsupportedOperationException("states stay where they are");
        }

        /** Who is told where the time of a group's commands goes. */
        default CommandTimes times(UUID groupId) {
            return CommandTimes.NONE;
        }
    }

    /**
     * Told once, when a group or the whole host stopped by itself (failed fsync, full log): it must
     * be {@link #abandon abandoned}.
     */
    interface FailureListener {
        void failed(String what, Throwable cause);
    }

    /** Starts the host of a data dir, and blocks until the groups on its disk are open. */
    interface Factory {
        RaftHost start(
                RaftHostConfig config,
                StateMachines stateMachines,
                ReadLease.Channel leaseChannel,
                FailureListener failureListener,
                BackfillListener backfillListener)
                throws IOException;
    }

    UUID peerId();

    /** The groups that are served here. */
    Set<UUID> groups();

    /**
     * The groups whose replica here is lost, and why: at the start its log was found damaged, or
     * shorter than what it had acknowledged, or its state could not be read. It is set aside,
     * serves nothing and does not vote.
     */
    Map<UUID, String> lostGroups();

    /**
     * What {@link #succeed} would get from a lost replica. Empty if its state is unreadable, empty,
     * outvoted or handed over. Never blocks.
     */
    Optional<Salvage> salvage(UUID groupId);

    /**
     * The groups that went on without entries which a replica here knew to be committed, each with
     * the reason for which that replica is or was lost. Its log outlasts {@link #removeGroup}.
     */
    Map<UUID, String> outvotedGroups();

    /**
     * Deletes the logs of a group's outvoted replicas. Idempotent. Fails with {@link
     * ReplicaLostException} until the replica is removed or rebuilt.
     */
    CompletableFuture<Void> discardOutvoted(UUID groupId);

    /**
     * The log of a group that is served here.
     *
     * @param <R> the reply type of the state machine that {@link StateMachines} made for this group
     */
    <R> Optional<ReplicatedLog<R>> log(UUID groupId);

    /** For copies in place, of a group that is served here. */
    Optional<CopyControl> copyControl(UUID groupId);

    /**
     * From now on, a peer is looked for there, whatever address the members of a group were given
     * for it. A peer proves who it is, so a wrong address does no harm. Never blocks.
     */
    void reach(Peer peer);

    /**
     * Creates this data dir's replica of a new group, empty. Completes when it is served;
     * idempotent. Fails with {@link ReplicaLostException} if the group is lost here.
     */
    CompletableFuture<Void> createGroup(RaftGroupMembers members);

    /**
     * Creates this data dir's replica of a group that others have, as one that only follows: the
     * way back for one that is lost, was removed or was wiped. It keeps the state that its state
     * machine has. It neither votes nor stands for election until a configuration behind {@code
     * without} makes it a voter. Completes when it is there; idempotent.
     *
     * @param members the voters; this data dir is not among them
     * @param self this data dir
     * @param without what {@link ReplicatedLog#changeMembers} answered when a configuration without
     *     this data dir had been committed: the leader's term and the configuration's index
     */
    CompletableFuture<Void> createLearner(RaftGroupMembers members, Peer self, LogPosition without);

    /**
     * Makes a new group that begins with what this data dir's replica of another one has, its whole
     * log applied, and of which this data dir is the only member. For a group that lost its
     * majority for good: entries that were never committed may take effect by this, as they might
     * have. The replica of the other group is set aside, durably, before anything of this is done,
     * so it never votes there again; it is found in {@link #lostGroups}, and its log is kept until
     * {@link #removeGroup}. Idempotent; what a crash cut off, the next start finishes. Fails with
     * {@link ReplicaLostException} if that replica is not here, or lost without a {@link #salvage}.
     *
     * @param to a group that never was
     * @param self this data dir
     */
    CompletableFuture<Void> succeed(UUID from, UUID to, Peer self);

    /**
     * Stops serving a group and deletes its log, and whatever was set aside of it. Its state
     * machine is closed first. Idempotent. Fails with {@link MembersRefusedException} if the
     * replica was made anew behind a later configuration, or knows a later one that it belongs to:
     * the order to remove is a late one, and was meant for the replica before.
     *
     * @param configuration the index of a committed configuration without this data dir; {@link
     *     Long#MAX_VALUE} if the group is of no use any more
     */
    CompletableFuture<Void> removeGroup(UUID groupId, long configuration);

    /**
     * How long an fsync of the logs here takes: the mean over about the last two seconds, or how
     * long one under way has taken, if that is longer; zero if there was none.
     */
    Duration syncTime();

    /** For how long an entry has been applied, the longest of all other groups; zero if none is. */
    Duration applyTime(UUID exceptGroupId);

    /** Has logs purged soon that exceed their {@link LogSpace}, idle ones too. Lists files. */
    void shortenLogs();

    /**
     * Has a replica here lead only if no other can: when it misses a leader, it gives the others a
     * head start before it asks for votes. Not stored. Never blocks.
     *
     * @param headStart zero for none
     */
    void standLast(UUID groupId, Duration headStart);

    /**
     * While allowed, keeps the file {@code counters} beside the storage dir, by which peers can
     * tell that a disk has gone back in time. Never blocks.
     */
    default void keepCounters(BooleanSupplier allowed) {}

    /**
     * Sends a peer a message of this host's user, on a connection that carries no entries. Never
     * blocks.
     *
     * @return the answer. Fails without an answer, after a few seconds of silence at the latest
     */
    CompletableFuture<byte[]> exchange(UUID peer, byte[] message);

    /**
     * Sets what answers {@link #exchange}; until then it fails.
     *
     * @param answer runs on an event loop, and must not block
     */
    void answerExchanges(UnaryOperator<byte[]> answer);

    /** For how long the oldest fsync under way has lasted; zero if there is none. Never blocks. */
    Duration pendingSyncTime();

    /**
     * Gives the disk up: this host stops answering peers, fails what waits for it, and writes its
     * logs no more. To the others, and at the next start, it is as if it was killed. Never blocks.
     * {@link #close} then frees what it holds, and blocks as long as the disk hangs.
     */
    void abandon(Throwable cause);

    /** Answers the peers that ask whether they still lead. */
    ReadLease readLease();

    @Override
    void close();
}
