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
import io.mirach.protocol.data.WriteIdentity;
import io.mirach.server.Seeds;
import io.mirach.server.metadata.AccessCommand;
import io.mirach.server.metadata.MetaCommand;
import io.mirach.server.metadata.MetaFixtures;
import io.mirach.server.metadata.SnapshotCommand;
import io.mirach.server.metadata.VolumeCommand;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Snapshots of several volumes at one instant, while a database writes an ordered journal across
 * them: write {@code i + 1} is issued, mostly to another volume, once {@code i} is acknowledged.
 * Each volume has a writer of its own, which knows of the map what it has heard of it. Orders and
 * writes come late, in any order and more than once, writers die and come back, snapshots are given
 * up, and single ones are taken in between. Whatever happens, those of one set are together a
 * prefix of the journal, with all that was acknowledged when they were ordered, and stay so; and
 * there are all of them or none.
 */
@Tag("slow")
class SnapshotSetModelTest {
    private static final int VOLUMES = 3;
    private static final int JOURNAL_SLOTS = 4;
    private static final int PLACES = VOLUMES * JOURNAL_SLOTS;
    private static final int STEPS = 4000;

    private record Write(Writer writer, int number, long sequence, LayerId head)
            implements JournalGroups.Message {}

    /** A life of whoever has a volume attached. */
    private static final class Writer {
        final VolumeId volume;
        final Epoch epoch;
        final Map<Integer, Long> sequences = new HashMap<>();
        // The newest map that it has.
        int image;

        Writer(VolumeId volume, Epoch epoch, int image) {
            this.volume = volume;
            this.epoch = epoch;
            this.image = image;
        }
    }

    /** A set as it was ordered, by volume. */
    private record Ordered(Map<VolumeId, Long> snapshots, int acknowledged) {}

    @TempDir Path dir;
    private final List<JournalGroups.Message> underWay = new ArrayList<>();
    private final Map<VolumeId, Writer> writers = new HashMap<>();
    private final Map<Long, Ordered> sets = new TreeMap<>();
    private final Map<Long, Map<VolumeId, List<Integer>>> contents = new TreeMap<>();
    private Random random;
    private MapHistory map;
    private JournalGroups groups;

    // The write that is not acknowledged yet, if one is under way.
    private Optional<Write> pending = Optional.empty();

    private int acknowledged;
    private int givenUp;

    static List<Long> seeds() {
        return Seeds.upTo(10);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void aSetIsAPrefixOfWhatWasWrittenAcrossItsVolumes(long seed) {
        random = new Random(seed);
        try (JournalGroups opened = new JournalGroups(dir)) {
            groups = opened;
            form();
            for (int step = 0; step < STEPS; step++) {
                step();
                settle();
            }
            comeToRest();
        }
        assertThat(acknowledged).as("writes").isGreaterThan(50);
        assertThat(contents.size()).as("sets taken").isGreaterThan(2);
        assertThat(givenUp).as("sets given up").isGreaterThan(0);
    }

    private void form() {
        List<MetaCommand> commands = new ArrayList<>(List.of(MetaFixtures.form()));
        for (int volume = 1; volume <= VOLUMES; volume++) {
            commands.add(JournalGroups.creation("disk" + volume));
        }
        map = new MapHistory(random, commands.toArray(MetaCommand[]::new));
        for (Volume volume : volumes()) {
            groups.open(volume);
            map.log(new VolumeCommand.VolumeOpened(volume.id()));
            attach(volume.id());
        }
    }

    private void step() {
        switch (random.nextInt(32)) {
            case 0, 1 -> takeSet();
            case 2 -> underWay.addAll(ordersNow());
            case 3 -> oddEvent();
            case 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17 -> database();
            default -> {
                if (!underWay.isEmpty()) {
                    // Most things take a while, some for ever.
                    int recent = random.nextBoolean() ? Math.min(underWay.size(), 12) : 0;
                    deliver(
                            anyOf(
                                    underWay.subList(
                                            recent == 0 ? 0 : underWay.size() - recent,
                                            underWay.size())));
                }
            }
        }
    }

    private void oddEvent() {
        VolumeId volume = anyOf(volumes()).id();
        switch (random.nextInt(8)) {
            case 0 ->
                    map.log(
                            new SnapshotCommand.CreateSnapshot(
                                    volume, "alone" + map.count(), 0, false));
            case 1 -> {
                // Its writer dies; what it has sent may still arrive, until the next is admitted.
                writers.remove(volume);
                attach(volume);
            }
            case 2 ->
                    volumes().stream()
                            .filter(v -> v.snapshotBeingTaken().isPresent())
                            .findFirst()
                            .ifPresent(
                                    v ->
                                            map.log(
                                                    new SnapshotCommand.AbortSnapshot(
                                                            v.id(),
                                                            v.sealing().orElseThrow().snapshot())));
            default -> Optional.ofNullable(writers.get(volume)).ifPresent(this::hearOfMap);
        }
    }

    // ---- the cluster map ----

    private List<Volume> volumes() {
        return map.now().volumes().values().stream()
                .sorted(Comparator.comparing(Volume::id))
                .toList();
    }

    private Volume volume(VolumeId id) {
        return map.now().volumes().get(id);
    }

    private void attach(VolumeId volume) {
        map.log(MetaFixtures.attach(volume.value(), "gw" + volume.value(), "proof"));
    }

    private void takeSet() {
        List<Volume> members = new ArrayList<>(volumes());
        if (random.nextInt(3) == 0) {
            members.remove(random.nextInt(members.size()));
        }
        List<SnapshotCommand.NewSnapshot> wanted =
                members.stream()
                        .map(v -> new SnapshotCommand.NewSnapshot(v.id(), "set" + map.count()))
                        .toList();
        Map<VolumeId, Long> ids =
                members.stream().collect(Collectors.toMap(Volume::id, v -> v.head().value()));
        map.log(new SnapshotCommand.CreateSnapshotSet(wanted, 0))
                .ifPresent(set -> sets.put(set, new Ordered(ids, acknowledged)));
    }

    private List<JournalGroups.Order> ordersNow() {
        return volumes().stream()
                .flatMap(volume -> JournalGroups.ordersOf(map.now(), volume).stream())
                .toList();
    }

    /** The meta leader logs what all groups have done, perhaps again. */
    private void settle() {
        for (Volume volume : volumes()) {
            VolumeAccess access = map.now().accessTo(volume.id());
            if (groups.admittedBy.getOrDefault(access.admissionVersion(), Set.of()).size()
                    == JournalGroups.COUNT) {
                map.log(
                        new AccessCommand.AdmissionInstalled(
                                volume.id(), access.admissionVersion()));
            }
            map.now().accessTo(volume.id()).attachments().stream()
                    .filter(a -> a.state() == Attachment.State.LIVE)
                    .filter(a -> !isWriter(a))
                    // Told with a map as new as the grant.
                    .map(a -> new Writer(volume.id(), a.epoch(), map.newest()))
                    .forEach(writer -> writers.put(volume.id(), writer));
            if (isSealed(volume)) {
                long snapshot = volume.sealing().orElseThrow().snapshot();
                map.log(new SnapshotCommand.LayerSealed(volume.id(), snapshot));
            }
        }
        for (long set : sets.keySet()) {
            if (map.now().volumesOfSetBeingTaken(set).stream().allMatch(this::isSealed)) {
                map.log(new SnapshotCommand.SnapshotSetSealed(set));
            }
        }
        sets.forEach(this::checkOnce);
        sets.keySet().removeIf(set -> isGivenUp(sets.get(set)));
    }

    private boolean isSealed(Volume volume) {
        return volume.sealing()
                .filter(
                        s ->
                                groups.sealedBy.getOrDefault(s.snapshot(), Set.of()).size()
                                        == JournalGroups.COUNT)
                .isPresent();
    }

    private boolean isWriter(Attachment attachment) {
        Writer writer = writers.get(attachment.volume());
        return writer != null && writer.epoch.equals(attachment.epoch());
    }

    private void comeToRest() {
        for (int round = 0; round < 10; round++) {
            ordersNow().forEach(this::deliver);
            settle();
        }
        for (Volume volume : volumes()) {
            assertThat(volume.sealing()).as("%s goes on", volume.name()).isEmpty();
            for (VolumeState there : groups.known(volume.id())) {
                assertThat(there.volume().head()).isEqualTo(volume.head());
            }
        }
        contents.forEach(
                (set, then) ->
                        assertThat(read(sets.get(set))).as("set %d, later", set).isEqualTo(then));
    }

    // ---- the database, and whoever writes for it ----

    private static VolumeId volumeOf(int number) {
        return new VolumeId(1 + number % VOLUMES);
    }

    private static int slotOf(int number) {
        return number / VOLUMES % JOURNAL_SLOTS;
    }

    private <T> T anyOf(List<T> values) {
        return values.get(random.nextInt(values.size()));
    }

    private void hearOfMap(Writer writer) {
        writer.image = map.hearOfMap(writer.image);
    }

    /** Issues the next write, or has it sent again if there is no answer yet. */
    private void database() {
        int number = acknowledged + 1;
        Writer writer = writers.get(volumeOf(number));
        if (writer == null) {
            return;
        }
        // If whoever had it is gone, it is written anew: the same bytes to the same place.
        long sequence =
                pending.filter(write -> write.writer() == writer)
                        .map(Write::sequence)
                        .orElseGet(() -> writer.sequences.merge(slotOf(number), 1L, Long::sum));
        LayerId head = map.get(writer.image).volumes().get(writer.volume).head();
        Write write = new Write(writer, number, sequence, head);
        pending = Optional.of(write);
        if (random.nextInt(3) == 0) {
            underWay.add(write);
        } else {
            deliver(write);
        }
    }

    // ---- the placement groups ----

    private void deliver(JournalGroups.Message message) {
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
        WriteIdentity identity =
                new WriteIdentity(
                        write.writer().volume,
                        write.writer().epoch,
                        new Slot(slotOf(write.number())),
                        write.sequence(),
                        write.sequence(),
                        write.head());
        return groups.write(identity, write.number(), map::any);
    }

    private void answer(Write write, ErrorCode code) {
        if (writers.get(write.writer().volume) != write.writer()) {
            return;
        }
        switch (code) {
            case OK -> {
                if (write.number() == acknowledged + 1) {
                    acknowledged++;
                    pending = Optional.empty();
                }
            }
            case STALE_LAYER, UNKNOWN_LAYER -> hearOfMap(write.writer());
            case FENCED, STALE_SEQUENCE -> {}
            default -> throw new AssertionError(write + " was answered " + code);
        }
    }

    // ---- what a set is ----

    private Optional<Snapshot> snapshot(Map.Entry<VolumeId, Long> member) {
        return volume(member.getKey()).snapshot(member.getValue()).filter(Snapshot::visible);
    }

    private boolean isGivenUp(Ordered set) {
        boolean gone = set.snapshots().entrySet().stream().allMatch(m -> snapshot(m).isEmpty());
        if (gone) {
            givenUp++;
        }
        return gone;
    }

    private void checkOnce(long id, Ordered set) {
        Set<Optional<Snapshot.State>> states =
                set.snapshots().entrySet().stream()
                        .map(member -> snapshot(member).map(Snapshot::state))
                        .collect(Collectors.toSet());
        assertThat(states).as("set %d: all or none", id).hasSize(1);
        if (contents.containsKey(id) || !states.contains(Optional.of(Snapshot.State.READY))) {
            return;
        }
        Map<VolumeId, List<Integer>> values = read(set);
        int newest =
                values.values().stream()
                        .flatMap(List::stream)
                        .mapToInt(Integer::intValue)
                        .max()
                        .orElseThrow();
        int complete = Math.max(newest, set.acknowledged());
        Map<VolumeId, List<Integer>> prefix = new TreeMap<>();
        for (VolumeId volume : set.snapshots().keySet()) {
            prefix.put(
                    volume,
                    IntStream.range(0, JOURNAL_SLOTS)
                            .mapToObj(slot -> newestIn(volume, slot, complete))
                            .toList());
        }
        assertThat(values)
                .as("set %d, ordered after %d: a prefix", id, set.acknowledged())
                .isEqualTo(prefix);
        contents.put(id, values);
    }

    /** The journal's numbers by volume and slot; 0 where there is none. */
    private Map<VolumeId, List<Integer>> read(Ordered set) {
        Map<VolumeId, List<Integer>> values = new TreeMap<>();
        set.snapshots()
                .forEach(
                        (volume, snapshot) ->
                                values.put(
                                        volume,
                                        IntStream.range(0, JOURNAL_SLOTS)
                                                .mapToObj(slot -> read(volume, snapshot, slot))
                                                .toList()));
        return values;
    }

    private int read(VolumeId volume, long snapshot, int slot) {
        return groups.read(
                slot,
                tables ->
                        tables.snapshotChain(
                                        tables.volume(volume).orElseThrow(), new LayerId(snapshot))
                                .orElseThrow());
    }

    private static int newestIn(VolumeId volume, int slot, int newest) {
        return JournalGroups.newestThere(
                newest,
                PLACES,
                number -> slotOf(number) == slot && volumeOf(number).equals(volume));
    }
}
