package io.mirach.server.chunk;

import io.mirach.model.LayerId;
import io.mirach.server.store.format.LayerRecord;
import io.mirach.server.store.format.LayerWork;
import io.mirach.server.store.format.LayerWork.Kind;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Stream;

/**
 * Makes steps of merging, in any direction and size, with which a leader might go on that has
 * certain tables. They may be old.
 */
final class RandomMerges {
    private final Random random;

    RandomMerges(Random random) {
        this.random = random;
    }

    /** A step; empty if there is nothing to merge. */
    Optional<ByteBuf> command(GroupTables tables) {
        List<LayerRecord> layers = new ArrayList<>(unwanted(tables));
        unsettled(tables).filter(layer -> layer.work().isPresent()).forEach(layers::add);
        return layers.isEmpty()
                ? Optional.empty()
                : command(tables, layers.get(random.nextInt(layers.size())));
    }

    private Optional<ByteBuf> command(GroupTables tables, LayerRecord layer) {
        int maxBlocks = 1 + random.nextInt(6);
        Optional<LayerWork> work = layer.work();
        if (work.filter(w -> w.kind() == Kind.FLATTEN).isPresent()) {
            return Optional.of(
                    ChunkCommandCodec.encode(
                            new ChunkCommand.CopyParents(
                                    layer.layer(), work.get().nextBlock(), maxBlocks),
                            ByteBufAllocator.DEFAULT));
        }
        List<LayerId> children = tables.childrenOf(layer.layer());
        if (children.isEmpty()) {
            return Optional.of(
                    ChunkCommandCodec.encode(
                            new ChunkCommand.DeleteLayer(layer.layer()), ByteBufAllocator.DEFAULT));
        }
        LayerId child = children.get(random.nextInt(children.size()));
        if (random.nextInt(4) == 0) {
            long first = random.nextInt(4);
            return Optional.of(
                    ChunkCommandCodec.encode(
                            new ChunkCommand.DropCovered(
                                    layer.layer(), child, first, first + 1 + random.nextInt(4)),
                            ByteBufAllocator.DEFAULT));
        }
        LayerWork next =
                work.orElseGet(() -> new LayerWork(random.nextBoolean() ? Kind.UP : Kind.DOWN, 0));
        return Optional.of(
                ChunkCommandCodec.encode(
                        new ChunkCommand.MergeLayers(
                                layer.layer(), child, next.kind(), next.nextBlock(), maxBlocks),
                        ByteBufAllocator.DEFAULT));
    }

    static List<LayerRecord> unwanted(GroupTables tables) {
        return unsettled(tables).filter(tables::isUnwanted).toList();
    }

    private static Stream<LayerRecord> unsettled(GroupTables tables) {
        return tables.unsettled().stream().map(layer -> tables.layer(layer).orElseThrow());
    }
}
