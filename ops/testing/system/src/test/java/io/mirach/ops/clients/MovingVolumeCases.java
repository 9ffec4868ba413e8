package io.mirach.ops.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.move.MoveClient;
import io.mirach.admin.move.VolumeMoveView;
import io.mirach.model.Volume;
import io.mirach.ops.chaos.cluster.Cluster;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A QEMU guest writes and checks all the time, while its volume changes its pool. The long runs are
 * {@code ops/testing/chaos/run --moves}.
 */
abstract class MovingVolumeCases {
    private static final String NAME = "moving";

    @TempDir Path work;

    @Test
    void aGuestKeepsItsDataThoughTheTargetsLeaderIsKilled() throws Exception {
        GuestImage image = GuestImage.pack(work);
        TestCluster cluster = SharedCluster.get();
        Cluster processes = cluster.processes();
        MoveClient moves = new MoveClient(cluster.admin());
        // Each of the guest's rounds goes to the next slot.
        cluster.createVolume(NAME, 16 << 20, Volume.MIN_EXTENT_BYTES);
        String disk =
                "driver=nbd,server.type=unix,server.path=%s,export=%s"
                        .formatted(cluster.gateway().uri(NAME).socket().orElseThrow(), NAME);
        try (QemuGuest guest = new QemuGuest(work, "guest", image, "churn", disk)) {
            cluster.mirach("pool", "create", "second", "--placement-groups", "1");
            int target = Cluster.DEFAULT_GROUPS + 1;
            guest.awaitRoundAfter(64);

            cluster.mirach("volume", "move", NAME, "--pool", "second");
            processes.await("some slots to move", () -> moves.status(NAME).movedSlots() > 0);
            int leader = processes.awaitLeader(target).number();
            cluster.killNode(leader);
            guest.awaitRoundAfter(guest.lastRound() + 16);
            assertThat(moves.status(NAME).state()).isEqualTo(VolumeMoveView.State.MOVING);
            cluster.startNode(leader);
            processes.await(
                    "the move to end", () -> moves.all().isEmpty(), () -> moves.all().toString());

            assertThat(cluster.admin().volume(NAME).placementGroups()).isEqualTo(List.of(target));
            guest.say("stop");
            assertThat(Integer.parseInt(guest.awaitEnd(QemuGuest.ALL_HOLDS).group(2)))
                    .isGreaterThan(64);
        }
    }
}
