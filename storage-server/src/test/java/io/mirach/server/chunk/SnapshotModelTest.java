package io.mirach.server.chunk;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.Attachment;
import io.mirach.model.Epoch;
import io.mirach.model.LayerId;
import io.mirach.model.Slot;
import io.mirach.model.Snapshot;
import io.mirach.model.Volume;
import io.mirach.model.VolumeAccess;
import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.cluster.GroupOrder;
import io.mirach.protocol.data.WriteIdentity;
import io.mirach.server.Seeds;
import io.mirach.server.metadata.AccessCommand;
import io.mirach.server.metadata.MetaFixtures;
import io.mirach.server.metadata.SnapshotCommand;
import io.mirach.server.metadata.VolumeCommand;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Snapshots of a volume on three placement groups, while a guest writes an ordered journal to it
 * through whatever gateways have it: write {@code i + 1} is issued once {@code i} is acknowledged.
 * Everything comes late, in any order and more than once: orders, writes, cluster maps of gateways
 * and of leaders. Gateways come, share, migrate, are evicted, die and resume; snapshots are given
 * up, or deleted. Whatever happens, a snapshot is a prefix of the journal, with all that was
 * acknowledged when it was ordered and nothing that was issued after it was said to be ready; and
 * it stays so. After a rollback the guest goes on from the snapshot's end, and nothing of what it
 * wrote in between is seen again.
 */
@Tag("slow")
class SnapshotModelTest {
    private static final VolumeId VOLUME = new VolumeId(1);
    private static final int GATEWAYS = 3;
    private static final int STEPS = 3000;

    private record Write(Gateway gateway, Pending pending, LayerId head)
            implements JournalGroups.Message {}

    /** A write whose outcome its gateway does not know. */
    private static final class Pending {
        final int number;
        // What is written: never the same for another write, also not of the same number.
        final int value;
        final WriteIdentity firstIdentity;
        boolean settled;

        Pending(int number, int value, WriteIdentity firstIdentity) {
            this.number = number;
            this.value = value;
            this.firstIdentity = firstIdentity;
        }
    }

    /** A life of a gateway under one attachment. */
    private static final class Gateway {
        final String name;
        final Epoch epoch;
        final Map<Integer, Long> sequences = new HashMap<>();
        // The newest map that it has.
        int image;
        boolean over;
        Optional<Pending> pending = Optional.empty();

        Gateway(String name, Epoch epoch, int image) {
            this.name = name;
            this.epoch = epoch;
            this.image = image;
        }
    }

    @TempDir Path dir;
    private final List<JournalGroups.Message> underWay = new ArrayList<>();
    private final List<Gateway> gateways = new ArrayList<>();
    private final Map<Long, List<Integer>> contents = new TreeMap<>();
    private final Journal journal = new Journal();
    private Random random;
    private MapHistory map;
    private JournalGroups groups;
    private int shared;
    private boolean quick;

    // The snapshot to go back to once nobody has the volume any more.
    private Optional<Long> rollbackTo = Optional.empty();

    private int checked;

    static List<Long> seeds() {
        return Seeds.upTo(24, 124, 127);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void aSnapshotIsAPrefixOfWhatWasWritten(long seed) {
        random = new Random(seed);
        // From a volume with one owner to one of a cluster file system.
        shared = (int) (seed % 4) * 3;
        // Whether writes overtake orders, or all comes in any order.
        quick = seed % 8 < 4;
        try (JournalGroups opened = new JournalGroups(dir)) {
            groups = opened;
            run();
        }
        assertThat(journal.valueCount()).as("writes").isGreaterThan(quick ? 50 : 10);
        assertThat(checked).as("snapshots").isGreaterThan(4);
    }

    private void run() {
        map =
                new MapHistory(
                        random,
                        MetaFixtures.form(),
                        JournalGroups.creation("vm1"),
                        new VolumeCommand.VolumeOpened(VOLUME));
        groups.open(volume());
        for (int step = 0; step < STEPS; step++) {
            switch (random.nextInt(40)) {
                case 0, 15 -> attach();
                case 1 -> takeSnapshot();
                case 16 -> {
                    if (!quick) {
                        takeSnapshot();
                    }
                }
                case 17 -> {
                    if (!quick) {
                        oddEvent();
                    }
                }
                case 2, 3 -> underWay.addAll(ordersNow());
                case 4 -> oddEvent();
                case 18 -> {
                    if (random.nextInt(3) == 0) {
                        deleteSnapshot();
                    }
                }
                case 19 -> {
                    if (random.nextInt(8) == 0 && !contents.isEmpty()) {
                        rollbackTo = Optional.of(anyOf(List.copyOf(contents.keySet())));
                    }
                }
                case 5, 6, 7, 8, 9, 10, 11, 12, 13, 14 -> {
                    guest();
                    if (quick) {
                        deliver();
                    }
                }
                default -> deliver();
            }
            settle();
        }
        comeToRest();
        contents.forEach(
                (snapshot, then) ->
                        assertThat(read(volume().snapshot(snapshot).orElseThrow().layer()))
                                .as("snapshot %d, later", snapshot)
                                .isEqualTo(then));
    }

    // ---- the cluster map ----

    private Volume volume() {
        return map.now().volumes().get(VOLUME);
    }

    private VolumeAccess access() {
        return map.now().accessTo(VOLUME);
    }

    private void attach() {
        if (rollbackTo.isPresent()) {
            return;
        }
        String name = "gw" + random.nextInt(GATEWAYS);
        boolean sharing = random.nextInt(10) < shared;
        boolean force = !sharing && random.nextInt(6) == 0;
        long window = !sharing && !force && random.nextInt(2) == 0 ? 1000 : 0;
        Attachment.Mode mode = sharing ? Attachment.Mode.SHARED : Attachment.Mode.READ_WRITE;
        map.log(
                new AccessCommand.Attach(
                        VOLUME, mode, name, "host", "proof " + name, force, window, List.of(), 0));
    }

    private void takeSnapshot() {
        map.log(new SnapshotCommand.CreateSnapshot(VOLUME, "s" + map.count(), 0, false))
                .ifPresent(journal::noteOrdered);
    }

    private void deleteSnapshot() {
        if (!contents.isEmpty()) {
            long snapshot = anyOf(List.copyOf(contents.keySet()));
            map.log(new SnapshotCommand.DeleteSnapshot(VOLUME, snapshot, 0))
                    .ifPresent(done -> contents.remove(snapshot));
        }
    }

    /** Whoever has the volume gives it back; then it goes back in time, and the guest with it. */
    private void rollBack(long snapshot) {
        access().held()
                .map(Attachment::gateway)
                .toList()
                .forEach(gateway -> map.log(new AccessCommand.Revoke(VOLUME, gateway, "rollback")));
        // The newest orders arrive soon, older ones may come later yet.
        deliverAll(ordersNow());
        Optional<String> keepAs =
                random.nextBoolean() ? Optional.of("k" + map.count()) : Optional.empty();
        if (!contents.containsKey(snapshot)) {
            rollbackTo = Optional.empty();
            return;
        }
        map.log(new SnapshotCommand.RollBack(VOLUME, snapshot, keepAs, 0))
                .ifPresent(
                        before -> {
                            journal.noteOrdered(before);
                            journal.rollBack(snapshot, contents.get(snapshot));
                            gateways.forEach(gateway -> gateway.over = true);
                            rollbackTo = Optional.empty();
                        });
    }

    private void oddEvent() {
        switch (random.nextInt(8)) {
            case 0 ->
                    map.log(
                            new AccessCommand.EndMigration(
                                    VOLUME,
                                    access().migration().map(m -> m.id()).orElse(1L),
                                    List.of()));
            case 1 ->
                    map.log(
                            new AccessCommand.Revoke(
                                    VOLUME, "gw" + random.nextInt(GATEWAYS), "odd"));
            case 2 -> {
                if (random.nextInt(3) == 0) {
                    volume().sealing()
                            .ifPresent(
                                    s ->
                                            map.log(
                                                    new SnapshotCommand.AbortSnapshot(
                                                            VOLUME, s.snapshot())));
                }
            }
            case 3 -> {
                // A gateway dies, and what it has sent arrives.
                if (!gateways.isEmpty()) {
                    anyOf(gateways).over = true;
                }
            }
            default -> {
                if (!gateways.isEmpty()) {
                    hearOfMap(anyOf(gateways));
                }
            }
        }
    }

    private List<JournalGroups.Order> ordersNow() {
        return JournalGroups.ordersOf(map.now(), volume());
    }

    private void deliverAll(List<JournalGroups.Order> orders) {
        orders.forEach(order -> groups.deliver(order, false));
    }

    /** The meta leader logs what all groups have done, perhaps again. */
    private void settle() {
        groups.admittedBy.forEach(
                (version, by) -> {
                    if (by.size() == JournalGroups.COUNT) {
                        map.log(new AccessCommand.AdmissionInstalled(VOLUME, version));
                    }
                });
        for (Attachment attachment : access().attachments()) {
            if (attachment.state() == Attachment.State.LIVE
                    && gateways.stream().noneMatch(g -> g.epoch.equals(attachment.epoch()))) {
                // Told with a map as new as the grant.
                gateways.add(new Gateway(attachment.gateway(), attachment.epoch(), map.newest()));
            }
        }
        groups.sealedBy.forEach(
                (snapshot, by) -> {
                    if (by.size() == JournalGroups.COUNT) {
                        map.log(new SnapshotCommand.LayerSealed(VOLUME, snapshot));
                    }
                });
        groups.keptBy.forEach(
                (keep, by) -> {
                    if (by.size() == JournalGroups.COUNT) {
                        map.log(new SnapshotCommand.SnapshotsForgotten(VOLUME, forgotten(keep)));
                    }
                });
        rollbackTo.ifPresent(this::rollBack);
        for (Snapshot snapshot : volume().snapshots()) {
            if (snapshot.state() == Snapshot.State.READY && !contents.containsKey(snapshot.id())) {
                check(snapshot);
            }
        }
    }

    private List<Long> forgotten(GroupOrder.KeepSnapshots order) {
        return volume().snapshots().stream()
                .map(Snapshot::id)
                .filter(id -> id <= order.through() && !order.kept().contains(id))
                .toList();
    }

    /** All orders arrive, and nothing else happens: then all groups know the same. */
    private void comeToRest() {
        rollbackTo = Optional.empty();
        for (int round = 0; round < 10; round++) {
            deliverAll(ordersNow());
            settle();
        }
        List<Long> known = volume().snapshots().stream().map(Snapshot::id).toList();
        for (VolumeState there : groups.known(VOLUME)) {
            assertThat(there.volume().head()).isEqualTo(volume().head());
            assertThat(there.snapshots().keySet()).containsExactlyInAnyOrderElementsOf(known);
        }
    }

    // ---- the guest, and its gateways ----

    private <T> T anyOf(List<T> values) {
        return values.get(random.nextInt(values.size()));
    }

    private void hearOfMap(Gateway gateway) {
        gateway.image = map.hearOfMap(gateway.image);
    }

    /** Issues the next write through one gateway, or has one send what is not settled again. */
    private void guest() {
        List<Gateway> usable = gateways.stream().filter(g -> !g.over).toList();
        Optional<Gateway> notFenced =
                gateways.stream()
                        .filter(g -> g.over && g.pending.isPresent())
                        .filter(g -> access().attachment(g.epoch).isPresent())
                        .findFirst();
        if (notFenced.isPresent()) {
            // What it has sent may still arrive, on top of what comes later.
            map.log(new AccessCommand.Revoke(VOLUME, notFenced.get().name, "dead"));
            return;
        }
        if (usable.isEmpty()) {
            return;
        }
        Gateway gateway = anyOf(usable);
        if (gateway.pending.isPresent()) {
            send(gateway, gateway.pending.get());
            return;
        }
        if (journal.awaitsAnswer() && usable.stream().anyMatch(g -> g.pending.isPresent())) {
            return;
        }
        // If whoever had it is gone, it is written anew: the same bytes to the same place.
        int number = journal.issue();
        int slot = Journal.slotOf(number);
        long sequence = gateway.sequences.merge(slot, 1L, Long::sum);
        Pending pending =
                new Pending(
                        number,
                        journal.valueOf(number),
                        new WriteIdentity(
                                VOLUME,
                                gateway.epoch,
                                new Slot(slot),
                                sequence,
                                sequence,
                                new LayerId(1)));
        gateway.pending = Optional.of(pending);
        send(gateway, pending);
    }

    private void send(Gateway gateway, Pending pending) {
        underWay.add(
                new Write(gateway, pending, map.get(gateway.image).volumes().get(VOLUME).head()));
    }

    // ---- the placement groups ----

    private void deliver() {
        if (underWay.isEmpty()) {
            return;
        }
        // The newest write may be quick; orders, and the rest, may take for ever.
        JournalGroups.Message last = underWay.get(underWay.size() - 1);
        JournalGroups.Message message =
                quick && last instanceof Write && random.nextInt(3) > 0 ? last : anyOf(underWay);
        if (random.nextInt(4) > 0) {
            underWay.remove(message);
        }
        boolean answerIsLost = random.nextInt(8) == 0;
        if (message instanceof JournalGroups.Order order) {
            groups.deliver(order, answerIsLost);
        } else if (message instanceof Write write) {
            ErrorCode code = applyWrite(write);
            if (!answerIsLost) {
                answer(write, code);
            }
        }
    }

    private ErrorCode applyWrite(Write write) {
        WriteIdentity first = write.pending().firstIdentity;
        WriteIdentity identity =
                new WriteIdentity(
                        first.volume(),
                        first.epoch(),
                        first.slot(),
                        first.sequence(),
                        first.lowestUnacknowledged(),
                        write.head());
        return groups.write(identity, write.pending().value, map::any);
    }

    private void answer(Write write, ErrorCode code) {
        Gateway gateway = write.gateway();
        if (gateway.over || write.pending().settled) {
            return;
        }
        switch (code) {
            case OK -> {
                write.pending().settled = true;
                gateway.pending = Optional.empty();
                journal.acknowledge(write.pending().number);
            }
            case STALE_LAYER, UNKNOWN_LAYER -> hearOfMap(gateway);
            case FENCED -> gateway.over = true;
            default -> throw new AssertionError(write + " was answered " + code);
        }
    }

    // ---- what a snapshot is ----

    private List<Integer> read(LayerId layer) {
        return Journal.contents(slot -> groups.read(slot, tables -> tables.chainOf(layer)));
    }

    private void check(Snapshot snapshot) {
        List<Integer> values = read(snapshot.layer());
        journal.requirePrefix(snapshot, values);
        assertThat(groups.allHaveSnapshot(VOLUME, snapshot.layer())).isTrue();
        contents.put(snapshot.id(), values);
        checked++;
    }
}
