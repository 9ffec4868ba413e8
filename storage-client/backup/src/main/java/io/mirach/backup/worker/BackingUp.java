package io.mirach.backup.worker;

import io.mirach.admin.backup.work.BackupJob;
import io.mirach.admin.backup.work.JobStep;
import io.mirach.admin.backup.work.Problems;
import io.mirach.backup.chain.ChainKeys;
import io.mirach.backup.chain.Download;
import io.mirach.backup.chain.Marks;
import io.mirach.backup.chain.PackedManifest;
import io.mirach.backup.chain.StoredChain;
import io.mirach.backup.chain.Upload;
import io.mirach.backup.store.ObjectStore;
import io.mirach.model.backup.ChainTerms;
import io.mirach.model.backup.HeldBackup;
import io.mirach.model.backup.Manifest;
import io.mirach.model.backup.Region;
import io.mirach.model.backup.WrappedChainKey;
import io.mirach.model.backup.WrappedKey;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.scheduler.Scheduler;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/** One attempt at a backup: it uploads what is missing, and writes the manifests. */
final class BackingUp {
    private static final long MAX_AHEAD_MS = Duration.ofMinutes(15).toMillis();
    private static final long LOG_NANOS = Duration.ofMinutes(1).toNanos();
    private static final int REGIONS_PER_STEP = 64;

    private final Workshop shop;
    private final RunningJob running;
    private final BackupJob.BackUp job;
    // Not the attempt's number, which a reverted cluster gives out again. Exact in any JSON reader.
    private final long partsId = Scheduler.randomId().getLeastSignificantBits() & ((1L << 53) - 1);
    private final List<Region> unlogged = new ArrayList<>();
    private long loggedNanos = System.nanoTime();

    BackingUp(Workshop shop, RunningJob running, BackupJob.BackUp job) {
        this.shop = shop;
        this.running = running;
        this.job = job;
    }

    void run(long nowMs) throws InterruptedException {
        if (job.sources().get(0).backup().takenAtMs() - nowMs > MAX_AHEAD_MS) {
            throw abandoned(
                    Optional.empty(),
                    new MirachException(
                                    ErrorCode.CONFLICT,
                                    "the backup is dated more than 15 minutes ahead of the worker's clock, and would expire the others")
                            .withRemedy("set the clocks of nodes and worker right"));
        }
        ObjectStore store = shop.checked(job.store());
        UnknownBackups unknown = new UnknownBackups(store, running::log);
        job.sources().forEach(unknown::requireNone);
        List<PackedManifest> all = new ArrayList<>();
        for (BackupJob.Source source : job.sources()) {
            StoredChain chain = chain(store, source);
            Describing.ensure(shop, job.store(), chain, source.description());
            Optional<Manifest> previous = source.base().map(base -> previous(chain, base));
            if (!previous.map(Download::digestOf).equals(source.base().map(HeldBackup::digest))) {
                throw unknown.differs(previous.orElseThrow().backup().id());
            }
            List<Region> changed = new ArrayList<>(source.uploaded());
            // A reverted cluster may have forgotten that it deleted them.
            if (!changed.isEmpty() && !chain.hasParts(source.backup().id().number(), changed)) {
                throw abandoned(
                        Optional.empty(),
                        new MirachException(
                                        ErrorCode.BACKUP_DAMAGED,
                                        "the store lacks parts that an earlier attempt uploaded")
                                .withRemedy("the next backup uploads them again"));
            }
            if (!job.complete()) {
                upload(chain, source, previous, changed);
                running.closeSnapshots();
                new DamageReports(shop, running).ofBackup(chain);
                shop.lockKeys(chain, source.backup().lockedUntilMs());
            }
            all.add(new PackedManifest(chain, Manifest.after(previous, source.backup(), changed)));
        }
        running.log(new JobStep.Complete(job.schedule(), job.attempt()));
        for (PackedManifest each : all) {
            Manifest manifest = each.unpack();
            if ((job.complete() && each.chain().holdsOther(manifest))
                    || !each.chain().publishFirst(manifest)) {
                throw unknown.differs(each.backup().id());
            }
        }
        all.forEach(each -> each.chain().putReceipt(each.backup()));
        running.log(
                new JobStep.Published(
                        job.schedule(),
                        job.attempt(),
                        all.stream().map(each -> written(store, each)).toList()));
    }

    private JobStep.Written written(ObjectStore store, PackedManifest backup) {
        UUID id = backup.chain().id();
        BackupJob.Watch watch =
                job.watches().stream()
                        .filter(each -> each.chain().equals(id))
                        .findFirst()
                        .orElse(new BackupJob.Watch(id, Optional.empty(), List.of(), List.of()));
        Manifest manifest = backup.unpack();
        return new JobStep.Written(
                Download.digestOf(manifest),
                manifest.dataBytes(),
                manifest.addedBytes(),
                Marks.successor(store, watch));
    }

    private StoredChain chain(ObjectStore store, BackupJob.Source source) {
        UUID id = source.backup().id().chain();
        ChainTerms terms = source.backup().terms();
        WorkerKeys keys = new WorkerKeys(store, shop.keys());
        WrappedChainKey key =
                source.key()
                        .orElseGet(
                                () -> {
                                    WrappedChainKey first =
                                            new WrappedChainKey(
                                                    1,
                                                    source.rotation(),
                                                    keys.first(id, terms, sample(store, source)));
                                    running.log(new JobStep.Wrapped(id, first));
                                    return first;
                                });
        StoredChain chain = new StoredChain(store, id, keys.unwrap(id, key));
        // A backup has its key from the log, but a restore needs the store's copy.
        keys.put(id, key, source.description().lockedUntilMs());
        if (source.base().isEmpty()) {
            // Only before the chain's keys are locked, which a worker does once a week.
            if (source.backup().id().number() == 1) {
                keys.putNewest(id, key);
            }
            terms.origin().ifPresent(origin -> Marks.putPromoted(store, origin, id));
        }
        return chain;
    }

    /** Only a key that came with a promotion has none. */
    private Optional<WrappedKey> sample(ObjectStore store, BackupJob.Source source) {
        return source.sample().isPresent()
                ? source.sample()
                : ChainKeys.anyChecked(store, shop.keys(), source.backup().terms().key());
    }

    /** It is read each time, which also shows that the store has kept it. */
    private Manifest previous(StoredChain chain, HeldBackup base) {
        try {
            return chain.manifest(base.number());
        } catch (MirachException e) {
            if (!Following.isFinal(e)) {
                throw e;
            }
            shop.checked(job.store());
            throw abandoned(
                    Optional.of(chain.id()),
                    e.withRemedy("check the backup store; the next backup is a whole one"));
        }
    }

    private void upload(
            StoredChain chain,
            BackupJob.Source source,
            Optional<Manifest> previous,
            List<Region> changed)
            throws InterruptedException {
        Optional<Upload.Base> base =
                previous.isEmpty()
                        ? Optional.empty()
                        : Optional.of(
                                new Upload.Base(
                                        previous.get(),
                                        running.open(
                                                source.volume(),
                                                source.base().orElseThrow().snapshot())));
        Upload.Order order =
                new Upload.Order(
                        source.backup(),
                        partsId,
                        running.open(source.volume(), source.snapshot()),
                        base,
                        Set.copyOf(source.rewrite()),
                        source.uploaded().stream().map(Region::index).collect(Collectors.toSet()));
        running.nextVolume();
        try {
            new Upload(chain, shop.pace(), running)
                    .run(
                            order,
                            region -> {
                                changed.add(region);
                                unlogged.add(region);
                                if (unlogged.size() == REGIONS_PER_STEP
                                        || System.nanoTime() - loggedNanos > LOG_NANOS) {
                                    logRegions(chain);
                                }
                            });
        } catch (MirachException e) {
            if (e.code() == ErrorCode.STORE_FAILED) {
                logRegions(chain);
            }
            throw e.code() == ErrorCode.CHECKSUM_MISMATCH
                    ? abandoned(Optional.of(chain.id()), e)
                    : e;
        }
        logRegions(chain);
    }

    private void logRegions(StoredChain chain) {
        if (!unlogged.isEmpty()) {
            running.log(
                    new JobStep.Uploaded(
                            job.schedule(), job.attempt(), chain.id(), List.copyOf(unlogged)));
            unlogged.clear();
        }
        loggedNanos = System.nanoTime();
    }

    private MirachException abandoned(Optional<UUID> unsound, MirachException why) {
        running.log(
                new JobStep.Abandoned(job.schedule(), job.attempt(), unsound, Problems.of(why)));
        return why;
    }
}
