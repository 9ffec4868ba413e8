package io.mirach.server.telemetry;

import io.mirach.admin.DfView;
import io.mirach.admin.StatusView;
import io.mirach.admin.UsableSpace;
import io.mirach.metrics.ChangingGauges;
import io.mirach.metrics.Metrics;
import io.mirach.model.ClusterImage;
import io.mirach.model.StorageNode;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.raft.CommandTimes;
import io.mirach.raft.RaftMemory;
import io.mirach.server.chunk.service.VolumeTimes;
import io.mirach.server.cluster.VolumeHeads;
import io.mirach.server.cluster.map.ClusterMap;
import io.mirach.server.history.LoadReport;
import io.mirach.server.probation.Cause;
import io.mirach.server.probation.Ranks;
import io.mirach.server.store.ChunkStores;
import io.mirach.server.store.space.Garbage;
import io.netty.util.internal.PlatformDependent;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * All that a node measures: its JVM, its requests, and, once it belongs to a cluster, its replicas
 * and disks. Each node has its own, since tests run several in one JVM. Thread-safe.
 */
public final class NodeMetrics implements AutoCloseable {
    private final Metrics metrics = Metrics.ofThisProcess();
    private final RequestMetrics requests = new RequestMetrics(metrics);
    private Optional<Metrics.Beans> beans = Optional.empty();
    private final Map<String, StageMetrics> stages = new ConcurrentHashMap<>();
    private volatile Supplier<List<LoadReport.Row>> served = List::of;
    private long reportedNanos = Scheduler.nanoTime();

    public RequestMetrics requests() {
        return requests;
    }

    /** Measures where the time of writes goes in the groups that a data dir leads. */
    public CommandTimes stages(String dir) {
        return stages.computeIfAbsent(dir, first -> new StageMetrics(metrics, dir));
    }

    /**
     * Measures what is done for each volume. A node without the whole map asks for the names each
     * minute.
     */
    public VolumeTimes volumes(
            ClusterMap map, VolumeHeads heads, ScheduledExecutorService mapThread) {
        VolumeMetrics volumes = new VolumeMetrics(metrics, heads::names);
        AtomicReference<ClusterImage> last = new AtomicReference<>(map.image());
        map.onImage(
                image ->
                        volumes.checkNames(
                                image.volumes().changedSince(last.getAndSet(image).volumes())));
        mapThread.scheduleWithFixedDelay(volumes::checkNames, 1, 1, TimeUnit.MINUTES);
        served = volumes::takeUnreported;
        return volumes;
    }

    /** What this node has served since the last call. For one thread. */
    public LoadReport takeLoad(int maxRows) {
        long before = reportedNanos;
        reportedNanos = Scheduler.nanoTime();
        return LoadReport.of(
                (reportedNanos - before) / 1e9,
                served.get(),
                stages.values().stream().flatMap(StageMetrics::takeUnreported).toList(),
                maxRows);
    }

    /**
     * From now on, shows replicas and disks too.
     *
     * @param source asked at each scrape
     */
    public void showReplicas(Supplier<ReplicaMetrics.Observed> source) {
        ChangingGauges gauges = metrics.changingGauges();
        metrics.changing(() -> ReplicaMetrics.show(source.get(), gauges.look()));
    }

    /**
     * From now on, shows the stores' memory too.
     *
     * @param usedBytes asked at each scrape: bytes by what they are for
     */
    public void showMemory(Supplier<Map<String, Long>> usedBytes) {
        ChangingGauges gauges = metrics.changingGauges();
        metrics.changing(
                () -> {
                    ChangingGauges.Look look = gauges.look();
                    usedBytes
                            .get()
                            .forEach(
                                    (part, bytes) ->
                                            look.add(
                                                    "mirach_store_memory_bytes",
                                                    "Memory outside of the heap that the stores of"
                                                            + " all data dirs take.",
                                                    bytes,
                                                    "part",
                                                    part));
                    Map.of(
                                    "log_entries",
                                    RaftMemory.OF_PROCESS.entries().usedBytes(),
                                    "proposals",
                                    RaftMemory.OF_PROCESS.proposals().usedBytes(),
                                    "network",
                                    Math.max(0, PlatformDependent.usedDirectMemory()))
                            .forEach(
                                    (part, bytes) ->
                                            look.add(
                                                    "mirach_buffer_memory_bytes",
                                                    "Memory that data takes on its way through the node.",
                                                    bytes,
                                                    "part",
                                                    part));
                    look.show();
                });
    }

    /**
     * From now on, shows the cluster's health too.
     *
     * @param source asked at each scrape; empty on nodes that do not judge it
     */
    public void showHealth(Supplier<Optional<StatusView>> source) {
        ChangingGauges gauges = metrics.changingGauges();
        metrics.changing(
                () -> {
                    ChangingGauges.Look look = gauges.look();
                    source.get().ifPresent(status -> show(status, look));
                    look.show();
                });
    }

    private static void show(StatusView status, ChangingGauges.Look look) {
        int health =
                switch (status.health()) {
                    case OK -> 0;
                    case WARN -> 1;
                    case ERROR -> 2;
                };
        look.add("mirach_health_status", "The cluster's health: 0 OK, 1 WARN, 2 ERROR.", health);
        status.reasons().stream()
                .collect(Collectors.groupingBy(StatusView.Reason::code))
                .forEach(
                        (code, reasons) ->
                                look.add(
                                        "mirach_health_problems",
                                        "Problems that 'mirach status' names.",
                                        reasons.size(),
                                        "code",
                                        code,
                                        "severity",
                                        reasons.get(0).severity().name()));
    }

    /** As {@link #showHealth}, for the data dirs on probation. */
    public void showProbation(Supplier<Optional<Ranks>> source, Supplier<ClusterImage> image) {
        ChangingGauges gauges = metrics.changingGauges();
        metrics.changing(
                () -> {
                    ChangingGauges.Look look = gauges.look();
                    source.get().ifPresent(ranks -> showSuspects(ranks, image.get(), look));
                    look.show();
                });
    }

    private static void showSuspects(Ranks ranks, ClusterImage image, ChangingGauges.Look look) {
        for (StorageNode node : image.nodes().values()) {
            for (Cause cause : Cause.values()) {
                if (cause.warns()) {
                    long disks =
                            node.dataDirs().stream()
                                    .filter(dir -> ranks.find(dir.id(), cause).isPresent())
                                    .count();
                    look.add(
                            "mirach_disks_on_probation",
                            "Disks of a node that lead nothing, since they serve badly.",
                            (double) disks,
                            "node",
                            node.name(),
                            "cause",
                            cause.name());
                }
            }
        }
    }

    /**
     * From now on, shows garbage collection too.
     *
     * @param source asked at each scrape: by the path of the data dir
     */
    public void showCleaning(Supplier<Map<String, ChunkStores>> source) {
        ChangingGauges gauges = metrics.changingGauges();
        metrics.changing(
                () -> {
                    ChangingGauges.Look look = gauges.look();
                    source.get().forEach((dir, stores) -> showCleaner(stores, look, "dir", dir));
                    look.show();
                });
    }

    private static void showCleaner(
            ChunkStores stores, ChangingGauges.Look look, String... labels) {
        Garbage garbage = stores.freeSpace().garbage();
        look.add(
                "mirach_dir_garbage_bytes",
                "Space that garbage collection can reclaim in a data dir.",
                (double) (garbage.freeableBytes() + garbage.laterBytes()),
                labels);
        look.add(
                "mirach_dir_write_throttle_ratio",
                "How much writes are slowed for garbage collection: 0 not at all, 1 stopped.",
                stores.freeSpace().gate().pressure(),
                labels);
        look.count(
                "mirach_dir_cleaner_moved_bytes_total",
                "Live data that garbage collection has rewritten.",
                (double) stores.cleaned().movedBytes().sum(),
                labels);
        look.count(
                "mirach_dir_cleaner_freed_bytes_total",
                "Size of the segments that garbage collection has deleted, with their live data.",
                (double) stores.cleaned().freedBytes().sum(),
                labels);
        look.count(
                "mirach_dir_cleaner_passes_total",
                "Passes that garbage collection has finished.",
                (double) stores.cleaned().passes().sum(),
                labels);
        look.count(
                "mirach_dir_cleaner_scanned_bytes_total",
                "Index records that those passes have scanned.",
                (double) stores.cleaned().scannedBytes().sum(),
                labels);
        look.count(
                "mirach_dir_cleaner_rewritten_records_total",
                "Index records that garbage collection has rewritten.",
                (double) stores.cleaned().rewrittenRecords().sum(),
                labels);
    }

    /** As {@link #showHealth}, for the capacity of all disks. */
    public void showCapacity(Supplier<Optional<DfView>> source) {
        ChangingGauges gauges = metrics.changingGauges();
        metrics.changing(
                () -> {
                    ChangingGauges.Look look = gauges.look();
                    source.get().ifPresent(df -> df.rows().forEach(dir -> showUsable(dir, look)));
                    look.show();
                });
    }

    private static void showUsable(DfView.Row dir, ChangingGauges.Look look) {
        UsableSpace space = dir.usable().orElseThrow();
        String[] labels = {"dir", dir.path(), "node", dir.node()};
        look.add(
                "mirach_disk_usable_bytes",
                "Live data that a data dir's file system can hold.",
                (double) space.totalBytes(),
                labels);
        look.add(
                "mirach_disk_live_bytes",
                "Live data on a data dir's file system.",
                (double) space.liveBytes(),
                labels);
        look.add(
                "mirach_disk_writable_bytes",
                "Live data that can be added to a data dir's file system.",
                (double) space.freeBytes(),
                labels);
    }

    /** As {@link #showHealth}, for backups and standbys. */
    public void showBackups(Supplier<Optional<BackupAges>> source) {
        ChangingGauges gauges = metrics.changingGauges();
        metrics.changing(
                () -> {
                    ChangingGauges.Look look = gauges.look();
                    source.get().ifPresent(backups -> showAges(backups, look));
                    look.show();
                });
    }

    private static void showAges(BackupAges backups, ChangingGauges.Look look) {
        look.add(
                "mirach_volumes_without_backups",
                "Volumes that have no schedule of backups, or no backup yet.",
                backups.volumesWithoutBackups());
        look.add(
                "mirach_backups_damaged",
                "Kept backups that cannot be restored.",
                backups.damagedBackups());
        add(
                look,
                "mirach_backup_age_seconds",
                "Age of a volume's newest backup.",
                backups.backups());
        add(look, "mirach_standby_age_seconds", "Age of what a standby holds.", backups.standbys());
    }

    private static void add(
            ChangingGauges.Look look, String name, String help, List<StatusView.BackupAge> ages) {
        ages.forEach(
                age ->
                        look.add(
                                name,
                                help,
                                age.ageMs() / 1e3,
                                "store",
                                age.store(),
                                "volume",
                                age.volume()));
    }

    /** See {@link Metrics#page}. */
    public Metrics.Page page(String accept) {
        return metrics.page(accept);
    }

    /** See {@link Metrics#showByJmx}. Idempotent. */
    public synchronized void showByJmx() {
        if (beans.isEmpty()) {
            beans = Optional.of(metrics.showByJmx());
        }
    }

    @Override
    public synchronized void close() {
        beans.ifPresent(Metrics.Beans::close);
    }
}
