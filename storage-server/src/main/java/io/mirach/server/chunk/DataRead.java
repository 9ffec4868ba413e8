package io.mirach.server.chunk;

import io.mirach.model.LayerId;
import io.mirach.model.SlotBits;
import io.mirach.protocol.data.ReadReply;
import io.mirach.server.store.failure.SegmentGoneException;
import io.mirach.server.store.format.VolumeRecord;
import io.mirach.server.store.read.BlockRun;
import io.mirach.server.store.read.BlocksRead;
import io.mirach.server.store.read.PendingRead;
import io.netty.buffer.ByteBufAllocator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Reads blocks; the caller owns the reply's data. */
public record DataRead(
        ReadTarget target, long firstBlock, int blockCount, ByteBufAllocator allocator)
        implements TargetRead<ReadReply> {
    @Override
    public Optional<ReadReply> run(ChunkStateMachine machine) {
        long token = TargetRead.copyToken(machine);
        Allowed allowed = allowed(machine);
        return ifSteady(
                machine, token, allowed, machine.store().reader().read(allowed.run, allocator));
    }

    /** What a read may find, and by which record. */
    public record Allowed(VolumeRecord volume, BlockRun run) {}

    /** A read whose blocks are found. */
    public record Begun(long copyToken, Allowed allowed, PendingRead blocks) {}

    /** The first step of {@link #run}. Blocks. */
    public Begun begin(ChunkStateMachine machine) {
        long token = TargetRead.copyToken(machine);
        Allowed allowed = allowed(machine);
        return new Begun(token, allowed, machine.store().reader().begin(allowed.run, allocator));
    }

    /** The same, but null rather than wait for a disk. */
    public @Nullable Begun tryBegin(ChunkStateMachine machine) {
        long token = TargetRead.copyToken(machine);
        Allowed allowed = allowed(machine);
        PendingRead blocks = machine.store().reader().tryBegin(allowed.run, allocator);
        return blocks == null ? null : new Begun(token, allowed, blocks);
    }

    /** The last step of {@link #run}. Blocks only if some data has not arrived. */
    public Optional<ReadReply> finish(ChunkStateMachine machine, Begun read) {
        try {
            return ifSteady(machine, read.copyToken, read.allowed, read.blocks.finish());
        } catch (SegmentGoneException e) {
            return Optional.empty();
        }
    }

    private Allowed allowed(ChunkStateMachine machine) {
        GroupTables tables = machine.tables();
        VolumeState state = target.state(tables);
        target.checkSlots(state, SlotBits.ofExtent(firstBlock / state.volume().blocksPerExtent()));
        List<LayerId> chain = target.chain(tables, state);
        target.checkBlocks(state, firstBlock, blockCount);
        return new Allowed(
                state.volume(),
                new BlockRun(chain, state.volume().blocksPerExtent(), firstBlock, blockCount));
    }

    private Optional<ReadReply> ifSteady(
            ChunkStateMachine machine, long token, Allowed allowed, BlocksRead blocks) {
        if (!target.isStill(allowed.volume, allowed.run.chain(), machine.tablesAfterRead())
                || TargetRead.wasCopiedTo(machine, token)) {
            blocks.data().release();
            return Optional.empty();
        }
        return Optional.of(
                new ReadReply(blocks.blockCount(), blocks.present(), blocks.crcs(), blocks.data()));
    }
}
