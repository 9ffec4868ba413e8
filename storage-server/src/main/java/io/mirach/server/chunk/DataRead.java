package io.mirach.server.chunk;

import io.mirach.model.LayerId;
import io.mirach.protocol.data.ReadReply;
import io.mirach.server.store.ChunkStore;
import io.mirach.server.store.read.BlocksRead;
import io.netty.buffer.ByteBufAllocator;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;

/** Reads blocks; the caller owns the reply's data. */
record DataRead(ReadTarget target, long firstBlock, int blockCount, ByteBufAllocator allocator)
        implements TargetRead<ReadReply> {
    @Override
    public Optional<ReadReply> run(ChunkStateMachine machine) {
        return checked(machine, (state, chain) -> Optional.of(read(machine.store(), state, chain)));
    }

    private BlocksRead read(ChunkStore store, VolumeState state, List<LayerId> chain) {
        int blocksPerExtent = state.volume().blocksPerExtent();
        return store.read(chain, blocksPerExtent, firstBlock, blockCount, allocator);
    }

    @Override
    public Optional<ReadReply> fromMemory(ChunkStateMachine machine) {
        return checked(machine, (state, chain) -> fromMemory(machine.store(), state, chain));
    }

    private Optional<BlocksRead> fromMemory(
            ChunkStore store, VolumeState state, List<LayerId> chain) {
        int blocksPerExtent = state.volume().blocksPerExtent();
        return store.readFromMemory(chain, blocksPerExtent, firstBlock, blockCount, allocator);
    }

    private Optional<ReadReply> checked(
            ChunkStateMachine machine,
            BiFunction<VolumeState, List<LayerId>, Optional<BlocksRead>> source) {
        long token = TargetRead.copyToken(machine);
        GroupTables tables = machine.tables();
        VolumeState state = target.state(tables);
        List<LayerId> chain = target.chain(tables, state);
        target.checkBlocks(state, firstBlock, blockCount);
        Optional<BlocksRead> found = source.apply(state, chain);
        if (found.isEmpty()) {
            return Optional.empty();
        }
        BlocksRead blocks = found.get();
        if (!target.isStill(chain, machine.tablesAfterRead())
                || TargetRead.wasCopiedTo(machine, token)) {
            blocks.data().release();
            return Optional.empty();
        }
        return Optional.of(
                new ReadReply(blocks.blockCount(), blocks.present(), blocks.crcs(), blocks.data()));
    }
}
