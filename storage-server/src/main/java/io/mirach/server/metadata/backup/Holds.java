package io.mirach.server.metadata.backup;

import io.mirach.admin.backup.work.JobStep;
import io.mirach.model.Attachment;
import io.mirach.model.ClusterImage;
import io.mirach.model.ClusterLevel;
import io.mirach.model.Sealing;
import io.mirach.model.Snapshot;
import io.mirach.model.Volume;
import io.mirach.model.VolumeAccess;
import io.mirach.model.VolumeId;
import io.mirach.model.backup.ChainTerms;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.UUID;

/**
 * What backups forbid other commands, and what follows for backups from them. It goes by what a
 * command has changed in the map, so it holds for every command.
 */
public final class Holds {
    private Holds() {}

    /**
     * @param edit with the map that the command has made
     */
    public static void after(ClusterImage before, Edit edit) {
        ClusterImage after = edit.image();
        for (VolumeId id : new TreeSet<>(after.volumesChangedSince(before))) {
            Optional<Volume> was = before.volumes().find(id).filter(Volume::exists);
            if (was.isPresent()) {
                Volume now =
                        after.volumes().find(id).orElse(was.get().inState(Volume.State.DELETING));
                requireNoNewUser(edit.backups(), now, before.accessTo(id), after.accessTo(id));
                requireAllowed(edit.backups(), was.get(), now);
            }
        }
        for (VolumeId id : new TreeSet<>(after.volumesChangedSince(before))) {
            Optional<Volume> was = before.volumes().find(id);
            if (was.filter(Volume::exists).isPresent()) {
                follow(edit, was.get());
            } else if (was.isPresent()
                    && after.volumes().find(id).filter(Volume::exists).isPresent()
                    && edit.level() >= ClusterLevel.DELETED_VOLUMES) {
                // It is back from the trash, perhaps under another name.
                DeletedVolumes.unmark(edit, id);
                follow(edit, was.get());
            }
        }
        if (after.projects().size() < before.projects().size()) {
            before.projects().keySet().stream()
                    .filter(project -> !after.hasProject(project))
                    .forEach(project -> removeProject(edit, project));
        }
    }

    private static void requireNoNewUser(
            Backups backups, Volume volume, VolumeAccess was, VolumeAccess now) {
        Optional<Follower.Claim> claim = backups.followerOf(volume.id()).flatMap(Follower::claim);
        List<Attachment> unclaimed =
                now.held()
                        .filter(each -> was.attachment(each.epoch()).isEmpty())
                        .filter(
                                each ->
                                        !claim.equals(
                                                Optional.of(
                                                        new Follower.Claim(
                                                                each.gateway(),
                                                                each.ownerProofSha256()))))
                        .toList();
        // It would write an old backup over a volume that has opened since.
        if (unclaimed.stream().anyMatch(each -> each.host().endsWith(JobStep.Claimed.HOST_MARK))) {
            throw Edit.superseded();
        }
        if (now.exports().size() > was.exports().size()
                || now.hosts().size() > was.hosts().size()
                || !unclaimed.isEmpty()) {
            requireOpen(backups, volume);
        }
    }

    private static void requireAllowed(Backups backups, Volume was, Volume now) {
        Optional<Sealing> begun = now.sealing().filter(any -> was.sealing().isEmpty());
        if (begun.flatMap(Sealing::base).isPresent()
                || (now.state() == Volume.State.AVAILABLE
                        && was.state() == Volume.State.AVAILABLE
                        && now.lifecycle().size().version() != was.lifecycle().size().version())) {
            requireOpen(backups, was);
        }
        if (!now.exists()
                || begun.isPresent()
                || !now.lifecycle().schedule().equals(was.lifecycle().schedule())) {
            requireNoFollower(backups, was);
        }
        for (long id : backups.held(was.id())) {
            if (now.exists() && isReady(was, id) && !isReady(now, id)) {
                throw new MirachException(
                                ErrorCode.SNAPSHOT_PROTECTED,
                                "backups need snapshot "
                                        + was.name()
                                        + "@"
                                        + was.snapshot(id).orElseThrow().name())
                        .withRemedy("it goes by itself, with the next backup or with the schedule");
            }
        }
    }

    private static void follow(Edit edit, Volume was) {
        VolumeId id = was.id();
        Optional<Volume> now = edit.image().volumes().find(id).filter(Volume::exists);
        if (now.isEmpty()) {
            DeletedVolumes.mark(edit, was);
            edit.backups().chainsOf(id).forEach(chain -> EndedSchedules.note(edit, chain));
            edit.backups().chainsOf(id).forEach(chain -> ScheduleChanges.end(edit, chain.id()));
            return;
        }
        Volume volume = now.get();
        if (!volume.name().equals(was.name())) {
            EndedSchedules.inherit(edit, volume);
        }
        // Only the recovery of a placement group opens a volume anew.
        boolean recovered =
                was.state() == Volume.State.AVAILABLE && volume.state() == Volume.State.CREATING;
        for (Schedule schedule : edit.backups().schedulesOf(id)) {
            if (recovered
                    || schedule.uploads().stream()
                            .anyMatch(
                                    upload ->
                                            upload.volume().equals(id)
                                                    && volume.snapshot(upload.snapshot())
                                                            .filter(Snapshot::visible)
                                                            .isEmpty())) {
                RunChanges.abandon(edit, schedule);
            }
        }
        for (Chain chain : edit.backups().chainsOf(id)) {
            if (recovered) {
                edit.change(
                        chain.id(),
                        draft -> {
                            draft.base = Optional.empty();
                            draft.split =
                                    draft.split.map(
                                            split ->
                                                    new Chain.Split(
                                                            split.successor(), Optional.empty()));
                        });
            }
            if (!chain.name().equals(volume.name()) && chain.project().equals(volume.project())) {
                edit.change(chain.id(), draft -> draft.name = volume.name());
            }
        }
        edit.backups()
                .followerOf(id)
                .ifPresent(
                        follower -> {
                            if (recovered) {
                                FollowerChanges.doubt(edit, follower);
                            } else {
                                FollowerChanges.settle(edit, follower);
                                Opening.advance(edit, follower.id());
                            }
                        });
    }

    /** The next project of that name must get neither its backups nor its keys. */
    private static void removeProject(Edit edit, String project) {
        Backups all = edit.backups();
        if (all.chains().values().stream()
                .anyMatch(
                        chain ->
                                chain.project().equals(project)
                                        && chain.phase() != Chain.Phase.REMOVING)) {
            throw Edit.conflict(
                    "project " + project + " has backups",
                    "mirach project shred " + project + ", or 'mirach backup rm'");
        }
        edit.set(
                all.withKeys(
                        all.keys()
                                .minusAll(
                                        all.keys().values().stream()
                                                .filter(
                                                        key ->
                                                                key.project().equals(project)
                                                                        && key.erasure().isEmpty())
                                                .map(WrappingKey::name)
                                                .toList())));
        all.followers().values().stream()
                .filter(
                        each ->
                                each.phase() == Follower.Phase.OVER
                                        && each.members().get(0).project().equals(project))
                .forEach(restore -> edit.set(edit.backups().without(restore)));
        PolicyChanges.removeOf(edit, project);
    }

    /**
     * The survivor of a meta group may have missed backups and promotions. So no chain goes on,
     * nothing is swept, and no volume is overwritten. The snapshots stay, as the users'.
     *
     * @param firstId above all that were drawn before
     */
    public static void afterMetaRecovery(Edit edit, long firstId, long atMs, UUID seed) {
        Backups old = edit.backups();
        edit.set(old.withNextId(Math.max(firstId, old.nextId())));
        for (Schedule schedule : old.schedules().values()) {
            List<UUID> chains = new ArrayList<>();
            for (Chain chain : old.chainsOf(schedule)) {
                ChainTerms terms = chain.terms();
                edit.tries(
                        () ->
                                chains.add(
                                        ScheduleChanges.begin(
                                                edit,
                                                chain.store(),
                                                edit.volume(chain.volume()),
                                                new ChainTerms(
                                                        atMs,
                                                        terms.regionBytes(),
                                                        terms.key(),
                                                        terms.ownKey(),
                                                        Optional.empty()),
                                                seed)));
            }
            edit.set(
                    edit.backups()
                            .with(
                                    schedule.with(List.copyOf(chains), schedule.rules())
                                            .with(Optional.empty())));
        }
        for (Chain chain : old.chains().values()) {
            // A removal too may be in a part of the log that never counted.
            edit.set(
                    edit.backups()
                            .with(
                                    chain.edited(
                                            draft -> {
                                                draft.phase = Chain.Phase.FROZEN;
                                                draft.base = Optional.empty();
                                                draft.split = Optional.empty();
                                            })));
            SplitBrains.handOn(edit, chain);
        }
        for (Follower follower : old.followers().values()) {
            if (follower.phase() != Follower.Phase.OVER) {
                edit.set(
                        edit.backups()
                                .with(
                                        follower.ending(Optional.empty(), Optional.empty())
                                                .in(Follower.Phase.SUSPENDED)
                                                .with(
                                                        follower.members().stream()
                                                                .map(
                                                                        member ->
                                                                                member.with(
                                                                                        new Follower
                                                                                                .Content(
                                                                                                member.content()
                                                                                                        .backup(),
                                                                                                false,
                                                                                                Optional
                                                                                                        .empty(),
                                                                                                Optional
                                                                                                        .empty()),
                                                                                        Optional
                                                                                                .empty()))
                                                                .toList())));
            }
        }
    }

    static boolean isReady(Volume volume, long snapshot) {
        return volume.snapshot(snapshot)
                .filter(found -> found.state() == Snapshot.State.READY)
                .isPresent();
    }

    static void requireOpen(Backups backups, Volume volume) {
        requireNoFollower(backups, volume);
        if (backups.schedulesOf(volume.id()).stream().anyMatch(Schedule::demoted)) {
            throw Edit.conflict(
                    "volume " + volume.name() + " is demoted",
                    "unless its standby was promoted: mirach standby demote "
                            + volume.name()
                            + " --undo");
        }
    }

    static void requireNoFollower(Backups backups, Volume volume) {
        Optional<Follower> follower = backups.followerOf(volume.id());
        if (follower.isPresent()) {
            throw follower.get().standby()
                    ? Edit.conflict(
                            "volume " + volume.name() + " is a standby",
                            "see 'mirach standby --help' for promote, clone and stop")
                    : Edit.conflict(
                            "volume " + volume.name() + " is being restored",
                            "wait for the restore, or cancel it; see 'mirach backup --help'");
        }
    }
}
