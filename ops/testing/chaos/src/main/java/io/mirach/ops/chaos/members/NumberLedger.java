package io.mirach.ops.chaos.members;

import io.mirach.raft.LogPosition;
import io.mirach.raft.ReplicatedStateMachine;
import io.netty.buffer.ByteBuf;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The numbers that one replica applied, in order. It lies in memory, so a replica that starts again
 * applies its whole log. Thread-safe.
 */
final class NumberLedger implements ReplicatedStateMachine<Long> {
    private final List<Long> numbers = new ArrayList<>(); // Guarded by this.
    private final Set<Long> known = new HashSet<>(); // Guarded by this.
    private Optional<Long> repeated = Optional.empty(); // Guarded by this.
    private LogPosition applied = LogPosition.NONE; // Guarded by this.

    @Override
    public LogPosition durablePosition() {
        return LogPosition.NONE;
    }

    @Override
    public synchronized LogPosition appliedPosition() {
        return applied;
    }

    @Override
    public synchronized List<Long> apply(LogPosition position, List<ByteBuf> commands) {
        applied = position;
        List<Long> replies = new ArrayList<>(commands.size());
        for (ByteBuf command : commands) {
            long number = command.getLong(command.readerIndex());
            if (!known.add(number)) {
                repeated = Optional.of(number);
            }
            numbers.add(number);
            replies.add(number);
        }
        return replies;
    }

    @Override
    public synchronized void skip(LogPosition position) {
        applied = position;
    }

    @Override
    public LogPosition checkpoint() {
        return LogPosition.NONE;
    }

    /** Never enough for a checkpoint. */
    @Override
    public long bytesSinceCheckpoint() {
        return 0;
    }

    @Override
    public void close() {}

    synchronized List<Long> numbers() {
        return List.copyOf(numbers);
    }

    synchronized boolean contains(long number) {
        return known.contains(number);
    }

    /** A number that was applied more than once, though it was proposed once. */
    synchronized Optional<Long> repeated() {
        return repeated;
    }
}
