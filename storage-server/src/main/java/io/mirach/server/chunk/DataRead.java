package io.mirach.server.chunk;

import io.mirach.model.LayerId;
import io.mirach.protocol.data.ReadReply;
import io.mirach.server.store.direct.ReadBatch;
import io.mirach.server.store.failure.SegmentGoneException;
import io.mirach.server.store.read.BlockRun;
import io.mirach.server.store.read.BlocksRead;
import io.netty.buffer.ByteBufAllocator;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** Reads blocks; the caller owns the reply's data. */
public record DataRead(
        ReadTarget target, long firstBlock, int blockCount, ByteBufAllocator allocator)
        implements TargetRead<ReadReply> {
    @Override
    public Optional<ReadReply> run(ChunkStateMachine machine) {
        long token = TargetRead.copyToken(machine);
        BlockRun run = allowed(machine);
        return ifSteady(machine, token, run, machine.store().reader().read(run, allocator));
    }

    @Override
    public Optional<ReadReply> fromMemory(ChunkStateMachine machine) {
        long token = TargetRead.copyToken(machine);
        BlockRun run = allowed(machine);
        return machine.store()
                .reader()
                .fromMemory(run, allocator)
                .flatMap(blocks -> ifSteady(machine, token, run, blocks));
    }

    @Override
    public Supplier<Optional<ReadReply>> begin(ChunkStateMachine machine, ReadBatch batch) {
        long token = TargetRead.copyToken(machine);
        BlockRun run = allowed(machine);
        Supplier<BlocksRead> rest = machine.store().reader().begin(run, allocator, batch);
        return () -> {
            try {
                return ifSteady(machine, token, run, rest.get());
            } catch (SegmentGoneException e) {
                return Optional.empty();
            }
        };
    }

    private BlockRun allowed(ChunkStateMachine machine) {
        GroupTables tables = machine.tables();
        VolumeState state = target.state(tables);
        List<LayerId> chain = target.chain(tables, state);
        target.checkBlocks(state, firstBlock, blockCount);
        return new BlockRun(chain, state.volume().blocksPerExtent(), firstBlock, blockCount);
    }

    private Optional<ReadReply> ifSteady(
            ChunkStateMachine machine, long token, BlockRun run, BlocksRead blocks) {
        if (!target.isStill(run.chain(), machine.tablesAfterRead())
                || TargetRead.wasCopiedTo(machine, token)) {
            blocks.data().release();
            return Optional.empty();
        }
        return Optional.of(
                new ReadReply(blocks.blockCount(), blocks.present(), blocks.crcs(), blocks.data()));
    }
}
