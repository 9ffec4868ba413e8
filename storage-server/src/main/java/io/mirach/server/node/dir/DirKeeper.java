package io.mirach.server.node.dir;

import io.mirach.model.ClusterImage;
import io.mirach.model.DataDir;
import io.mirach.model.StorageNode;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.cluster.observation.DiskReport;
import io.mirach.server.cluster.observation.DiskReport.State;
import io.mirach.server.cluster.observation.NodeHeartbeat;
import io.mirach.server.node.config.NodeConfig;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps those data dirs at work that the cluster map lists and that are here and sound. Ends the
 * others one by one, and the node with the last. Thread-safe; only {@link #start} and {@link
 * #close} block.
 */
public final class DirKeeper implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(DirKeeper.class);
    // So long the start waits for the other dirs once one serves.
    private static final long LATE_SECONDS = 30;
    private static final long FAILED_CLOSE_SECONDS = 3;
    private static final int RETRY_TICKS = 10;
    private static final long RETRY_FREE_BYTES = 64L << 20;

    private final NodeConfig config;
    private final NodeIdentity identity;
    private final Disks disks;
    private final HostedGroups groups;
    private final HostedDir.Surroundings around;
    // All below is guarded by this.
    private final Map<UUID, DirLife> lives = new LinkedHashMap<>();
    private final Map<UUID, DiskFault> faults = new HashMap<>();
    private Optional<Future<?>> ticking = Optional.empty();
    private List<DiskReport> logged = List.of();
    private long ticks;
    private boolean started;
    private boolean closed;

    public DirKeeper(NodeIdentity identity, HostedGroups groups, HostedDir.Surroundings around) {
        this.config = around.config();
        this.identity = identity;
        this.disks = identity.disks();
        this.groups = groups;
        this.around = around;
    }

    /** Opens the dirs side by side. Fails if none opens, or for what is no fault of a disk. */
    public void start() throws IOException {
        List<DirLife> first;
        synchronized (this) {
            tend();
            first = List.copyOf(lives.values());
            ticking = Optional.of(disks.eachTick(this::tick));
        }
        CompletableFuture<Void> all =
                each(
                        first,
                        life ->
                                CompletableFuture.anyOf(
                                        life.whenServing(), life.disk().whenFailed()));
        first.forEach(
                life ->
                        life.whenServing()
                                .thenRun(
                                        () ->
                                                Scheduler.completeOnTimeout(
                                                        all,
                                                        null,
                                                        LATE_SECONDS,
                                                        TimeUnit.SECONDS)));
        Scheduler.join(all);
        synchronized (this) {
            List<DiskFault> met =
                    first.stream().flatMap(life -> life.disk().fault().stream()).toList();
            for (DiskFault fault : met) {
                if (met.size() == first.size() || fault.isOfAddress() || fault.isOfNewerRelease()) {
                    fault.raise();
                }
            }
            started = true;
        }
    }

    private static CompletableFuture<Void> each(
            List<DirLife> lives, Function<DirLife, CompletableFuture<?>> event) {
        return CompletableFuture.allOf(lives.stream().map(event).toArray(CompletableFuture[]::new));
    }

    private synchronized void tick() {
        if (closed) {
            return;
        }
        lives.values().forEach(DirLife::tick);
        if (++ticks % RETRY_TICKS == 0) {
            faults.entrySet()
                    .removeIf(fault -> fault.getValue().isShortage() && renewed(fault.getKey()));
        }
        tend();
        disks.sound().stream().filter(identity::isBehind).forEach(identity::update);
        List<DiskReport> now = reports();
        for (DiskReport dir : now) {
            if (!dir.reason().isEmpty() && !logged.contains(dir)) {
                LOG.error(
                        "Data dir {} is {}, and the node goes on without it. {}",
                        dir.path(),
                        dir.state(),
                        dir.reason());
            }
        }
        logged = now;
    }

    private boolean renewed(UUID id) {
        Optional<Disk> ready =
                disks.holder(id)
                        .filter(
                                disk ->
                                        !lives.containsKey(id)
                                                && (disk.sight().availableBytes()
                                                                >= RETRY_FREE_BYTES
                                                        || reopensOnBallast(disk)));
        ready.ifPresent(disk -> disks.renew(disk.path()).look());
        return ready.isPresent();
    }

    /** The last part of a ballast is kept for a start of the node. */
    private static boolean reopensOnBallast(Disk disk) {
        return disk.fault().filter(DiskFault::isOfSpace).isPresent()
                && Ballast.outlastsRelease(disk.sight().ballastBytes());
    }

    /** Does what the map and the disks ask for now. */
    public synchronized void tend() {
        if (closed) {
            return;
        }
        groups.currentMap().ifPresent(this::follow);
        DirRoster roster = disks.roster();
        for (Map.Entry<UUID, DirLife> each : List.copyOf(lives.entrySet())) {
            DirLife life = each.getValue();
            if (life.whenClosed().isDone()) {
                lives.remove(each.getKey());
            } else if (!life.hasEnded()) {
                endIfDue(each.getKey(), life, roster);
            }
        }
        for (DirRoster.Entry dir : roster.dirs()) {
            if (!closed && !lives.containsKey(dir.id()) && !faults.containsKey(dir.id())) {
                disks.holder(dir.id()).ifPresent(disk -> begin(dir, disk));
            }
        }
        for (Disk disk : disks.all()) {
            if (disk.isLocked() && lives.values().stream().noneMatch(life -> life.disk() == disk)) {
                // So that it can be unmounted.
                disk.release().thenRun(() -> disks.forgetIfUnnamed(disk));
            }
        }
    }

    /** A node of this name that has none of the dirs here is another one. */
    private void follow(ClusterImage map) {
        StorageNode node = map.nodes().get(config.name());
        if (node != null
                && node.dataDirs().stream()
                        .map(DataDir::id)
                        .anyMatch(id -> disks.roster().lists(id) || disks.holder(id).isPresent())) {
            disks.change(
                    roster ->
                            roster.following(
                                    node.dataDirs(), map.version(), config.raftAddress().port()));
        }
    }

    private void endIfDue(UUID id, DirLife life, DirRoster roster) {
        Optional<DiskFault> fault = life.disk().fault();
        if (fault.isPresent()) {
            faults.put(id, fault.get());
            boolean last =
                    lives.values().stream().allMatch(other -> other == life || other.hasEnded())
                            && !reopensOnBallast(life.disk());
            life.end();
            if (started && !closed && (last || fault.get().isOfNewerRelease())) {
                closed = true;
                around.failureListener()
                        .failed(
                                fault.get().what() + " in " + life.disk().path(),
                                fault.get().cause());
            }
        } else if (!roster.lists(id)) {
            LOG.info("data dir {} has left the cluster; its files stay", life.disk().path());
            life.end();
        }
    }

    private void begin(DirRoster.Entry entry, Disk disk) {
        if (started && disk.fault().isPresent()) {
            // The fault is of what lay at this path before.
            if (!disk.isLocked()) {
                disks.renew(disk.path()).look();
            }
            return;
        }
        disks.change(
                roster ->
                        roster.seen(
                                entry.id(),
                                disk.path().toAbsolutePath().toString(),
                                disk.sight().device()));
        DirLife life = new DirLife(entry.id(), disk, groups);
        lives.put(entry.id(), life);
        disk.whenFailed().thenRunAsync(this::tend, disks.watch());
        life.begin(
                disk.open(config.name()),
                dir -> {
                    if (!dir.identity().map(DirIdentity::dirId).equals(Optional.of(entry.id()))) {
                        throw new IOException("it has left " + dir.path());
                    }
                    Scheduler.join(identity.update(disk));
                    return HostedDir.start(disk, config.raftAddressOf(entry.portOffset()), around);
                });
    }

    /** Whether this process has given a data dir up for good. */
    public synchronized boolean hasFailed(UUID id) {
        return faults.containsKey(id) && !faults.get(id).isShortage();
    }

    /** Of the dirs that serve. */
    public synchronized List<NodeHeartbeat.DirUsage> usage() {
        return lives.values().stream().flatMap(life -> life.usage().stream()).toList();
    }

    public synchronized List<DiskReport> reports() {
        List<DiskReport> reports = new ArrayList<>();
        List<Disk> unused = new ArrayList<>(disks.all());
        for (Disks.Place place : disks.places()) {
            if (place.entry().isPresent()) {
                DiskReport report = report(place.entry().get(), place);
                reports.add(report);
                unused.removeIf(
                        disk -> disk.path().toAbsolutePath().toString().equals(report.path()));
            }
        }
        for (Disk disk : unused) {
            if (disks.isConfigured(disk)) {
                String reason =
                        disk.fault()
                                .map(DiskFault::reason)
                                .orElse(
                                        disk.id().isEmpty()
                                                ? "The folder is empty"
                                                : "The cluster does not list it");
                reports.add(
                        new DiskReport(
                                Optional.empty(),
                                disk.path().toString(),
                                disk.sight().device(),
                                disk.sight().fileSystem(),
                                State.UNUSED,
                                reason,
                                disks.classOf(disk.path().toString()),
                                disk.sight().luks()));
            }
        }
        return reports;
    }

    private DiskReport report(DirRoster.Entry dir, Disks.Place place) {
        Optional<DiskFault> fault = Optional.ofNullable(faults.get(dir.id()));
        Optional<Disk> holder = disks.holder(dir.id());
        State state;
        String reason = "";
        if (fault.isPresent()) {
            state = fault.get().isShortage() ? State.STOPPED : State.FAILED;
            reason = fault.get().reason();
        } else if (holder.isPresent()) {
            state =
                    lives.containsKey(dir.id()) && lives.get(dir.id()).serves()
                            ? State.SERVING
                            : State.OPENING;
        } else {
            state = State.MISSING;
            reason =
                    place.disk()
                            .flatMap(Disk::fault)
                            .map(DiskFault::reason)
                            .orElse("It is in none of the node's folders");
        }
        String path = dir.path().isEmpty() ? place.path() : dir.path();
        return new DiskReport(
                Optional.of(dir.id()),
                path,
                dir.device(),
                holder.map(disk -> disk.sight().fileSystem()).orElse(""),
                state,
                reason,
                disks.classOf(path),
                holder.flatMap(disk -> disk.sight().luks()));
    }

    /** Whether a thread may still be at work in a store. */
    public synchronized boolean hasOpenStores() {
        return lives.values().stream().anyMatch(life -> !life.whenClosed().isDone());
    }

    /** Closes the dirs side by side. One that has failed is waited for only briefly. */
    @Override
    public void close() {
        List<DirLife> last;
        synchronized (this) {
            closed = true;
            ticking.ifPresent(task -> task.cancel(false));
            last = List.copyOf(lives.values());
        }
        last.forEach(DirLife::end);
        Scheduler.join(
                each(
                        last,
                        life ->
                                CompletableFuture.anyOf(
                                        life.whenClosed(), life.disk().whenFailed())));
        Scheduler.join(
                Scheduler.completeOnTimeout(
                        each(last, DirLife::whenClosed),
                        null,
                        FAILED_CLOSE_SECONDS,
                        TimeUnit.SECONDS));
    }
}
