package io.mirach.ops.chaos.workload.recovery;

import io.mirach.admin.SnapshotView;
import io.mirach.admin.backup.AddKeyRequest;
import io.mirach.admin.backup.AddStoreRequest;
import io.mirach.admin.backup.BackupClient;
import io.mirach.admin.backup.BackupRestoreRequest;
import io.mirach.admin.backup.BackupScheduleRequest;
import io.mirach.admin.backup.ChainView;
import io.mirach.admin.backup.KeyCheckRequest;
import io.mirach.admin.backup.KeyView;
import io.mirach.admin.backup.RestoreView;
import io.mirach.admin.backup.StandbyRequest;
import io.mirach.admin.backup.StandbyView;
import io.mirach.key.KeyFiles;
import io.mirach.model.Snapshot;
import io.mirach.model.SnapshotName;
import io.mirach.model.VolumeLabels;
import io.mirach.model.backup.BackupId;
import io.mirach.model.backup.BackupRule;
import io.mirach.ops.chaos.cluster.Cluster;
import io.mirach.ops.chaos.cluster.Gateway;
import io.mirach.ops.chaos.history.PromiseBrokenException;
import io.mirach.ops.chaos.workload.AdminOrders;
import io.mirach.ops.chaos.workload.Administrator;
import io.mirach.ops.chaos.workload.recovery.Contents.Content;
import io.mirach.raft.LoopbackPorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * The {@link Inventory}'s backups, their worker, and a standby that follows them in the same
 * cluster. Confined to one thread.
 */
final class BackedUpVolume {
    private static final String STORE = "chaos";
    private static final String STANDBY_PREFIX = "standby-";
    private static final long SHORTEST_PERIOD_MS = 10_000;

    private final Cluster cluster;
    private final BackupClient api;
    private final AdminOrders orders;
    private final Administrator administrator;
    private final Contents contents;
    private final String volume;
    private final String standby;
    private final Path keys;
    private final Path store;
    private final Gateway worker;
    private Optional<BackupId> beforeLoss = Optional.empty();
    private int restores;

    /** Starts the worker. */
    BackedUpVolume(Cluster cluster, Contents contents, String volume) throws IOException {
        this.cluster = cluster;
        this.api = new BackupClient(cluster.admin());
        this.orders = new AdminOrders(cluster.clock());
        this.administrator = new Administrator(cluster);
        this.contents = contents;
        this.volume = volume;
        this.standby = STANDBY_PREFIX + volume;
        this.keys = cluster.equipment().folder().resolve("backup-keys");
        this.store = Files.createDirectories(keys.resolveSibling("backup-store"));
        this.worker =
                cluster.newWorker(
                        "worker-" + volume,
                        "listen: nvme://127.0.0.1:%d\nbackups: {keys: %s}\n"
                                .formatted(LoopbackPorts.findFree(1), keys));
        worker.start();
    }

    /** The worker serves NVMe/TCP too, which saves a process. */
    String gateway() {
        return worker.name();
    }

    boolean isStandby(String name) {
        return name.equals(standby);
    }

    boolean owns(SnapshotView snapshot) {
        return snapshot.volume().equals(standby) || snapshot.name().startsWith("backup-");
    }

    void create() throws InterruptedException {
        awaitWorker();
        if (orders.ask("list of stores", api::stores).isEmpty()) {
            addStoreAndKey();
        }
        UUID chain = schedule(Inventory.YEAR_MS);
        await("the first backup", () -> !api.backups(chain).isEmpty());
        beforeLoss = Optional.of(new BackupId(chain, 1));
        follow(chain);
    }

    private void addStoreAndKey() throws InterruptedException {
        orders.ask("new store", () -> api.addStore(new AddStoreRequest(STORE, store.toString())));
        KeyFiles files = new KeyFiles(keys);
        AddKeyRequest request =
                new AddKeyRequest(
                        files.create(),
                        Optional.of(VolumeLabels.DEFAULT_PROJECT),
                        Optional.empty());
        KeyView key = orders.ask("new key", () -> api.addKey(request));
        String proof = HexFormat.of().formatHex(files.unwrap(key.sample().orElseThrow()));
        orders.ask(
                "key check",
                () -> api.checkKey(key.name(), new KeyCheckRequest(proof, Optional.empty())));
    }

    /** The next backup is due immediately, and would expire the one from before. */
    void shortenRetention() throws InterruptedException {
        awaitWorker();
        schedule(SHORTEST_PERIOD_MS);
    }

    void checkHeld() throws InterruptedException {
        awaitWorker();
        BackupId old = beforeLoss.orElseThrow();
        if (!orders.ask("list of backups", () -> isListed(old))) {
            throw new PromiseBrokenException(old + " from before the recovery is not listed");
        }
        requireRestored(Content.BEFORE_LOSS);
        await(
                "the standby to be checked or suspended",
                () -> standby().state() == StandbyView.State.SUSPENDED || heldNumber() > 0);
        requireStandby(Content.BEFORE_LOSS);
    }

    void checkReleased() throws InterruptedException {
        BackupId old = beforeLoss.orElseThrow();
        await(
                "backups to resume",
                () ->
                        current()
                                .newest()
                                .filter(
                                        newest ->
                                                !new BackupId(current().id(), newest.number())
                                                        .equals(old))
                                .isPresent());
        // From now on no backup replaces the one that is being read.
        UUID chain = schedule(Inventory.YEAR_MS);
        await("the last backup", () -> !current().backingUp());
        if (!chain.equals(old.chain())) {
            deleteStandby();
            follow(chain);
        }
        await(
                "the standby to follow again",
                () -> heldNumber() == current().newest().orElseThrow().number());
        requireStandby(Content.AFTER_RECOVERY);
        requireRestored(Content.AFTER_RECOVERY);
    }

    void delete() throws InterruptedException {
        deleteStandby();
        UUID chain = orders.ask("list of chains", this::current).id();
        orders.carryOut("request to end backups", again -> api.unschedule(chain));
        worker.requireAlive();
        worker.close();
        orders.carryOut(
                "removal of the worker",
                again -> cluster.admin().removeGateway(worker.name(), true));
    }

    private UUID schedule(long periodMs) throws InterruptedException {
        BackupScheduleRequest request =
                new BackupScheduleRequest(
                        List.of(volume),
                        STORE,
                        List.of(new BackupRule(periodMs, periodMs, false)),
                        false,
                        Inventory.NO_GRACE);
        return orders.ask("backup schedule", () -> api.schedule(request)).get(0).id();
    }

    private ChainView current() {
        return api.chains().stream()
                .filter(
                        chain ->
                                chain.volume().equals(volume)
                                        && chain.state() == ChainView.State.SCHEDULED)
                .findFirst()
                .orElseThrow(
                        () -> new PromiseBrokenException(volume + " has lost its backup schedule"));
    }

    private boolean isListed(BackupId backup) {
        return api.backups(backup.chain()).stream()
                .anyMatch(each -> each.number() == backup.number());
    }

    /** By the volume's name alone, so the cluster chooses the backup. */
    private void requireRestored(Content expected) throws InterruptedException {
        String name = "restored-" + ++restores + "-" + volume;
        BackupRestoreRequest request =
                new BackupRestoreRequest(
                        STORE,
                        volume,
                        Optional.empty(),
                        Optional.empty(),
                        Optional.of(name),
                        Optional.empty(),
                        Optional.empty(),
                        false,
                        false);
        await(
                "the restore of " + name,
                () ->
                        api.restores().stream()
                                        .filter(each -> each.volume().equals(name))
                                        .findFirst()
                                        .orElseGet(() -> api.restore(request))
                                        .state()
                                == RestoreView.State.DONE);
        contents.require(name, expected);
        administrator.deleteVolume(name);
    }

    private void follow(UUID chain) throws InterruptedException {
        StandbyRequest request =
                new StandbyRequest(
                        STORE,
                        chain.toString(),
                        Optional.of(STANDBY_PREFIX),
                        Optional.empty(),
                        Optional.empty(),
                        false,
                        false,
                        false);
        await(
                "the standby to hold a backup",
                () -> {
                    if (api.standbys().isEmpty()) {
                        api.createStandby(request);
                    }
                    return heldNumber() > 0;
                });
    }

    private StandbyView standby() {
        return api.standbys().stream()
                .findFirst()
                .orElseThrow(() -> new PromiseBrokenException(standby + " is no standby any more"));
    }

    private long heldNumber() {
        return standby().volumes().get(0).holds().map(StandbyView.Held::number).orElse(0L);
    }

    /** Reads its newest snapshot: a standby cannot be attached. */
    private void requireStandby(Content expected) throws InterruptedException {
        SnapshotView newest =
                orders.ask("list of snapshots", () -> cluster.admin().snapshots(standby)).stream()
                        .filter(each -> each.state() == Snapshot.State.READY)
                        .max(Comparator.comparingLong(SnapshotView::id))
                        .orElseThrow(
                                () ->
                                        new PromiseBrokenException(
                                                standby + " has lost its snapshot"));
        contents.require(new SnapshotName(standby, newest.name()), expected);
    }

    private void deleteStandby() throws InterruptedException {
        orders.carryOut(
                "request to stop the standby",
                again -> api.standbys().forEach(each -> api.stopStandby(each.id())));
        administrator.deleteVolume(standby);
    }

    private void awaitWorker() throws InterruptedException {
        await("the backup worker", () -> api.summary().workers().contains(worker.name()));
    }

    private void await(String what, Cluster.Condition condition) throws InterruptedException {
        cluster.await(
                what,
                () -> {
                    worker.requireAlive();
                    return condition.holds();
                },
                () -> api.chains() + ", " + api.standbys() + ", " + api.restores());
    }
}
