package io.mirach.server.admin.volume;

import io.mirach.admin.doubt.AcceptRequest;
import io.mirach.model.ClusterImage;
import io.mirach.model.Doubt;
import io.mirach.model.Volume;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.admin.leader.MetaLeader;
import io.mirach.server.metadata.DoubtCommand;
import java.time.Clock;
import java.util.Optional;

/** Lets a person accept a doubtful volume; for the meta leader. Blocks. Thread-safe. */
public final class DoubtAdmin {
    private final MetaLeader leader;
    private final Clock clock;

    public DoubtAdmin(MetaLeader leader, Clock clock) {
        this.leader = leader;
        this.clock = clock;
    }

    /** Returns once the volume's attachments can write. No change if it has no mark. */
    public void accept(NamedVolume named, AcceptRequest request) throws InterruptedException {
        leader.awaitObserved();
        ClusterImage image = leader.readyImage();
        Volume volume = named.withSnapshotsIn(image);
        Optional<Doubt> doubt = Doubt.of(volume);
        if (doubt.isEmpty()) {
            return;
        }
        if (!request.force() && leader.loneReplicas().hold(leader.wholeImage(), volume)) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            "a recovered placement group of volume "
                                    + volume.name()
                                    + " has a single replica, so one disk alone would acknowledge its writes")
                    .withRemedy(
                            "replace the lost nodes or disks, and wait for the rebuild; to take the risk: mirach volume accept "
                                    + volume.name()
                                    + " --force");
        }
        long version =
                leader.change(
                                new DoubtCommand.Accept(
                                        volume.id(),
                                        doubt.get().markedIn(),
                                        clock.millis(),
                                        Scheduler.randomId()))
                        .mapVersion();
        ClusterImage after =
                leader.settled(
                        now -> now.version() >= version && now.accessTo(volume.id()).admitted());
        if (!leader.isDryRun() && !after.accessTo(volume.id()).admitted()) {
            throw new MirachException(
                            ErrorCode.TIMEOUT,
                            "volume "
                                    + volume.name()
                                    + " is accepted, but not all placement groups admit its writers yet")
                    .withRemedy("mirach status");
        }
    }
}
