package io.mirach.server.metadata.backup;

import io.mirach.admin.backup.work.JobStep;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.model.backup.Backup;
import io.mirach.model.backup.BackupId;
import io.mirach.model.backup.ChainTerms;
import io.mirach.model.backup.HeldBackup;
import io.mirach.model.backup.Region;
import io.mirach.model.backup.SavedVolume;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;

/** The steps of one backup of a schedule's volumes. */
final class RunChanges {
    private RunChanges() {}

    static void begin(Edit edit, long id, long atMs, UUID seed) {
        Schedule due = edit.backups().schedules().get(id);
        if (due == null || !Retention.isDue(edit.backups(), due, atMs)) {
            return;
        }
        edit.backups().chainsOf(due).forEach(chain -> renewIfOutgrown(edit, chain, atMs, seed));
        Schedule schedule = Objects.requireNonNull(edit.backups().schedules().get(id));
        List<Chain> chains = edit.backups().chainsOf(schedule);
        List<BackupId> set =
                chains.stream()
                        .map(chain -> new BackupId(chain.id(), chain.lastNumber() + 1))
                        .toList();
        long lockedUntilMs = Retention.lockedUntilMs(chains, schedule, atMs);
        List<Schedule.Upload> uploads = new ArrayList<>();
        for (BackupId own : set) {
            Chain chain = edit.backups().chain(own.chain());
            Volume volume = edit.volume(chain.volume());
            Backup backup =
                    new Backup(
                            own,
                            chain.terms(),
                            atMs,
                            SavedVolume.of(volume, edit.image().poolOf(volume)),
                            set.stream().filter(other -> !other.equals(own)).toList(),
                            schedule.rules(),
                            lockedUntilMs,
                            schedule.demoted());
            uploads.add(
                    new Schedule.Upload(
                            backup,
                            volume.id(),
                            volume.head().value(),
                            chain.rewrite(),
                            List.of()));
            edit.change(chain.id(), draft -> draft.lastNumber++);
        }
        List<VolumeId> volumes = chains.stream().map(Chain::volume).toList();
        edit.takeSnapshots(volumes, edit.snapshotName(Backup.SNAPSHOT_PREFIX, volumes, atMs), atMs);
        put(
                edit,
                schedule.wishing(false),
                new Schedule.Run(schedule.wish(), 0, "", false, List.copyOf(uploads)));
    }

    static void renewIfOutgrown(Edit edit, Chain chain, long atMs, UUID seed) {
        Volume volume = edit.volume(chain.volume());
        ChainTerms terms = ScheduleChanges.terms(edit, volume, atMs);
        if (Opening.supplyKey(edit, chain, terms)) {
            return;
        }
        if (!terms.key().equals(chain.terms().key())
                || !volume.project().equals(chain.project())
                || Region.count(volume.sizeBytes(), chain.terms().regionBytes())
                        > Region.MAX_COUNT) {
            ScheduleChanges.replace(edit, chain, terms, seed);
            ScheduleChanges.end(edit, chain.id());
        }
    }

    /** Each is given out once, since it fences earlier workers. */
    static long attempt(Edit edit, long id, long last, String worker) {
        Schedule schedule = running(edit, id, last);
        Schedule.Run run = schedule.run().orElseThrow();
        long attempt = edit.drawId();
        put(
                edit,
                schedule,
                new Schedule.Run(run.wished(), attempt, worker, run.complete(), run.uploads()));
        return attempt;
    }

    static void uploaded(Edit edit, JobStep.Uploaded step) {
        Schedule schedule = running(edit, step.schedule(), step.attempt());
        Schedule.Run run = schedule.run().orElseThrow();
        if (run.complete()) {
            throw Edit.superseded();
        }
        put(
                edit,
                schedule,
                new Schedule.Run(
                        run.wished(),
                        run.attempt(),
                        run.worker(),
                        false,
                        run.uploads().stream()
                                .map(
                                        upload ->
                                                upload.chain().equals(step.chain())
                                                        ? with(upload, step.regions())
                                                        : upload)
                                .toList()));
    }

    private static Schedule.Upload with(Schedule.Upload upload, List<Region> more) {
        Map<Integer, Region> all = new TreeMap<>();
        Stream.concat(upload.regions().stream(), more.stream())
                .forEach(region -> all.put(region.index(), region));
        return new Schedule.Upload(
                upload.backup(),
                upload.volume(),
                upload.snapshot(),
                upload.rewrite(),
                List.copyOf(all.values()));
    }

    static void complete(Edit edit, JobStep.Complete step) {
        Schedule schedule = running(edit, step.schedule(), step.attempt());
        Schedule.Run run = schedule.run().orElseThrow();
        put(
                edit,
                schedule,
                new Schedule.Run(run.wished(), run.attempt(), run.worker(), true, run.uploads()));
    }

    /**
     * @param expires whether the clocks can be trusted
     */
    static void published(Edit edit, JobStep.Published step, boolean expires) {
        Schedule schedule = running(edit, step.schedule(), step.attempt());
        Schedule.Run run = schedule.run().orElseThrow();
        if (!run.complete() || step.manifests().size() != run.uploads().size()) {
            throw Edit.superseded();
        }
        for (int i = 0; i < run.uploads().size(); i++) {
            Schedule.Upload upload = run.uploads().get(i);
            JobStep.Written written = step.manifests().get(i);
            edit.change(upload.chain(), chain -> keep(chain, upload, written, run.wished()));
        }
        edit.set(edit.backups().with(schedule.with(Optional.empty())));
        List<Chain> chains = edit.backups().chainsOf(schedule);
        // A damaged backup must not push out the sound ones.
        if (expires && chains.stream().allMatch(chain -> chain.rewrite().isEmpty())) {
            expire(
                    edit,
                    chains,
                    Retention.wantedMs(
                            chains, schedule, run.uploads().get(0).backup().takenAtMs()));
        }
    }

    private static void keep(
            Chain.Draft chain, Schedule.Upload upload, JobStep.Written written, boolean wished) {
        Backup backup = upload.backup();
        HeldBackup next = new HeldBackup(upload.snapshot(), backup.id().number(), written.digest());
        written.successor().ifPresent(found -> SplitBrains.note(chain, found, Stream.of(next)));
        // What was found damaged while it ran, it has inherited.
        chain.rewrite.removeIf(region -> chain.base.isEmpty() || upload.rewrite().contains(region));
        chain.base = Optional.of(next);
        chain.kept.add(
                new Chain.Kept(
                        next.number(),
                        backup.takenAtMs(),
                        backup.volume().sizeBytes(),
                        written.dataBytes(),
                        written.addedBytes(),
                        backup.lockedUntilMs(),
                        wished,
                        0,
                        !chain.rewrite.isEmpty()));
    }

    private static void expire(Edit edit, List<Chain> chains, Set<Long> wantedMs) {
        wantedMs.addAll(Retention.inUseMs(chains, edit.backups().beingRestored()));
        chains.forEach(
                chain ->
                        edit.change(
                                chain.id(),
                                draft ->
                                        draft.expire(
                                                each -> !wantedMs.contains(each.takenAtMs()))));
    }

    static void abandoned(Edit edit, JobStep.Abandoned step) {
        Schedule schedule = running(edit, step.schedule(), step.attempt());
        abandon(edit, schedule);
        step.unsound()
                .filter(schedule.chains()::contains)
                .ifPresent(
                        id ->
                                edit.change(
                                        id,
                                        chain -> {
                                            chain.base.ifPresent(
                                                    base ->
                                                            chain.spoil(
                                                                    number ->
                                                                            number
                                                                                    == base
                                                                                            .number()));
                                            chain.base = Optional.empty();
                                        }));
    }

    /** Its numbers are never used again, and sweeps find its objects. */
    static void abandon(Edit edit, Schedule schedule) {
        schedule.run()
                .ifPresent(
                        run ->
                                edit.releasing(
                                        run.uploads().stream()
                                                .map(Schedule.Upload::volume)
                                                .toList(),
                                        () ->
                                                edit.set(
                                                        edit.backups()
                                                                .with(
                                                                        schedule.with(
                                                                                        Optional
                                                                                                .empty())
                                                                                .wishing(
                                                                                        schedule
                                                                                                        .wish()
                                                                                                || run
                                                                                                        .wished())))));
    }

    private static Schedule running(Edit edit, long id, long attempt) {
        return Optional.ofNullable(edit.backups().schedules().get(id))
                .filter(
                        schedule ->
                                schedule.run().filter(run -> run.attempt() == attempt).isPresent())
                .orElseThrow(Edit::superseded);
    }

    private static void put(Edit edit, Schedule schedule, Schedule.Run run) {
        edit.set(edit.backups().with(schedule.with(Optional.of(run))));
    }
}
