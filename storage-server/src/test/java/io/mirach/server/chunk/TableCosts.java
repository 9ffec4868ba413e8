package io.mirach.server.chunk;

import io.mirach.model.LayerId;
import io.mirach.model.VolumeId;
import io.mirach.server.store.StoreConfigs;
import io.mirach.server.store.format.AdmissionRecord;
import io.mirach.server.store.format.LayerRecord;
import io.mirach.server.store.format.LayerWork;
import io.mirach.server.store.format.SlotState;
import io.mirach.server.store.format.SnapshotRecord;
import io.mirach.server.store.format.VolumeRecord;
import io.mirach.server.store.read.StoredTables;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * For {@code bench/scale}: what the tables of a placement group cost, by how much they have.
 * Volumes are empty.
 */
public final class TableCosts {
    private TableCosts() {}

    /**
     * @param arguments an empty folder, how many volumes, how many snapshots of each
     */
    public static void main(String[] arguments) {
        int volumes = Integer.parseInt(arguments[1]);
        int snapshots = Integer.parseInt(arguments[2]);
        System.out.printf("%d volumes with %d snapshots each%n", volumes, snapshots);
        try (Replica replica = new Replica(Path.of(arguments[0]), StoreConfigs.unflushed())) {
            long heapBytes = heapBytes();
            long begun = cpuNanos();
            GroupTables tables = GroupTables.of(stored(volumes, snapshots));
            print("building the tables at a start", (cpuNanos() - begun) / 1e6, "ms");
            print("heap", (heapBytes() - heapBytes) / 1048576.0, "MiB");

            VolumeState volume = tables.volume(new VolumeId(1)).orElseThrow();
            LayerId middle = layer(volumes, 1, snapshots / 2);
            LayerRecord merged =
                    tables.layer(middle)
                            .orElseThrow()
                            .withWork(Optional.of(new LayerWork(LayerWork.Kind.UP, 1)));
            MergePlan plan = new MergePlan(System::nanoTime);
            time("looking for merges, each second", () -> plan.candidates(tables));
            time(
                    "a command of a merge",
                    () -> List.of(tables.childrenOf(middle), tables.with(merged)));
            time("an admission", () -> tables.with(AdmissionRecord.none(new VolumeId(1))));
            time("the chain for a read of a snapshot", () -> tables.snapshotChain(volume, middle));

            begun = cpuNanos();
            StoredCount count = new StoredCount(replica.machine.store(), tables);
            int steps = 1;
            while (!count.step(4096)) {
                steps++;
            }
            print("a count of stored bytes, " + steps + " steps", (cpuNanos() - begun) / 1e6, "ms");
        }
    }

    /** Numbered as schedules do it: each volume in turn. */
    private static LayerId layer(int volumes, int volume, int age) {
        return new LayerId((long) age * volumes + volume);
    }

    private static StoredTables stored(int volumes, int snapshots) {
        List<VolumeRecord> records = new ArrayList<>();
        List<LayerRecord> layers = new ArrayList<>();
        List<SnapshotRecord> named = new ArrayList<>();
        for (int number = 1; number <= volumes; number++) {
            VolumeId volume = new VolumeId(number);
            Optional<LayerId> newest = Optional.empty();
            for (int age = 0; age <= snapshots; age++) {
                LayerId layer = layer(volumes, number, age);
                layers.add(
                        new LayerRecord(layer, volume, newest, age < snapshots, Optional.empty()));
                newest.ifPresent(
                        older -> named.add(new SnapshotRecord(volume, older.value(), older)));
                newest = Optional.of(layer);
            }
            records.add(
                    new VolumeRecord(
                            volume,
                            newest.orElseThrow(),
                            4 << 20,
                            1L << 40,
                            -1L,
                            0,
                            SlotState.NEVER_MOVED,
                            Optional.empty()));
        }
        return new StoredTables(records, layers, named, List.of());
    }

    /** Doubles the repetitions until they take half a second; the earlier rounds warm up. */
    private static void time(String what, Supplier<Object> work) {
        Object[] results = new Object[16];
        for (long times = 1; ; times *= 2) {
            long begun = cpuNanos();
            for (long i = 0; i < times; i++) {
                results[(int) (i % results.length)] = work.get();
            }
            long nanos = cpuNanos() - begun;
            if (nanos > 500_000_000) {
                print(what, nanos / 1e3 / times, "us");
                return;
            }
        }
    }

    private static void print(String what, double figure, String unit) {
        System.out.printf("  %-40s %10.2f %s%n", what, figure, unit);
    }

    private static long cpuNanos() {
        return ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
    }

    private static long heapBytes() {
        System.gc();
        return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
    }
}
