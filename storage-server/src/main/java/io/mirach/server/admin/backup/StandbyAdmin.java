package io.mirach.server.admin.backup;

import io.mirach.admin.backup.PromoteRequest;
import io.mirach.admin.backup.PromotionView;
import io.mirach.admin.backup.StandbyRequest;
import io.mirach.admin.backup.StandbyView;
import io.mirach.admin.backup.work.Chosen;
import io.mirach.model.VolumeId;
import io.mirach.model.backup.BackupStore;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.metadata.backup.BackupChange;
import io.mirach.server.metadata.backup.Backups;
import io.mirach.server.metadata.backup.Follower;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Standbys are created, promoted and stopped. */
public final class StandbyAdmin {
    private final BackupDesk desk;
    private final FollowerAdmin followers;

    StandbyAdmin(BackupDesk desk, FollowerAdmin followers) {
        this.desk = desk;
        this.followers = followers;
    }

    public StandbyView createStandby(StandbyRequest request) {
        BackupStore store = desk.backups().store(request.store());
        Choosing choosing = new Choosing(desk, store.name());
        List<Chosen> set =
                choosing.withSet(
                        request.failBack()
                                ? choosing.forFailBack(request.source())
                                : choosing.choose(
                                        request.source(), Optional.empty(), Optional.empty()));
        List<BackupChange.Target> targets = new ArrayList<>();
        for (Chosen each : set) {
            String name = request.prefix().orElse("") + each.view().volume();
            targets.add(
                    followers.target(
                            each.backup(),
                            request.failBack()
                                    ? new Pairing(desk, request, each).volumeFor(name)
                                    : Optional.empty(),
                            name,
                            request.project(),
                            request.pool(),
                            request.unencrypted()));
        }
        List<VolumeId> paired =
                targets.stream().flatMap(target -> target.existing().stream()).toList();
        if (Set.copyOf(paired).size() < paired.size()) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            "two of the source's volumes would overwrite the same volume")
                    .withRemedy("create new volumes with --prefix, without --fail-back");
        }
        Follower follower = followers.follow(store.name(), targets);
        StandbyOpening.track(desk, follower);
        return desk.reports().standby(follower).with(set.stream().map(Chosen::view).toList());
    }

    private Follower standby(long id) {
        return Optional.ofNullable(desk.backups().followers().get(id))
                .filter(each -> each.standby() && each.phase() != Follower.Phase.OVER)
                .orElseThrow(() -> Backups.missing("standby " + id, "mirach standby ls"));
    }

    public PromotionView promote(long id, PromoteRequest request) {
        return new Promotions(desk).promote(standby(id), request);
    }

    public void stopStandby(long id) {
        desk.markIfSuspended(standby(id));
        new StandbyOpening(desk, standby(id)).order(new BackupChange.StopStandby(id));
    }
}
