package io.mirach.server.simulation.backup;

import io.mirach.admin.backup.work.BackupJob;
import io.mirach.backup.chain.StoredChain;
import io.mirach.backup.format.ChainNames;
import io.mirach.backup.format.KeyObject;
import io.mirach.key.KeyFiles;
import io.mirach.model.VolumeId;
import io.mirach.model.backup.Backup;
import io.mirach.model.backup.BackupId;
import io.mirach.model.backup.BackupRule;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.simulation.world.World;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/** What really happened to volumes and backups. It checks each change of the store. */
final class Ledger implements Bucket.Watcher {
    static final BackupRule RULE = new BackupRule(60_000, 240_000, false);

    final Bucket bucket = new Bucket(this);
    final Promises promises = new Promises();
    final List<Disk> disks = new ArrayList<>();

    private final World world;
    private final KeyFiles checkedCopy;
    private final List<Taken> all = new ArrayList<>();
    // By the names of their manifests. A reverted cluster begins backups under names that exist.
    private final Map<String, Taken> begun = new HashMap<>();
    private final Map<String, Taken> stored = new HashMap<>();
    private final Map<String, List<Taken>> runs = new HashMap<>();

    Ledger(World world, KeyFiles checkedCopy) {
        this.world = world;
        this.checkedCopy = checkedCopy;
    }

    List<Disk> disksOf(Site site) {
        return disks.stream().filter(disk -> disk.site.equals(site) && disk.exists()).toList();
    }

    Optional<Disk> disk(Site site, VolumeId id) {
        return disksOf(site).stream().filter(disk -> disk.id.equals(id)).findFirst();
    }

    private static String manifestOf(BackupId id) {
        return new ChainNames(id.chain()).manifest(id.number());
    }

    /** Also if it was removed since. */
    Taken backup(BackupId id, long takenAtMs) {
        return all.stream()
                .filter(each -> each.id.equals(id) && each.atMs == takenAtMs)
                .findFirst()
                .orElseThrow(() -> new AssertionError("there never was a backup " + id));
    }

    Taken newestOf(UUID chain) {
        return all.stream()
                .filter(each -> each.id.chain().equals(chain))
                .reduce((older, newer) -> newer)
                .orElseThrow();
    }

    List<Taken> all() {
        return List.copyOf(all);
    }

    /** The backups that a user could count on from that time until now, the oldest first. */
    List<Taken> promised(long sinceMs) {
        promises.ageDeleted();
        return all.stream()
                .filter(
                        each ->
                                each.acknowledgedAtMs < sinceMs
                                        && each.stored
                                        && !each.removed
                                        && !each.mayExpire)
                .toList();
    }

    List<Taken> promised() {
        return promised(Long.MAX_VALUE);
    }

    void begun(Site site, BackupJob.BackUp job) {
        List<Taken> set = new ArrayList<>();
        for (BackupJob.Source source : job.sources()) {
            Backup header = source.backup();
            Taken backup =
                    all.stream()
                            .filter(
                                    each ->
                                            each.id.equals(header.id())
                                                    && each.atMs == header.takenAtMs())
                            .findFirst()
                            .orElse(null);
            if (backup == null) {
                backup =
                        new Taken(
                                header.id(),
                                header.takenAtMs(),
                                sourceOf(site, source),
                                site.snapshot(source.volume(), source.snapshot()),
                                set);
                all.add(backup);
                promises.begun(site, backup);
            }
            begun.put(manifestOf(backup.id), backup);
            set.add(backup);
        }
        runs.put(site + "/" + job.schedule(), set);
    }

    /** A promoted or restored volume can be backed up before its user hears that it has opened. */
    private Disk sourceOf(Site site, BackupJob.Source source) {
        return opened(
                site,
                source.volume(),
                source.backup().terms().origin().map(origin -> newestOf(origin.chain()).disk));
    }

    Disk opened(Site site, VolumeId id, Optional<Disk> promotedFrom) {
        if (disk(site, id).isEmpty()) {
            disks.add(new Disk(site, id, promotedFrom));
            promotedFrom.ifPresent(source -> source.superseded = true);
        }
        return disk(site, id).orElseThrow();
    }

    void delete(Site site, VolumeId id) {
        site.delete(id);
        disk(site, id).ifPresent(Disk::end);
    }

    void acknowledged(Site site, long schedule) {
        for (Taken backup : runs.get(site + "/" + schedule)) {
            world.trace("has backed up " + backup + ": " + backup.content);
            world.check(backup.stored, () -> backup + " is not in the store");
            backup.acknowledgedAtMs = Math.min(backup.acknowledgedAtMs, Scheduler.wallTimeMs());
            promises.published(site, backup);
            requireKey(backup);
        }
    }

    void requireKey(Taken backup) {
        try {
            StoredChain.open(bucket.intact(), backup.id.chain(), checkedCopy);
        } catch (MirachException e) {
            world.fail(
                    new AssertionError("the checked copy of the key does not open " + backup, e));
        }
    }

    @Override
    public void putting(String name, Optional<byte[]> old, byte[] next) {
        Taken backup = begun.get(name);
        if (backup != null) {
            Taken before = stored.put(name, backup);
            world.check(
                    before == null || before.equals(backup),
                    () -> "a manifest is replaced: " + before + " by " + backup);
            backup.stored = true;
        } else if (old.isPresent() && !name.endsWith("/garbage")) {
            world.check(
                    Arrays.equals(old.get(), next) || saysTheSame(name, old.get(), next),
                    () -> "an object is replaced by other data: " + name);
        }
    }

    /**
     * Each write is encrypted with a new salt, so only the length of a sealed record is compared.
     */
    private static boolean saysTheSame(String name, byte[] old, byte[] next) {
        return name.contains("/keys/")
                ? KeyObject.parse(name, old).proof().equals(KeyObject.parse(name, next).proof())
                : !name.contains("/data/") && old.length == next.length;
    }

    @Override
    public void deleting(String name) {
        world.remark("deletes object " + name);
        Taken backup = stored.remove(name);
        if (backup != null) {
            world.check(
                    !promised().contains(backup),
                    () -> "a backup is deleted before its time: " + backup);
            backup.stored = false;
        }
    }
}
