package io.mirach.server.admin.backup;

import io.mirach.admin.backup.PromoteRequest;
import io.mirach.admin.backup.PromotionView;
import io.mirach.admin.backup.StandbyRequest;
import io.mirach.admin.backup.StandbyView;
import io.mirach.admin.backup.work.BackupJob;
import io.mirach.model.ClusterImage;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.model.backup.Backup;
import io.mirach.model.backup.BackupStore;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.backup.BackupPlan;
import io.mirach.server.metadata.backup.BackupChange;
import io.mirach.server.metadata.backup.Backups;
import io.mirach.server.metadata.backup.Chain;
import io.mirach.server.metadata.backup.Follower;
import io.mirach.server.metadata.backup.FollowerChanges;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Standbys are created, promoted and stopped. */
public final class StandbyAdmin {
    private static final int STORE_SECONDS = 5;
    private static final int CATCH_UP_SECONDS = 45;
    private static final long OPEN_MS = 20_000;

    private final BackupDesk desk;
    private final FollowerAdmin followers;

    StandbyAdmin(BackupDesk desk, FollowerAdmin followers) {
        this.desk = desk;
        this.followers = followers;
    }

    public StandbyView createStandby(StandbyRequest request) {
        BackupStore store = desk.backups().store(request.store());
        Set<UUID> own =
                desk.backups().chains().values().stream()
                        .filter(chain -> request.failBack() && chain.store().equals(store.name()))
                        .map(Chain::id)
                        .collect(Collectors.toSet());
        Backup first =
                desk.ask(
                        new BackupJob.Find(
                                store, request.source(), Optional.empty(), Optional.empty(), own),
                        Backup.class);
        Stream<Backup> others =
                first.others().stream()
                        .map(
                                id ->
                                        desk.ask(
                                                new BackupJob.Find(
                                                        store,
                                                        id.chain().toString(),
                                                        Optional.empty(),
                                                        Optional.of(id.number()),
                                                        Set.of()),
                                                Backup.class));
        List<BackupChange.Target> targets = new ArrayList<>();
        Stream.concat(Stream.of(first), others)
                .forEach(
                        backup -> {
                            String name = request.prefix().orElse("") + backup.volume().name();
                            targets.add(
                                    followers.target(
                                            backup,
                                            request.failBack()
                                                    ? oldVolume(backup, name, request.project())
                                                    : Optional.empty(),
                                            name,
                                            request.project(),
                                            request.pool()));
                        });
        Follower follower = followers.follow(store.name(), true, targets);
        return desk.reports().standby(follower);
    }

    /**
     * The one that the chain's origin is of, or else the one of that name; never another project's.
     */
    private Optional<VolumeId> oldVolume(Backup backup, String name, Optional<String> project) {
        ClusterImage image = desk.leader().readyImage();
        return backup.terms()
                .origin()
                .map(origin -> desk.backups().chains().get(origin.chain()))
                .flatMap(chain -> image.volumes().find(chain.volume()))
                .filter(Volume::exists)
                .or(() -> image.volumeNamed(name))
                .filter(
                        volume ->
                                volume.project()
                                        .equals(project.orElse(backup.volume().labels().project())))
                .map(Volume::id);
    }

    private Follower standby(long id) {
        return Optional.ofNullable(desk.backups().followers().get(id))
                .filter(Follower::standby)
                .orElseThrow(() -> Backups.missing("standby " + id, "mirach standby ls"));
    }

    public PromotionView promote(long id, PromoteRequest request) {
        boolean caughtUp = !request.now() && catchUp(id);
        List<VolumeId> volumes = standby(id).volumes();
        desk.leader()
                .settled(image -> FollowerChanges.isSettled(image, volumes), FollowerAdmin.SEAL_MS);
        Follower follower = standby(id);
        if (request.lossless()
                && !(caughtUp
                        && follower.members().stream()
                                .allMatch(
                                        member ->
                                                afterCatchUp(follower, member.content().backup())
                                                        .last()))) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            caughtUp
                                    ? "the standby does not hold the last backup of a demoted volume"
                                    : "the standby could not catch up")
                    .withRemedy(
                            "run 'mirach standby demote' at the other site, and see 'mirach standby ls'");
        }
        List<StandbyView.Member> members = desk.reports().standby(follower).volumes();
        desk.change(
                new BackupChange.Promote(
                        id, follower.numbers(), desk.time().toSchedule(), Scheduler.randomId()));
        awaitOpen(id);
        return new PromotionView(members, caughtUp);
    }

    /** A dry run has not caught up, so it asks the store for the chain's newest backup. */
    private Backup afterCatchUp(Follower follower, Backup held) {
        if (!desk.leader().isDryRun()) {
            return held;
        }
        BackupStore store = desk.backups().store(follower.store());
        String chain = held.id().chain().toString();
        return desk.ask(
                new BackupJob.Find(store, chain, Optional.empty(), Optional.empty(), Set.of()),
                Backup.class);
    }

    /** Waits briefly for the store, and longer for a worker that has found something to apply. */
    private boolean catchUp(long id) {
        Follower begun = standby(id);
        if (begun.phase() != Follower.Phase.FOLLOWING) {
            return false;
        }
        if (desk.leader().isDryRun()) {
            // Catching up would write to the volumes.
            return true;
        }
        String subject = BackupPlan.subjectOf(begun);
        CompletableFuture<String> polled = desk.workers().nextJob(subject);
        try {
            for (int seconds = 1, idle = 0; !BackupDesk.awaits(polled); seconds++) {
                Follower now = standby(id);
                boolean applying =
                        now.sealing()
                                || (now.claim().isPresent()
                                        && desk.workers().progress(subject).isPresent()
                                        && desk.workers().problem(subject).isEmpty());
                idle = applying ? 0 : idle + 1;
                if (idle >= STORE_SECONDS) {
                    return false;
                }
                if (seconds >= CATCH_UP_SECONDS) {
                    throw new MirachException(
                                    ErrorCode.VOLUME_NOT_READY, "the standby is still catching up")
                            .withRemedy("repeat the command, or add --now");
                }
            }
            return !polled.isCompletedExceptionally();
        } finally {
            polled.cancel(false);
        }
    }

    public void stopStandby(long id) {
        desk.change(new BackupChange.StopFollowing(standby(id).id()));
        awaitOpen(id);
    }

    private void awaitOpen(long id) {
        BooleanSupplier open = () -> !desk.leader().state().backups().followers().containsKey(id);
        desk.leader().settled(image -> open.getAsBoolean(), OPEN_MS);
        if (!open.getAsBoolean()) {
            throw new MirachException(
                            ErrorCode.TIMEOUT,
                            "the order stands, and the volumes open once their placement groups answer")
                    .withRemedy("mirach status");
        }
    }
}
