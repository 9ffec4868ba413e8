package io.mirach.server.chunk;

import io.mirach.server.store.ChunkBatch;
import io.mirach.server.store.ChunkStore;
import io.mirach.server.store.copy.BlockCopy;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Copies of blocks from replicas that may be ahead. Confined to whoever applies. */
final class AwaitedRepairs {
    /** A copy that can be used once this replica has applied as much as it shows. */
    private record Awaited(BlockCopy copy, CompletableFuture<Repair> outcome) {}

    private final List<Awaited> awaited = new ArrayList<>();

    void add(BlockCopy copy, CompletableFuture<Repair> outcome) {
        awaited.add(new Awaited(copy, outcome));
    }

    boolean isEmpty() {
        return awaited.isEmpty();
    }

    /** Uses those that are due, between two entries. */
    void repair(ChunkStore store, GroupTables tables, BlockWriter blocks) {
        long applied = store.appliedPosition().index();
        awaited.removeIf(
                each -> {
                    if (each.outcome().isDone()) {
                        return true;
                    }
                    if (applied < each.copy().changedIndex()) {
                        return false;
                    }
                    try {
                        each.outcome()
                                .complete(repairNow(each.copy(), applied, store, tables, blocks));
                    } catch (RuntimeException e) {
                        each.outcome().completeExceptionally(e);
                    }
                    return true;
                });
    }

    private static Repair repairNow(
            BlockCopy copy,
            long applied,
            ChunkStore store,
            GroupTables tables,
            BlockWriter blocks) {
        Optional<Integer> blocksPerExtent =
                tables.layer(copy.layer())
                        .flatMap(layer -> tables.volume(layer.volume()))
                        .map(state -> state.volume().blocksPerExtent());
        if (blocksPerExtent.isEmpty()) {
            return Repair.NO_LAYER;
        }
        try (ChunkBatch batch = store.begin()) {
            if (!blocks.repair(batch, copy, blocksPerExtent.get(), applied)) {
                return Repair.OUTDATED;
            }
            batch.commitRepair();
        } catch (RuntimeException e) {
            // What is cached of it was perhaps not stored.
            blocks.forget(copy.layer());
            throw e;
        }
        return Repair.DONE;
    }
}
