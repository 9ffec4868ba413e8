package io.mirach.backup.worker;

import io.mirach.admin.backup.work.BackupJob;
import io.mirach.admin.backup.work.JobStep;
import io.mirach.admin.backup.work.Problems;
import io.mirach.admin.backup.work.SourceState;
import io.mirach.backup.chain.Download;
import io.mirach.backup.chain.PackedManifest;
import io.mirach.backup.chain.StoredChain;
import io.mirach.backup.store.ObjectStore;
import io.mirach.client.AttachedVolume;
import io.mirach.model.backup.BackupId;
import io.mirach.model.backup.HeldBackup;
import io.mirach.model.backup.Manifest;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Predicate;

/** Restores a volume, or brings a standby's volumes to their newest backups. */
final class Following {
    private final Workshop shop;
    private final RunningJob running;
    private final BackupJob.Follow job;
    private final ObjectStore store;
    private final Map<UUID, StoredChain> chains = new HashMap<>();
    private final Map<BackupId, PackedManifest> manifests = new HashMap<>();
    private long attempt;

    Following(Workshop shop, RunningJob running, BackupJob.Follow job) {
        this.shop = shop;
        this.running = running;
        this.job = job;
        this.store = shop.unchecked(job.store().name(), job.store().address());
        this.attempt = job.attempt();
    }

    /** Whether another try would end the same way, provided that the store is there. */
    static boolean isFinal(MirachException failure) {
        return switch (failure.code()) {
            case BACKUP_DAMAGED, NO_SUCH_BACKUP, NO_SUCH_KEY, UNSUPPORTED_VERSION -> true;
            default -> false;
        };
    }

    SourceState run() throws InterruptedException {
        List<BackupId> present = job.targets().stream().map(BackupJob.Target::backup).toList();
        try {
            SourceCheck source = new SourceCheck(shop, job, this::chain);
            List<BackupId> wanted =
                    job.standby()
                            ? newestSets(
                                    job.targets(),
                                    source::numbers,
                                    id -> manifest(id).backup().others())
                            : present;
            if (!wanted.equals(present)
                    || !job.targets().stream().allMatch(BackupJob.Target::checked)) {
                apply(wanted.stream().map(this::manifest).toList());
            }
            return job.standby() ? source.check(wanted) : SourceState.UNEXAMINED;
        } catch (MirachException e) {
            if (isFinal(e)) {
                shop.checked(job.store());
                if (!job.standby()) {
                    chains.values().forEach(new DamageReports(shop, running)::ofRestore);
                    running.log(new JobStep.Unrestorable(job.follower(), attempt, Problems.of(e)));
                }
            }
            throw e;
        }
    }

    /**
     * For each target, the newest backup whose whole set is listed. All go by the same lists, so
     * the members of a set agree.
     */
    static List<BackupId> newestSets(
            List<BackupJob.Target> targets,
            Function<UUID, List<Long>> list,
            Function<BackupId, List<BackupId>> others) {
        Map<UUID, NavigableSet<Long>> listed = new HashMap<>();
        targets.forEach(
                target ->
                        listed.put(
                                target.backup().chain(),
                                new TreeSet<>(list.apply(target.backup().chain()))));
        Predicate<BackupId> there =
                id ->
                        !listed.containsKey(id.chain())
                                || listed.get(id.chain()).contains(id.number());
        List<BackupId> newest = new ArrayList<>();
        for (BackupJob.Target target : targets) {
            BackupId held = target.backup();
            newest.add(
                    Objects.requireNonNull(listed.get(held.chain()))
                            .tailSet(held.number(), true)
                            .descendingSet()
                            .stream()
                            .map(number -> new BackupId(held.chain(), number))
                            .filter(
                                    id ->
                                            (target.checked() && id.equals(held))
                                                    || together(
                                                                    id,
                                                                    others.apply(id),
                                                                    listed.keySet())
                                                            .stream()
                                                            .allMatch(there))
                            .findFirst()
                            .orElseThrow(
                                    () ->
                                            new MirachException(
                                                            ErrorCode.NO_SUCH_BACKUP,
                                                            "the store has no whole set of backups from number "
                                                                    + held.number()
                                                                    + " of chain "
                                                                    + held.chain()
                                                                    + " on")
                                                    .withRemedy(
                                                            "see 'mirach backup ls' at the other site")));
        }
        return newest;
    }

    /** Fails if a volume would go on while another one stays behind. */
    private static List<BackupId> together(
            BackupId own, List<BackupId> others, Set<UUID> followed) {
        if (others.stream().map(BackupId::chain).filter(followed::contains).count()
                < followed.size() - 1) {
            throw Problems.thrown(
                    Problems.stalled(
                            "the standby's chains are no longer backed up together: backup %d of chain %s lacks one of them"
                                    .formatted(own.number(), own.chain())));
        }
        return others;
    }

    private void apply(List<PackedManifest> wanted) throws InterruptedException {
        running.log(
                new JobStep.Claimed(
                        job.follower(),
                        ++attempt,
                        shop.ownerProofSha256(),
                        wanted.stream().map(each -> each.backup().volume().sizeBytes()).toList()));
        List<JobStep.Copy> copies = new ArrayList<>();
        for (PackedManifest packed : wanted) {
            Manifest manifest = packed.unpack();
            BackupJob.Target target = job.targets().get(copies.size());
            AttachedVolume volume =
                    running.attach(target.volume(), manifest.backup().volume().sizeBytes());
            Download download = new Download(chain(target.backup().chain()), shop.pace(), running);
            running.nextVolume();
            if (target.base().isPresent()) {
                HeldBackup base = target.base().get();
                download.follow(
                        manifest,
                        volume,
                        running.open(target.volume(), base.snapshot()),
                        base.number(),
                        base.digest());
                running.closeSnapshots();
            } else {
                download.restore(manifest, volume);
            }
            copies.add(
                    new JobStep.Copy(
                            manifest.backup(), Download.digestOf(manifest), volume.epoch()));
        }
        running.log(new JobStep.Applied(job.follower(), attempt, copies));
    }

    private StoredChain chain(UUID id) {
        return chains.computeIfAbsent(id, same -> StoredChain.open(store, id, shop.keys()));
    }

    private PackedManifest manifest(BackupId id) {
        StoredChain chain = chain(id.chain());
        return manifests.computeIfAbsent(
                id, same -> new PackedManifest(chain, chain.manifest(id.number())));
    }
}
