package io.mirach.server.recovery;

import io.mirach.model.ClusterImage;
import io.mirach.model.ClusterLevel;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.VolumeId;
import io.mirach.protocol.FutureFailure;
import io.mirach.protocol.cluster.GroupOrder;
import io.mirach.protocol.cluster.SlotOrder;
import io.mirach.server.chunk.HeldVolumes;
import io.mirach.server.cluster.observation.NodeObservations;
import io.mirach.server.metadata.DoubtCommand;
import io.mirach.server.metadata.HeldVolume;
import io.mirach.server.metadata.MetaCommand;
import io.mirach.server.metadata.MetaGeneration;
import io.mirach.server.metadata.MetaReply;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.RecoveryCommand;
import io.mirach.server.store.format.SlotState;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * After a recovery of the meta group, asks every placement group what it holds, and has the map
 * adopt that; on the meta leader. The answers stay true, since the groups get no order about
 * volumes until this is done. After a failure, or with another leader, it begins anew. Thread-safe;
 * never blocks.
 */
public final class Stocktaking {
    private static final Logger LOG = LoggerFactory.getLogger(Stocktaking.class);

    /** What the groups have said so far. */
    private record Stock(Map<VolumeId, Set<HeldVolume>> held, SlotClaims slots) {
        Set<HeldVolume> of(VolumeId volume) {
            return held.computeIfAbsent(volume, id -> new LinkedHashSet<>());
        }

        /** A clone that counts as tied gets its parent's slots, wherever its own blocks are. */
        MetaCommand adoption(VolumeId volume) {
            boolean wasFlattened = slots.isLeftBehind(volume);
            return new RecoveryCommand.AdoptVolume(
                    volume,
                    slots.slotBits(volume),
                    of(volume).stream()
                            .map(each -> wasFlattened ? each.freed() : each)
                            .distinct()
                            .toList());
        }
    }

    private final Function<HeldVolumes.Query, CompletableFuture<HeldVolumes>> groups;
    private final Function<MetaCommand, CompletableFuture<MetaReply>> log;
    private final Function<GroupOrder, CompletableFuture<Void>> orders;
    private final AtomicBoolean underWay = new AtomicBoolean();

    public Stocktaking(
            Function<HeldVolumes.Query, CompletableFuture<HeldVolumes>> groups,
            Function<MetaCommand, CompletableFuture<MetaReply>> log,
            Function<GroupOrder, CompletableFuture<Void>> orders) {
        this.orders = orders;
        this.groups = groups;
        this.log = log;
    }

    /** The groups that cannot be asked now. */
    public static List<PlacementGroupId> awaited(ClusterImage image, NodeObservations seen) {
        return image.placementGroups().values().stream()
                .filter(group -> seen.leader(group.raftGroupId()).isEmpty())
                .map(PlacementGroup::id)
                .sorted()
                .toList();
    }

    /** Begins if it is due; called with each plan. */
    public void tend(MetaState state, NodeObservations seen) {
        if (state.recovery().filter(recovery -> !recovery.stockTaken()).isPresent()
                && awaited(state.image().orElseThrow(), seen).isEmpty()
                && underWay.compareAndSet(false, true)) {
            stopMoves(state)
                    .thenCompose(stopped -> take(state))
                    .whenComplete(
                            (done, failure) -> {
                                if (failure != null) {
                                    LOG.warn(
                                            "What the placement groups hold is asked again: {}",
                                            FutureFailure.cause(failure).toString());
                                }
                                underWay.set(false);
                            });
        }
    }

    /** Else a cutover could take slots from a group that has answered already. */
    private CompletableFuture<?> stopMoves(MetaState state) {
        ClusterImage image = state.image().orElseThrow();
        return inTurn(
                state.moves().begun()
                        ? image.placementGroups().keySet()
                        : Set.<PlacementGroupId>of(),
                group ->
                        orders.apply(
                                new SlotOrder.StopMoves(
                                        group,
                                        0,
                                        MetaGeneration.of(image.metaGroupId()),
                                        Long.MAX_VALUE)));
    }

    /** One request at a time. */
    public CompletableFuture<?> take(MetaState state) {
        ClusterImage image = state.image().orElseThrow();
        MetaCommand end =
                state.level().inForce() >= ClusterLevel.SAFE_DEFAULTS
                        ? new DoubtCommand.TakeStockAndMark()
                        : new RecoveryCommand.StockTaken();
        Stock all = new Stock(new TreeMap<>(), new SlotClaims());
        // Of volumes that were created since the recovery, the groups have yet to hear.
        image.volumes().keySet().stream()
                .filter(id -> id.value() < MetaGeneration.of(image.metaGroupId()))
                .forEach(all::of);
        return inTurn(image.placementGroups().keySet(), group -> ask(group, 0, all))
                .thenCompose(asked -> inTurn(all.held().keySet(), id -> logged(all.adoption(id))))
                .thenCompose(adopted -> logged(end));
    }

    private CompletableFuture<HeldVolumes> ask(PlacementGroupId group, long after, Stock all) {
        return groups.apply(new HeldVolumes.Query(group, after))
                .thenCompose(
                        page -> {
                            long last = after;
                            for (HeldVolumes.Entry entry : page.volumes()) {
                                if (entry.slots().phase() != SlotState.Phase.GONE) {
                                    all.slots().add(group, entry);
                                    all.of(entry.volume()).add(entry.held());
                                }
                                last = entry.volume().value();
                            }
                            return page.more()
                                    ? ask(group, last, all)
                                    : CompletableFuture.completedFuture(page);
                        });
    }

    private CompletableFuture<MetaReply> logged(MetaCommand command) {
        return log.apply(command).thenApply(MetaReply::orThrow);
    }

    private static <T> CompletableFuture<?> inTurn(
            Collection<T> items, Function<T, CompletableFuture<?>> step) {
        CompletableFuture<?> last = CompletableFuture.completedFuture(true);
        for (T item : items) {
            last = last.thenCompose(done -> step.apply(item));
        }
        return last;
    }
}
