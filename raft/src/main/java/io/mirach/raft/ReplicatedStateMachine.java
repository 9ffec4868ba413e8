package io.mirach.raft;

import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * What a replicated log drives: one replica's state of one group. Implementations are
 * deterministic: the same entries give the same state and the same replies on every replica; a
 * rejection is a reply, and an exception means a local I/O failure, which stops the process. One is
 * milder: a {@link StateDamagedException} from {@link #apply} stops this replica only.
 *
 * <p>Threading: {@link #apply}, {@link #skip} and {@link #close} are called by one thread at a
 * time, in index order; {@link #checkpoint} is called by another, at the same time. All other
 * methods are called by any thread.
 *
 * @param <R> what a command answers. Only the leader's caller sees it; it never leaves the process.
 */
public interface ReplicatedStateMachine<R> extends AutoCloseable {
    /**
     * The newest position whose effects are on disk; replay begins behind it. {@link
     * LogPosition#NONE} if new.
     */
    LogPosition durablePosition();

    /**
     * Where an imported state began (see {@link #install}): this replica's log never held what is
     * at or before it. {@link LogPosition#NONE} if all of the state came through the log.
     */
    default LogPosition logBase() {
        return LogPosition.NONE;
    }

    /** The newest position applied, durable or not. */
    LogPosition appliedPosition();

    /** The log is open, with these segments; nothing is applied and nothing purged before. */
    default void opened(List<LogSegment> segments) {}

    /**
     * A hint that an entry is being appended here; it may never be committed. Must neither block
     * nor change the state. What it throws is ignored.
     *
     * @param commands gives them as for {@link #apply}, during the call
     */
    default void appended(Supplier<List<ByteBuf>> commands) {}

    /**
     * On the leader: the replies that a committed entry is certain to get. Its callers then have
     * them before it is applied, so readers of what it changes must wait by {@link
     * ReplicatedLog#whenApplied}. Called on an event loop, also while entries are applied, this one
     * included. Must neither block nor change the replicated state.
     *
     * @param commands as for {@link #apply}
     * @return empty to have the entry answered when it is applied
     */
    default Optional<List<R>> foresee(long index, List<ByteBuf> commands) {
        return Optional.empty();
    }

    /**
     * Applies one entry as a whole, together with its position.
     *
     * @param commands the batch, in order; each a read-only view that is valid during the call only
     *     (borrowed: the caller releases them)
     * @return one reply per command, in order
     */
    List<R> apply(LogPosition position, List<ByteBuf> commands);

    /**
     * The same, for a state machine that may refer to what is in the log instead of storing it once
     * more.
     *
     * @param place tells during the call where the entry lies; empty while that is not certain, as
     *     when a majority has it on disk before this replica does
     */
    default List<R> apply(
            LogPosition position, List<ByteBuf> commands, Supplier<Optional<EntryPlace>> place) {
        return apply(position, commands);
    }

    /**
     * Applies consecutive entries for whose replies nobody waits. The state must be the same as if
     * each were applied by itself: replicas group their entries differently.
     */
    default void applyAll(List<CommittedEntry> entries) {
        entries.forEach(entry -> apply(entry.position(), entry.commands(), entry.place()));
    }

    /** Notes an entry that carries no commands (a configuration, a new leader's first entry). */
    void skip(LogPosition position);

    /**
     * Makes everything applied so far durable (a memtable flush). Blocks.
     *
     * @return the position now durable
     */
    LogPosition checkpoint();

    /** Bytes applied since the last checkpoint: the host asks for a checkpoint by this. */
    long bytesSinceCheckpoint();

    /**
     * The position of a whole state that was brought here beside the one in use (backfill), and is
     * on disk; empty if there is none.
     */
    default Optional<LogPosition> imported() {
        return Optional.empty();
    }

    /**
     * Puts {@link #imported} in the place of the state in use, as a whole and durably: applied and
     * durable position and log base are the import's from then on. Neither apply nor skip is under
     * way, but a checkpoint may be. Waits for the disk, but for nothing large: the group's messages
     * wait for this.
     */
    default void install() {
        throw new IllegalStateException("nothing was imported");
    }

    /** Whether a copy in place has begun and not ended; see {@link CopyControl}. Durable. */
    default boolean isMixed() {
        return false;
    }

    /** Makes a mixed state usable as it is, with loss, since nobody is left to copy from. */
    default void abandonCopy() {}

    /**
     * This replica's role changed; called outside of apply, must not block. A new leader answers
     * nothing before it returns.
     */
    default void roleChanged(RoleChange change) {}

    /**
     * Whether somebody waits for what followers apply. They then hear of each commit at once, by a
     * message of its own; else with a later entry or heartbeat. Never changes.
     */
    default boolean isReadAtFollowers() {
        return false;
    }

    @Override
    void close();
}
