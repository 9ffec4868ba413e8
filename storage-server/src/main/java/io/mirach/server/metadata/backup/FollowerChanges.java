package io.mirach.server.metadata.backup;

import io.mirach.admin.backup.work.JobStep;
import io.mirach.model.Attachment;
import io.mirach.model.ClusterImage;
import io.mirach.model.IoLimits;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeLabels;
import io.mirach.model.backup.Backup;
import io.mirach.model.backup.BackupId;
import io.mirach.model.backup.HeldBackup;
import io.mirach.model.backup.Problem;
import io.mirach.model.backup.SavedVolume;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Restores and standbys begin, are filled, and are told to end. */
public final class FollowerChanges {
    private static final String OWN_CONTENT = "before-failback-";

    private FollowerChanges() {}

    static long begin(Edit edit, BackupChange.Follow order) {
        edit.backups().store(order.store());
        if (!order.standby()) {
            order.targets()
                    .forEach(target -> requireUnexpired(edit, order.store(), target.backup().id()));
        }
        List<Follower.Member> members =
                order.targets().stream().map(target -> member(edit, target, order.atMs())).toList();
        long id = edit.drawId();
        Follower follower =
                new Follower(
                        id,
                        order.store(),
                        order.standby(),
                        Follower.Phase.FOLLOWING,
                        0,
                        Optional.empty(),
                        members,
                        Optional.empty(),
                        Optional.empty());
        edit.set(edit.backups().with(follower));
        for (VolumeId volume : follower.volumes()) {
            // In the followed store, only a promotion may begin a chain.
            edit.backups().chainsOf(volume).stream()
                    .filter(chain -> !chain.store().equals(order.store()))
                    .forEach(chain -> EndedSchedules.note(edit, chain));
            edit.backups()
                    .lapse(volume, order.store())
                    .ifPresent(lapse -> edit.set(edit.backups().without(lapse)));
            edit.backups().chainsOf(volume).forEach(chain -> ScheduleChanges.end(edit, chain.id()));
            EndedSchedules.inherit(edit, edit.volume(volume));
        }
        return id;
    }

    /** It may have expired while a worker looked it up. From now on the restore holds it. */
    private static void requireUnexpired(Edit edit, String store, BackupId backup) {
        Chain own = edit.backups().chains().get(backup.chain());
        if (own != null
                && own.store().equals(store)
                && own.phase() == Chain.Phase.SCHEDULED
                && own.kept().stream().anyMatch(kept -> kept.number() > backup.number())) {
            own.backup(backup.number());
        }
    }

    private static Follower.Member member(Edit edit, BackupChange.Target target, long atMs) {
        Backup backup = target.backup();
        if (edit.backups().keys().containsKey(backup.terms().key())) {
            edit.backups().key(backup.terms().key());
        }
        Follower.Content content =
                target.existing()
                        .map(id -> keepOwnContent(edit, edit.volume(id), backup, atMs))
                        .orElse(
                                new Follower.Content(
                                        backup, false, Optional.empty(), Optional.empty()));
        SavedVolume saved = backup.volume();
        Volume volume =
                edit.volume(
                        target.existing()
                                .orElseGet(
                                        () ->
                                                edit.create(
                                                        new SavedVolume(
                                                                target.name(),
                                                                saved.sizeBytes(),
                                                                new VolumeLabels(
                                                                        target.project(),
                                                                        saved.labels().tags()),
                                                                saved.limits(),
                                                                saved.options(),
                                                                Optional.empty(),
                                                                Optional.empty()),
                                                        target,
                                                        atMs)));
        // Limits are for guests. They come back when it opens.
        edit.put(
                volume.withLimits(IoLimits.NONE)
                        .with(volume.lifecycle().scheduled(Optional.empty())));
        return new Follower.Member(
                volume.id(),
                volume.name(),
                volume.project(),
                volume.lifecycle().schedule(),
                content,
                Optional.empty(),
                Optional.empty());
    }

    /** A promoted standby's first backup has the content of the one that it held. */
    private static Follower.Content keepOwnContent(
            Edit edit, Volume volume, Backup backup, long atMs) {
        Holds.requireNoFollower(edit.backups(), volume);
        edit.requireUnused(volume.id());
        // Until the other site has a backup in its new chain, the store offers its former one.
        if (edit.backups().chainsOf(volume.id()).stream()
                .flatMap(chain -> chain.terms().origin().stream())
                .anyMatch(origin -> origin.chain().equals(backup.id().chain()))) {
            throw Edit.conflict(
                    "volume "
                            + volume.name()
                            + " has taken over from chain "
                            + backup.id().chain()
                            + ", and cannot go back to it",
                    "wait for the other site's first backup after its promotion, or after 'mirach backup schedule --new-chain' there");
        }
        Optional<HeldBackup> common =
                edit.backups().chainsOf(volume.id()).stream()
                        .flatMap(
                                chain ->
                                        chain.held()
                                                .filter(
                                                        held ->
                                                                backup.terms()
                                                                        .origin()
                                                                        .equals(
                                                                                Optional.of(
                                                                                        new BackupId(
                                                                                                chain
                                                                                                        .id(),
                                                                                                held
                                                                                                        .number())))))
                        .filter(
                                held ->
                                        volume.snapshot(held.snapshot()).orElseThrow().sizeBytes()
                                                <= volume.sizeBytes())
                        .findFirst();
        String name = edit.snapshotName(OWN_CONTENT, List.of(volume.id()), atMs);
        common.ifPresentOrElse(
                held -> edit.rollBack(volume.id(), held.snapshot(), Optional.of(name), atMs),
                () -> edit.takeSnapshots(List.of(volume.id()), name, atMs));
        return new Follower.Content(
                backup,
                false,
                common.map(held -> new HeldBackup(held.snapshot(), 1, held.digest())),
                Optional.of(volume.head().value()));
    }

    /** Whether no order about its volumes' layers or sizes is under way. */
    public static boolean isSettled(ClusterImage image, List<VolumeId> volumes) {
        return volumes.stream()
                .allMatch(
                        id ->
                                image.volumes()
                                        .find(id)
                                        .filter(
                                                volume ->
                                                        volume.state() == Volume.State.AVAILABLE
                                                                && volume.sealing().isEmpty()
                                                                && volume.lifecycle()
                                                                        .size()
                                                                        .pendingBytes()
                                                                        .isEmpty())
                                        .isPresent());
    }

    static void claim(Edit edit, JobStep.Claimed step, String worker) {
        Follower follower = following(edit, step.follower(), step.attempt() - 1);
        if (!isSettled(edit.image(), follower.volumes())
                || step.sizesBytes().size() != follower.members().size()) {
            throw Edit.superseded();
        }
        for (int i = 0; i < follower.members().size(); i++) {
            Follower.Member member = follower.members().get(i);
            Volume volume = edit.volume(member.volume());
            if (member.content().fallback().filter(id -> !Holds.isReady(volume, id)).isPresent()) {
                throw Edit.conflict(
                        "the snapshot that was to keep the content of "
                                + volume.name()
                                + " could not be taken",
                        "mirach standby stop " + volume.name() + ", then fail back again");
            }
            edit.fence(volume.id());
            Acceptance.letWrite(edit, volume.id(), Optional.of(worker));
            edit.resize(volume.id(), Math.max(volume.sizeBytes(), step.sizesBytes().get(i)));
        }
        edit.set(
                edit.backups()
                        .with(
                                follower.claimed(
                                        Optional.of(
                                                new Follower.Claim(
                                                        worker, step.ownerProofSha256())))));
    }

    /** An epoch that is still held shows that the head is what the worker has checked. */
    static void applied(Edit edit, JobStep.Applied step, long atMs) {
        Follower follower = following(edit, step.follower(), step.attempt());
        if (step.copies().size() != follower.members().size()) {
            throw Edit.superseded();
        }
        List<Follower.Member> members = new ArrayList<>();
        for (JobStep.Copy copy : step.copies()) {
            Follower.Member member = follower.members().get(members.size());
            if (edit.image()
                            .accessTo(member.volume())
                            .attachment(copy.epoch())
                            .filter(Attachment::held)
                            .isEmpty()
                    || !copy.backup().id().chain().equals(member.content().backup().id().chain())) {
                throw Edit.superseded();
            }
            edit.fence(member.volume());
            HeldBackup held =
                    new HeldBackup(
                            edit.volume(member.volume()).head().value(),
                            copy.backup().id().number(),
                            copy.digest());
            members.add(
                    member.with(
                            member.content(),
                            Optional.of(
                                    new Follower.Content(
                                            copy.backup(),
                                            true,
                                            Optional.of(held),
                                            Optional.empty()))));
        }
        if (follower.standby()) {
            edit.takeSnapshots(
                    follower.volumes(),
                    edit.snapshotName(
                            Backup.SNAPSHOT_PREFIX,
                            follower.volumes(),
                            step.copies().get(0).backup().takenAtMs()),
                    atMs);
            edit.set(
                    edit.backups()
                            .with(follower.with(List.copyOf(members)).claimed(Optional.empty())));
        } else {
            follower.volumes().forEach(volume -> Acceptance.byWorker(edit, volume));
            end(edit, follower.ending(Optional.empty(), Optional.empty()));
        }
    }

    static void unrestorable(Edit edit, JobStep.Unrestorable step) {
        Follower follower = following(edit, step.follower(), step.attempt());
        if (!follower.standby()) {
            end(edit, follower.ending(Optional.empty(), Optional.of(step.problem())));
        }
    }

    static void promote(Edit edit, BackupChange.Promote order, boolean awaitsKeys) {
        Follower follower = edit.backups().follower(order.id());
        if (follower.promotion().isPresent()) {
            return;
        }
        if (follower.phase() != Follower.Phase.FOLLOWING || !follower.standby()) {
            throw Edit.conflict("this standby is stopped or suspended", "mirach standby ls");
        }
        if (follower.sealing() || !follower.numbers().equals(order.numbers())) {
            throw new MirachException(
                            ErrorCode.VOLUME_NOT_READY, "the standby is just taking a snapshot")
                    .withRemedy("repeat the command");
        }
        if (!follower.checked()) {
            throw Edit.conflict("this standby holds no checked backup yet", "mirach standby ls");
        }
        end(
                edit,
                follower.ending(
                        Optional.of(
                                new Follower.Promotion(
                                        order.atMs(),
                                        order.seed(),
                                        Optional.of(true).filter(any -> awaitsKeys))),
                        Optional.empty()));
    }

    static void stopAndRemember(Edit edit, long id) {
        Opening.remember(edit, edit.backups().follower(id).rememberedAs(edit.drawId()));
        stop(edit, id);
    }

    static void stop(Edit edit, long id) {
        Follower follower = edit.backups().follower(id);
        if (follower.phase() == Follower.Phase.SUSPENDED) {
            follower.members()
                    .forEach(member -> edit.tries(() -> Opening.restoreSettings(edit, member)));
            edit.set(edit.backups().without(follower));
        } else if (follower.phase() == Follower.Phase.FOLLOWING) {
            end(
                    edit,
                    follower.ending(
                            Optional.empty(),
                            Optional.of(
                                            new Problem(
                                                    ErrorCode.CONFLICT.name(),
                                                    "it was cancelled",
                                                    ""))
                                    .filter(cancelled -> !follower.standby())));
        }
    }

    private static void end(Edit edit, Follower ending) {
        ending.volumes().forEach(edit::fence);
        ending.volumes().forEach(volume -> Acceptance.letWrite(edit, volume, Optional.empty()));
        edit.set(edit.backups().with(ending));
        Opening.advance(edit, ending.id());
    }

    /**
     * The older snapshots go once all new ones are taken. A set is taken or given up as a whole.
     */
    static void settle(Edit edit, Follower follower) {
        if (!follower.sealing()
                || follower.volumes().stream()
                        .anyMatch(id -> edit.volume(id).snapshotBeingTaken().isPresent())) {
            return;
        }
        boolean taken =
                follower.members().stream()
                        .allMatch(
                                member ->
                                        member.coming()
                                                .flatMap(Follower.Content::whole)
                                                .filter(
                                                        id ->
                                                                Holds.isReady(
                                                                        edit.volume(
                                                                                member.volume()),
                                                                        id))
                                                .isPresent());
        List<Follower.Member> members = new ArrayList<>();
        for (Follower.Member member : follower.members()) {
            if (taken) {
                Acceptance.byWorker(edit, member.volume());
            }
            // A fallback stays, as the user's.
            (taken ? member.content().base() : member.coming().flatMap(Follower.Content::base))
                    .ifPresent(old -> edit.dropSnapshot(member.volume(), old.snapshot()));
            members.add(
                    member.with(
                            taken ? member.coming().orElseThrow() : member.content(),
                            Optional.empty()));
        }
        edit.set(edit.backups().with(follower.with(List.copyOf(members))));
    }

    /** A placement group was recovered, so snapshots may have gone back in time. */
    static void doubt(Edit edit, Follower follower) {
        List<Follower.Member> members =
                follower.members().stream()
                        .map(
                                member ->
                                        member.with(
                                                new Follower.Content(
                                                        member.content().backup(),
                                                        false,
                                                        Optional.empty(),
                                                        member.content().whole()),
                                                Optional.empty()))
                        .toList();
        Follower next = Opening.withdrawn(follower).with(members).claimed(Optional.empty());
        edit.releasing(follower.volumes(), () -> edit.set(edit.backups().with(next)));
    }

    private static Follower following(Edit edit, long id, long attempt) {
        return Optional.ofNullable(edit.backups().followers().get(id))
                .filter(
                        follower ->
                                follower.phase() == Follower.Phase.FOLLOWING
                                        && follower.attempt() == attempt)
                .orElseThrow(Edit::superseded);
    }
}
