package io.mirach.ops.chaos.backup;

import io.mirach.admin.backup.AddKeyRequest;
import io.mirach.admin.backup.AddStoreRequest;
import io.mirach.admin.backup.BackupClient;
import io.mirach.admin.backup.BackupRestoreRequest;
import io.mirach.admin.backup.BackupScheduleRequest;
import io.mirach.admin.backup.BackupView;
import io.mirach.admin.backup.ChainView;
import io.mirach.admin.backup.JobProgress;
import io.mirach.admin.backup.KeyCheckRequest;
import io.mirach.admin.backup.KeyView;
import io.mirach.admin.backup.RestoreView;
import io.mirach.backup.BackupSettings;
import io.mirach.backup.chain.StoredChain;
import io.mirach.backup.format.ChainNames;
import io.mirach.backup.store.ObjectStore;
import io.mirach.key.KeyFiles;
import io.mirach.model.VolumeLabels;
import io.mirach.model.backup.BackupId;
import io.mirach.model.backup.BackupRule;
import io.mirach.model.backup.Piece;
import io.mirach.model.backup.Region;
import io.mirach.ops.chaos.cluster.ChaosException;
import io.mirach.ops.chaos.cluster.Cluster;
import io.mirach.ops.chaos.cluster.S3Server;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Orders backups, sweeps and restores of a set, and checks what comes of them. Confined to one
 * thread.
 */
final class Orders {
    static final String STORE = "rounds";
    private static final BackupRule OFTEN = new BackupRule(10_000, 60_000, false);
    private static final long YEAR_MS = Duration.ofDays(365).toMillis();
    private static final int RESTORES_AT_ONCE = 2;

    private final Cluster cluster;
    private final BackupClient api;
    private final S3Server s3;
    private final KeyFiles keys;
    private final WrittenSet set;
    private final String address;
    private final List<UUID> chains;
    private final Map<String, BackupId> orderedRestores = new HashMap<>();
    private final Set<String> checkedRestores = new HashSet<>();
    private long orderedBackup;

    Orders(Cluster cluster, S3Server s3, KeyFiles keys, WrittenSet set)
            throws InterruptedException {
        this.cluster = cluster;
        this.api = new BackupClient(cluster.admin());
        this.s3 = s3;
        this.keys = keys;
        this.set = set;
        address = s3.makeBucket(STORE, false);
        answer("the store to be added", () -> api.addStore(new AddStoreRequest(STORE, address)));
        KeyView key =
                api.addKey(
                        new AddKeyRequest(
                                keys.create(),
                                Optional.of(VolumeLabels.DEFAULT_PROJECT),
                                Optional.empty()));
        api.checkKey(
                key.name(),
                new KeyCheckRequest(
                        HexFormat.of().formatHex(keys.unwrap(key.sample().orElseThrow())),
                        Optional.empty()));
        chains =
                schedule(OFTEN).stream()
                        .sorted(Comparator.comparing(ChainView::volume))
                        .map(ChainView::id)
                        .toList();
    }

    private List<ChainView> schedule(BackupRule rule) {
        return api.schedule(
                new BackupScheduleRequest(
                        WrittenSet.VOLUMES, STORE, List.of(rule), false, Optional.empty()));
    }

    /** Waits for a meta leader that answers. */
    private <T> T answer(String what, Supplier<T> call) throws InterruptedException {
        List<T> answers = new ArrayList<>();
        cluster.await(what, () -> answers.add(call.get()));
        return answers.get(0);
    }

    void orderAll(Random random) throws InterruptedException {
        if (checkRestores() < RESTORES_AT_ONCE) {
            UUID chain = chains.get(random.nextInt(chains.size()));
            // The drawn backup may expire before the order arrives.
            answer(
                    "a restore to begin",
                    () -> {
                        List<Long> kept = numbers(api.backups(chain));
                        return restore(new BackupId(chain, kept.get(random.nextInt(kept.size()))));
                    });
        }
        orderBackup();
        orderSweeps();
    }

    void orderBackup() throws InterruptedException {
        long step = set.step();
        orderedBackup =
                answer("a backup to be ordered", () -> api.backUp(chains.get(0))).lastNumber() + 1;
        set.begunAfter(orderedBackup, step);
    }

    private void orderSweeps() throws InterruptedException {
        answer("sweeps to be ordered", () -> chains.stream().map(api::sweep).toList());
    }

    private RestoreView restore(BackupId backup) {
        String name = "restore-%d-of-%d".formatted(orderedRestores.size(), backup.number());
        orderedRestores.put(name, backup);
        try {
            return api.restore(
                    new BackupRestoreRequest(
                            STORE,
                            backup.chain().toString(),
                            Optional.empty(),
                            Optional.of(backup.number()),
                            Optional.of(name),
                            Optional.empty(),
                            Optional.empty(),
                            false,
                            true));
        } catch (MirachException e) {
            if (Set.of(ErrorCode.BACKUP_DAMAGED, ErrorCode.NO_SUCH_BACKUP).contains(e.code())
                    && numbers(api.backups(backup.chain())).contains(backup.number())) {
                throw new ChaosException(backup + " is listed, but cannot be restored: " + e, e);
            }
            throw e;
        }
    }

    /** Compares and deletes the volumes of those that are done; returns how many still run. */
    private int checkRestores() throws InterruptedException {
        int running = 0;
        for (RestoreView restore : answer("the list of restores", api::restores)) {
            String name = restore.volume();
            if (restore.state() == RestoreView.State.FAILED) {
                throw new ChaosException("a restore has failed: " + restore);
            } else if (restore.state() == RestoreView.State.RUNNING) {
                running++;
            } else if (!checkedRestores.contains(name)) {
                BackupId backup = Objects.requireNonNull(orderedRestores.get(name), name);
                set.check(name, chains.indexOf(backup.chain()), backup.number());
                checkedRestores.add(name);
                try {
                    cluster.admin().deleteVolume(name);
                } catch (MirachException e) {
                    // A volume that stays does no harm.
                }
            }
        }
        return running;
    }

    /**
     * What is unfinished.
     *
     * @param backups the workers that run them, as in the next
     * @param upkeep whether a sweep or an expiry is due or under way
     */
    record Work(List<String> backups, List<String> restores, boolean upkeep) {}

    Work work() throws InterruptedException {
        List<RestoreView> restores = answer("the list of restores", api::restores);
        List<ChainView> views = views();
        return new Work(
                views.get(0).progress().stream().map(JobProgress::worker).toList(),
                restores.stream()
                        .flatMap(each -> each.progress().stream())
                        .map(JobProgress::worker)
                        .toList(),
                views.stream().anyMatch(ChainView::upkeep));
    }

    private List<ChainView> views() throws InterruptedException {
        List<ChainView> views = answer("the list of chains", api::chains);
        set.published(newest(views.get(0)));
        return views;
    }

    private static long newest(ChainView chain) {
        return chain.newest().map(BackupView::number).orElse(0L);
    }

    /** Waits until all that was ordered is done. */
    void awaitAll() throws InterruptedException {
        awaitChains(
                "backup " + orderedBackup + " and the sweeps",
                chain -> newest(chain) >= orderedBackup && !chain.upkeep());
        cluster.await(
                "the restores",
                () -> checkRestores() == 0,
                () ->
                        api.restores().stream()
                                .filter(each -> !checkedRestores.contains(each.volume()))
                                .toList()
                                .toString());
    }

    private void awaitChains(String what, Predicate<ChainView> done) throws InterruptedException {
        cluster.await(what, () -> views().stream().allMatch(done), () -> api.chains().toString());
    }

    /**
     * Sweeps twice, compares the objects with the manifests, and restores every listed backup.
     * Returns a summary.
     */
    String finish() throws InterruptedException {
        answer("the schedule to rest", () -> schedule(new BackupRule(YEAR_MS, YEAR_MS, false)));
        awaitChains("the last backup", chain -> !chain.backingUp() && !chain.upkeep());
        List<BackupId> listed = new ArrayList<>();
        for (UUID chain : chains) {
            List<Long> kept = numbers(answer("the cluster's list", () -> api.backups(chain)));
            List<Long> stored =
                    numbers(answer("the store's list", () -> api.storedBackups(STORE, chain)));
            if (!kept.equals(stored)) {
                throw new ChaosException(
                        "the cluster lists the backups " + kept + ", and the store " + stored);
            }
            kept.forEach(number -> listed.add(new BackupId(chain, number)));
        }
        for (int sweep = 0; sweep < 2; sweep++) {
            orderSweeps();
            awaitAll();
        }
        int objects = checkObjects(listed);
        int earlier = checkedRestores.size();
        for (BackupId backup : listed) {
            answer("a restore to begin", () -> restore(backup));
        }
        awaitAll();
        return "%d steps, %d backups of the set, %d restores; at the end %d restores of %d listed backups, and %d objects, all named"
                .formatted(
                        set.step(),
                        newest(views().get(0)),
                        earlier,
                        checkedRestores.size() - earlier,
                        listed.size(),
                        objects);
    }

    private int checkObjects(List<BackupId> listed) {
        Set<String> named = new TreeSet<>(Set.of(ChainNames.STORE));
        try (ObjectStore store =
                BackupSettings.ofEnvironment(Optional.empty(), s3.variables())
                        .open(STORE, address)) {
            for (BackupId backup : listed) {
                ChainNames names = new ChainNames(backup.chain());
                named.addAll(List.of(names.key(1), names.manifest(backup.number())));
                named.add(names.receipt(backup.number()));
                named.addAll(store.list(names.records()));
                for (Region region :
                        StoredChain.open(store, backup.chain(), keys)
                                .manifest(backup.number())
                                .regions()) {
                    for (Piece piece : region.pieces()) {
                        IntStream.range(0, piece.parts())
                                .forEach(
                                        part -> named.add(names.part(region.index(), piece, part)));
                    }
                }
            }
        }
        List<String> objects = s3.objects(STORE);
        List<String> unnamed = objects.stream().filter(name -> !named.contains(name)).toList();
        objects.forEach(named::remove);
        if (!unnamed.isEmpty() || !named.isEmpty()) {
            throw new ChaosException(
                    "after two sweeps, these objects are unnamed: "
                            + unnamed
                            + "; and these missing: "
                            + named);
        }
        return objects.size();
    }

    private static List<Long> numbers(List<BackupView> backups) {
        return backups.stream().map(BackupView::number).toList();
    }
}
