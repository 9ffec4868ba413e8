package io.mirach.server.chunk;

import io.mirach.model.LayerId;
import io.mirach.server.store.ChunkStore;
import io.mirach.server.store.format.LayerRecord;
import io.mirach.server.store.format.LayerWork;
import io.mirach.server.store.format.LayerWork.Kind;
import io.mirach.server.store.read.LayerOverlap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * Says what a placement group's leader logs next, so that the layers that no snapshot names any
 * more give their space back, and clones get free of their parents. All that has to last stands in
 * the group's tables; here is only what was found by looking, which any other leader finds too.
 * Whatever it says is refused if the tables are not what it was said for. Confined to one thread;
 * reads extent records.
 *
 * <p>Of an unwanted layer with one child, what the child hides is dropped first: that needs no
 * room. Then the smaller of both goes into the larger. A live head takes in the layer below it, but
 * is never moved: if it is the smaller one, both stay, and what it has hidden since is dropped from
 * time to time.
 */
public final class MergePlan {
    /** Blocks that one command copies. At 45 us each: what other commands wait for. */
    static final int COPIED_AT_ONCE = 64;

    // One command drops so many blocks; an extent's records count as some more, and it passes over
    // a few extents in which nothing is hidden.
    private static final int DROPPED_AT_ONCE = 1024;
    private static final int RECORD_COST = 8;
    private static final int MAX_GAP = 8;
    private static final int RECORDS_AT_ONCE = 1024;
    private static final long REST_NANOS = TimeUnit.SECONDS.toNanos(60);
    private static final long REST_NANOS_WITHOUT_ROOM = TimeUnit.SECONDS.toNanos(5);
    // So many times what looking took: it costs little, however large the layers are.
    private static final int REST_FACTOR = 50;

    /**
     * The next step.
     *
     * @param command empty if it was only looked, and there is more to do
     * @param blocks that the command copies at most
     */
    public record Step(Optional<ByteBuf> command, int blocks) {
        static final Step LOOKED = new Step(Optional.empty(), 0);
    }

    /** What is known of a layer and its child. */
    private static final class Look {
        final LayerRecord child;
        final Deque<ChunkCommand.DropCovered> drops = new ArrayDeque<>();
        long nextExtent;
        boolean whole;
        long lowerBlocks;
        long upperBlocks;
        long hiddenBlocks;
        long tookNanos;
        // Whether there is nothing to do until then.
        boolean resting;
        long untilNanos;

        Look(LayerRecord child) {
            this.child = child;
        }
    }

    private final LongSupplier nanoTime;
    private final Map<LayerId, Look> looks = new HashMap<>();

    public MergePlan(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    /** The layers that there may be something to do for. */
    public List<LayerId> candidates(GroupTables tables) {
        List<LayerId> layers = tables.unsettled();
        looks.keySet().retainAll(Set.copyOf(layers));
        return layers;
    }

    /** The tables were not what a step was for: it is to be looked again. */
    public void refused(LayerId layer) {
        looks.remove(layer);
    }

    /** Blocks that are still to be dropped or copied, as far as it was looked. */
    public long waitingBlocks() {
        return looks.values().stream()
                .mapToLong(
                        look ->
                                look.hiddenBlocks
                                        + (look.resting
                                                ? 0
                                                : Math.min(look.lowerBlocks, look.upperBlocks)))
                .sum();
    }

    /**
     * The next step for a layer; empty if there is nothing to do for now.
     *
     * @param hasRoom whether blocks may be copied
     */
    public Optional<Step> next(GroupTables tables, ChunkStore store, boolean hasRoom, LayerId id) {
        Optional<LayerRecord> known = tables.layer(id);
        if (known.isEmpty() || isHeld(tables, known.get())) {
            return Optional.empty();
        }
        LayerRecord layer = known.get();
        Optional<LayerWork> work = layer.work();
        // While flattening waits for space, hidden blocks are still dropped.
        if (hasRoom && work.isPresent() && !work.get().isMerge()) {
            return Optional.of(copyParents(layer.layer(), work.get().nextBlock()));
        }
        List<LayerId> children = tables.childrenOf(layer.layer());
        if (!tables.isUnwanted(layer) || children.size() > 1) {
            return Optional.empty();
        }
        if (children.isEmpty()) {
            return Optional.of(delete(layer.layer()));
        }
        LayerRecord child = tables.layer(children.get(0)).orElseThrow();
        if (work.isEmpty() && (tables.isBusy(layer) || tables.isBusy(child))) {
            return Optional.empty();
        }
        Look look = look(layer, child);
        if (look.resting) {
            return Optional.empty();
        }
        if (!look.whole) {
            look(store, layer, look, tables.blocksPerExtent(layer));
            return Optional.of(Step.LOOKED);
        }
        if (!look.drops.isEmpty()) {
            return Optional.of(drop(look));
        }
        return merge(layer, child, look, hasRoom);
    }

    /** Whether a layer waits for a move. */
    public static boolean isHeld(GroupTables tables, LayerRecord layer) {
        return !tables.holdingLayers().isEmpty()
                && Stream.concat(
                                Stream.of(layer),
                                tables.childrenOf(layer.layer()).stream()
                                        .flatMap(child -> tables.layer(child).stream()))
                        .anyMatch(each -> tables.isHeld(each.volume()));
    }

    private Look look(LayerRecord layer, LayerRecord child) {
        Look known = looks.get(layer.layer());
        boolean old =
                known == null
                        || !known.child.layer().equals(child.layer())
                        || known.child.sealed() != child.sealed()
                        || known.resting && nanoTime.getAsLong() - known.untilNanos >= 0;
        if (!old) {
            return known;
        }
        Look look = new Look(child);
        looks.put(layer.layer(), look);
        return look;
    }

    private void look(ChunkStore store, LayerRecord layer, Look look, int blocksPerExtent) {
        long from = nanoTime.getAsLong();
        LayerOverlap found =
                store.overlap(
                        layer.layer(),
                        look.child.layer(),
                        blocksPerExtent,
                        look.nextExtent,
                        RECORDS_AT_ONCE);
        look.lowerBlocks += found.lowerBlocks();
        look.upperBlocks += found.upperBlocks();
        int cost = DROPPED_AT_ONCE;
        for (LayerOverlap.Hidden hidden : found.hidden()) {
            look.hiddenBlocks += hidden.blocks();
            cost += hidden.blocks() + RECORD_COST;
            ChunkCommand.DropCovered before = look.drops.peekLast();
            boolean joins =
                    cost <= DROPPED_AT_ONCE && hidden.extent() - before.endExtent() < MAX_GAP;
            if (joins) {
                look.drops.removeLast();
            } else {
                cost = hidden.blocks() + RECORD_COST;
            }
            look.drops.add(
                    new ChunkCommand.DropCovered(
                            layer.layer(),
                            look.child.layer(),
                            joins ? before.firstExtent() : hidden.extent(),
                            hidden.extent() + 1));
        }
        look.whole = found.nextExtent().isEmpty();
        look.nextExtent = found.nextExtent().orElse(0);
        look.tookNanos += nanoTime.getAsLong() - from;
    }

    private static Step drop(Look look) {
        ChunkCommand.DropCovered command = look.drops.remove();
        look.hiddenBlocks =
                look.drops.isEmpty() ? 0 : Math.max(0, look.hiddenBlocks - DROPPED_AT_ONCE);
        return new Step(
                Optional.of(ChunkCommandCodec.encode(command, ByteBufAllocator.DEFAULT)),
                DROPPED_AT_ONCE / COPIED_AT_ONCE);
    }

    private Optional<Step> merge(LayerRecord layer, LayerRecord child, Look look, boolean hasRoom) {
        boolean isSmaller = look.lowerBlocks <= look.upperBlocks;
        if (!hasRoom || layer.work().isEmpty() && !child.sealed() && !isSmaller) {
            long restNanos = hasRoom ? REST_NANOS : REST_NANOS_WITHOUT_ROOM;
            look.resting = true;
            look.untilNanos =
                    nanoTime.getAsLong() + Math.max(restNanos, REST_FACTOR * look.tookNanos);
            return Optional.empty();
        }
        LayerWork work =
                layer.work().orElseGet(() -> new LayerWork(isSmaller ? Kind.UP : Kind.DOWN, 0));
        if (work.kind() == Kind.UP) {
            look.lowerBlocks = Math.max(0, look.lowerBlocks - COPIED_AT_ONCE);
        } else {
            look.upperBlocks = Math.max(0, look.upperBlocks - COPIED_AT_ONCE);
        }
        return Optional.of(
                new Step(
                        Optional.of(
                                ChunkCommandCodec.encode(
                                        new ChunkCommand.MergeLayers(
                                                layer.layer(),
                                                child.layer(),
                                                work.kind(),
                                                work.nextBlock(),
                                                COPIED_AT_ONCE),
                                        ByteBufAllocator.DEFAULT)),
                        COPIED_AT_ONCE));
    }

    private static Step delete(LayerId layer) {
        return new Step(
                Optional.of(
                        ChunkCommandCodec.encode(
                                new ChunkCommand.DeleteLayer(layer), ByteBufAllocator.DEFAULT)),
                1);
    }

    private static Step copyParents(LayerId layer, long fromBlock) {
        return new Step(
                Optional.of(
                        ChunkCommandCodec.encode(
                                new ChunkCommand.CopyParents(layer, fromBlock, COPIED_AT_ONCE),
                                ByteBufAllocator.DEFAULT)),
                COPIED_AT_ONCE);
    }
}
