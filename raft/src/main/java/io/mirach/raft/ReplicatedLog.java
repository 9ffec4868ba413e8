package io.mirach.raft;

import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;

/**
 * Orders and replicates opaque commands for one group. Thread-safe; never blocks. While entries are
 * in flight it gathers the commands that arrive and submits them as one Raft entry.
 *
 * @param <R> the reply type of the group's state machine
 */
public interface ReplicatedLog<R> {
    UUID groupId();

    /**
     * Takes ownership of {@code command} and copies it once, into the entry. Completes after commit
     * (fsynced on a majority): on the apply thread in index order, or earlier on an event loop if
     * the state machine {@link ReplicatedStateMachine#foresee foresees} the reply. Fails with
     * {@link RefusedException} (certainly not appended) or {@link OutcomeUnknownException} (may
     * have been, or may yet be, applied). A replica that was just elected takes commands, but holds
     * them in its bounded queue until it is ready.
     *
     * @throws IllegalArgumentException if the command is more than 64 KiB larger than an entry may
     *     be; it is released
     */
    CompletableFuture<R> propose(ByteBuf command);

    /**
     * The same, but while nothing else is under way the calling thread appends the entry itself: to
     * wake another costs more. So it may wait a moment for the log's lock, and must not be one that
     * completes commands, nor hold a lock that such a one may want.
     */
    default CompletableFuture<R> proposeHere(ByteBuf command) {
        return propose(command);
    }

    /**
     * Completes when this replica may answer reads from its applied state: it leads, its term's
     * first entry is applied, its state machine has been told so, and a majority has confirmed it
     * since this call. Completes on the lease thread: never block there. Fails with {@link
     * RefusedException}. Take the read's view of the state after that.
     */
    CompletableFuture<Void> readable();

    /** On a leader, the other voters that answer it, and have a prefix of its log. Never blocks. */
    default List<UUID> soundFollowers() {
        return List.of();
    }

    /**
     * Has this leader apply now what it has {@link ReplicatedStateMachine#foresee foreseen}, up to
     * an index. Completes at once or on the apply thread: never block there. Fails with {@link
     * RefusedException} if it leads no more, or too many wait.
     */
    CompletableFuture<Void> whenApplied(long index);

    /**
     * Keeps in this replica's log what is behind {@code index}, for a replica that is being brought
     * up to there, until the pin is closed or the log is larger than {@code maxLogBytes}, or has
     * more entries than memory allows. What is purged already, or just now, is not brought back.
     */
    LogPin pin(long index, LongSupplier maxLogBytes);

    /** Holds a part of the log. Thread-safe. */
    interface LogPin extends AutoCloseable {
        /** Lets it go. Idempotent. */
        @Override
        void close();
    }

    /**
     * Asks this leader to change the group's members, by compare-and-set. Completes when the new
     * members are committed, or at once if they are in force; a new member that follows from now on
     * has caught up by then. Fails with {@link RefusedException} (does not lead), {@link
     * MembersRefusedException}, or {@link OutcomeUnknownException}: leadership was lost meanwhile,
     * so ask again, whoever leads.
     *
     * @param expectedVoters who votes until now
     * @param voters who shall vote; this leader is among them
     * @param learners who shall follow without a vote
     * @return the leader's term, and the index of the configuration in force: what {@link
     *     RaftHost#createLearner} needs
     */
    CompletableFuture<LogPosition> changeMembers(
            Set<UUID> expectedVoters, List<Peer> voters, List<Peer> learners);

    /** The newest position that the state machine is done with. Never blocks. */
    LogPosition applied();

    /** The newest entry that this replica has, committed or not. Not for an event loop. */
    default LogPosition lastEntry() {
        return applied();
    }

    /** Whether this replica leads, as far as it knows. Never blocks. */
    boolean leads();

    /** The newest term that this replica has seen. Never blocks. */
    long currentTerm();

    /** Who leads, as far as this replica knows. Never blocks. */
    Optional<UUID> leader();

    /**
     * This replica's view of the group, for status and heartbeats. Reads the log's folder: not for
     * an event loop.
     */
    ReplicaStatus status();

    /**
     * Asks this leader to hand leadership to {@code peer}; completes when done, fails with the
     * reason. Writes stop meanwhile, so a peer that lags by an election timeout is refused first.
     */
    CompletableFuture<Void> transferLeadership(UUID peer);

    /**
     * On the leader: a client has waited too long. If a {@link CopyControl#slowWrites copy} slows
     * the group, that ends for a while. Never blocks.
     */
    default void hurry() {}
}
