package io.mirach.server.chunk;

import io.mirach.model.Attachment;
import io.mirach.model.Block;
import io.mirach.model.ClusterImage;
import io.mirach.model.LayerId;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Slot;
import io.mirach.model.Volume;
import io.mirach.model.VolumeAccess;
import io.mirach.model.VolumeId;
import io.mirach.protocol.Checksum;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.cluster.GroupOrder;
import io.mirach.protocol.data.WriteIdentity;
import io.mirach.protocol.data.WriteRequest;
import io.mirach.server.TestRecords;
import io.mirach.server.metadata.VolumeCommand;
import io.mirach.server.reconcile.VolumeOrders;
import io.mirach.server.store.StoreConfigs;
import io.mirach.server.store.read.BlocksRead;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Three placement groups that hold an ordered journal, and what the meta leader has heard of them.
 * A write of the journal fills the first block of a slot's first extent with one number.
 */
final class JournalGroups implements AutoCloseable {
    static final int COUNT = 3;
    private static final int EXTENT_BYTES = 64 << 10;

    /** Something on its way to a placement group. */
    interface Message {}

    record Order(int group, GroupOrder order) implements Message {}

    /** By version of the admission, which groups have said that they know it. */
    final Map<Long, Set<Integer>> admittedBy = new HashMap<>();

    /** By snapshot, which groups have said that its layer is sealed. */
    final Map<Long, Set<Integer>> sealedBy = new HashMap<>();

    /** By order, as the first group gets it, which groups have said that they follow it. */
    final Map<GroupOrder.KeepSnapshots, Set<Integer>> keptBy = new HashMap<>();

    private final List<Replica> replicas = new ArrayList<>();

    JournalGroups(Path dir) {
        for (int group = 0; group < COUNT; group++) {
            replicas.add(new Replica(dir.resolve("pg" + group), StoreConfigs.unflushed()));
        }
    }

    @Override
    public void close() {
        replicas.forEach(Replica::close);
    }

    // ---- orders ----

    private static PlacementGroupId pg(int group) {
        return new PlacementGroupId(1 + group);
    }

    /** Of a volume with one extent in each slot. */
    static VolumeCommand.CreateVolume creation(String name) {
        List<PlacementGroupId> slots =
                IntStream.range(0, Slot.COUNT).mapToObj(slot -> pg(slot % COUNT)).toList();
        long sizeBytes = (long) Slot.COUNT * EXTENT_BYTES;
        return TestRecords.createVolume(name, sizeBytes, EXTENT_BYTES, slots, 0, false);
    }

    void open(Volume volume) {
        for (int group = 0; group < COUNT; group++) {
            for (GroupOrder order : VolumeOrders.opening(volume, pg(group))) {
                apply(new Order(group, order));
            }
        }
    }

    /** What a meta leader with this map orders, and a new one orders again. */
    static List<Order> ordersOf(ClusterImage map, Volume volume) {
        List<Order> orders = new ArrayList<>();
        VolumeAccess access = map.accessTo(volume.id());
        if (!access.admitted()) {
            toEachGroup(
                    orders,
                    pg ->
                            new GroupOrder.Admit(
                                    pg,
                                    volume.id(),
                                    access.admissionVersion(),
                                    access.held().map(Attachment::epoch).toList(),
                                    List.of()));
        }
        volume.sealing()
                .ifPresent(
                        sealing ->
                                toEachGroup(
                                        orders,
                                        pg -> GroupOrder.SealLayer.of(pg, volume.id(), sealing)));
        List<Long> unneeded = map.unneededSnapshots(volume);
        if (!unneeded.isEmpty()) {
            toEachGroup(orders, pg -> VolumeOrders.keeping(volume, unneeded).apply(pg));
        }
        return orders;
    }

    private static void toEachGroup(
            List<Order> orders, Function<PlacementGroupId, GroupOrder> order) {
        for (int group = 0; group < COUNT; group++) {
            orders.add(new Order(group, order.apply(pg(group))));
        }
    }

    private ErrorCode apply(Order order) {
        return replicas.get(order.group()).apply(Commands.order(order.order())).get(0).code();
    }

    /** Applies an order; the meta leader hears that it is done unless the answer is lost. */
    void deliver(Order order, boolean answerIsLost) {
        if (apply(order) != ErrorCode.OK || answerIsLost) {
            return;
        }
        int group = order.group();
        if (order.order() instanceof GroupOrder.Admit admit) {
            admittedBy.computeIfAbsent(admit.version(), v -> new HashSet<>()).add(group);
        } else if (order.order() instanceof GroupOrder.SealLayer seal) {
            sealedBy.computeIfAbsent(seal.snapshotId(), v -> new HashSet<>()).add(group);
        } else if (order.order() instanceof GroupOrder.KeepSnapshots keep) {
            GroupOrder.KeepSnapshots anywhere =
                    new GroupOrder.KeepSnapshots(pg(0), keep.volume(), keep.through(), keep.kept());
            keptBy.computeIfAbsent(anywhere, k -> new HashSet<>()).add(group);
        }
    }

    // ---- the journal ----

    /** Writes as a leader does that has any map at all, should it need one. */
    ErrorCode write(WriteIdentity identity, int value, Supplier<ClusterImage> anyMap) {
        int group = identity.slot().index() % COUNT;
        if (tables(group).layer(identity.head()).isEmpty()) {
            sealFirst(group, identity.head(), anyMap.get().volumes().get(identity.volume()));
        }
        long offsetBytes = (long) identity.slot().index() * EXTENT_BYTES;
        ByteBuf data = Unpooled.buffer(Block.BYTES);
        for (int i = 0; i < Block.BYTES / Integer.BYTES; i++) {
            data.writeInt(value);
        }
        WriteRequest request =
                new WriteRequest(
                        pg(group),
                        identity,
                        offsetBytes,
                        false,
                        false,
                        Checksum.perBlock(offsetBytes, data),
                        data);
        return replicas.get(group)
                .apply(ChunkCommandCodec.encode(request, ByteBufAllocator.DEFAULT))
                .get(0)
                .code();
    }

    private void sealFirst(int group, LayerId head, Volume known) {
        known.sealing()
                .filter(s -> s.newHead().equals(head))
                .filter(s -> known.head().equals(head))
                .map(s -> GroupOrder.SealLayer.of(pg(group), known.id(), s))
                .ifPresent(seal -> apply(new Order(group, seal)));
    }

    /** What was written to a slot, as seen through some layers; 0 if nothing was. */
    int read(int slot, Function<GroupTables, List<LayerId>> chain) {
        ChunkStateMachine machine = replicas.get(slot % COUNT).machine;
        int blocksPerExtent = EXTENT_BYTES / Block.BYTES;
        BlocksRead blocks =
                machine.store()
                        .read(
                                chain.apply(machine.tables()),
                                blocksPerExtent,
                                (long) slot * blocksPerExtent,
                                1,
                                ByteBufAllocator.DEFAULT);
        try {
            return blocks.crcs().length == 0
                    ? 0
                    : blocks.data().getInt(blocks.data().readerIndex());
        } finally {
            blocks.data().release();
        }
    }

    /** The newest of the last {@code places} writes that went there; 0 if none did. */
    static int newestThere(int newest, int places, IntPredicate wentThere) {
        for (int number = newest; number > 0 && number > newest - places; number--) {
            if (wentThere.test(number)) {
                return number;
            }
        }
        return 0;
    }

    private GroupTables tables(int group) {
        return replicas.get(group).machine.tables();
    }

    /** What each group knows of a volume. */
    List<VolumeState> known(VolumeId volume) {
        return IntStream.range(0, COUNT)
                .mapToObj(group -> tables(group).volume(volume).orElseThrow())
                .toList();
    }

    /** Whether every group can read the snapshot of this layer. */
    boolean allHaveSnapshot(VolumeId volume, LayerId layer) {
        return IntStream.range(0, COUNT)
                .mapToObj(this::tables)
                .allMatch(
                        tables ->
                                tables.snapshotChain(tables.volume(volume).orElseThrow(), layer)
                                        .isPresent());
    }
}
