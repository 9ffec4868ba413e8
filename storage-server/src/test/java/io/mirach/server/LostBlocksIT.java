package io.mirach.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.mirach.admin.CreateSnapshotRequest;
import io.mirach.admin.CreateVolumeRequest;
import io.mirach.admin.InitRequest;
import io.mirach.admin.PgView;
import io.mirach.admin.RecoverRequest;
import io.mirach.admin.ScrubRequest;
import io.mirach.admin.doubt.AcceptRequest;
import io.mirach.admin.doubt.DoubtCalls;
import io.mirach.client.AttachedVolume;
import io.mirach.model.Attachment;
import io.mirach.model.Block;
import io.mirach.model.LayerId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.store.StoreTampering;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A group goes on from one replica, which has more damaged blocks than a node remembers. */
class LostBlocksIT {
    private static final int MIB = 1 << 20;
    private static final int LOST_MIB = 4;
    private static final int SIZE_MIB = 5;
    private static final ConditionFactory SOON =
            await().atMost(Duration.ofSeconds(90)).ignoreExceptions();

    @TempDir Path folder;

    @Test
    void theOtherBlocksGetTheirReplicasBackAndTheLostOnesStayErrors() throws Exception {
        try (InProcessCluster cluster =
                new InProcessCluster(folder, 3, 1, VerifyIT::flushedOnClose)) {
            cluster.startAll();
            cluster.admin().initCluster(new InitRequest(cluster.httpAddresses(), 1));
            SOON.until(() -> group(cluster).state() == PgView.Condition.HEALTHY);
            cluster.admin()
                    .createVolume(new CreateVolumeRequest("victim", (long) SIZE_MIB * MIB, MIB));
            AttachedVolume before = attach(cluster, "gw1");
            write(before, SIZE_MIB, 1);
            cluster.admin().createSnapshot("victim", new CreateSnapshotRequest("older"));
            write(before, SIZE_MIB, 2);
            int survivor = recoverFromDamagedLeader(cluster);

            SOON.untilAsserted(
                    () ->
                            assertThat(group(cluster))
                                    .matches(pg -> pg.state() == PgView.Condition.HEALTHY));
            SOON.until(() -> namesVictim(cluster));
            cluster.admin().scrub(new ScrubRequest(List.of(1)));
            SOON.until(() -> !group(cluster).scrub().ordered());

            cluster.admin().calls().call(DoubtCalls.accept("victim", new AcceptRequest(false)));
            cluster.stop(survivor);
            AttachedVolume volume = SOON.until(() -> attach(cluster, "gw2"), Objects::nonNull);
            assertThat(read(volume, LOST_MIB)).containsOnly(2);
            for (int mib : List.of(0, LOST_MIB - 1)) {
                assertThatThrownBy(() -> read(volume, mib))
                        .rootCause()
                        .isInstanceOfSatisfying(
                                MirachException.class,
                                e -> assertThat(e.code()).isEqualTo(ErrorCode.BLOCK_LOST));
            }

            write(volume, LOST_MIB, 3);
            assertThat(read(volume, 0)).containsOnly(3);
            SOON.until(() -> !namesVictim(cluster));
            assertThat(cluster.failures).isEmpty();
        }
    }

    private static int recoverFromDamagedLeader(InProcessCluster cluster) throws Exception {
        PgView group = group(cluster);
        UUID raftGroup = group.raftGroupId();
        int leader =
                cluster.indexOf(
                        group.members().stream()
                                .filter(member -> member.role().equals("LEADER"))
                                .findFirst()
                                .orElseThrow()
                                .node());
        for (int node = 0; node < cluster.size(); node++) {
            cluster.stop(node);
            Path dir = cluster.config(node).dataDirs().get(0);
            if (node == leader) {
                StoreTampering.damageBlocksBelow(
                        dir.resolve("store"),
                        raftGroup,
                        new LayerId(2),
                        LOST_MIB * MIB / Block.BYTES);
            } else {
                ScrubIT.loseTheLog(dir, raftGroup);
            }
        }
        cluster.startAll();
        Optional<String> from = Optional.of(cluster.name(leader));
        SOON.untilAsserted(() -> assertThat(cluster.admin().recovery(1, from).refusal()).isEmpty());
        cluster.admin().recover(1, new RecoverRequest(from, true));
        return leader;
    }

    private static PgView group(InProcessCluster cluster) {
        return cluster.admin().placementGroups().get(1);
    }

    private static boolean namesVictim(InProcessCluster cluster) {
        return cluster.admin().status().reasons().stream()
                .anyMatch(
                        reason ->
                                reason.code().equals("BLOCKS_LOST")
                                        && reason.detail().contains("victim"));
    }

    private static AttachedVolume attach(InProcessCluster cluster, String gateway)
            throws Exception {
        return cluster.client(gateway)
                .attach("victim", Attachment.Mode.READ_WRITE)
                .get(60, TimeUnit.SECONDS);
    }

    private static void write(AttachedVolume volume, int mibs, int fill) throws Exception {
        byte[] data = new byte[MIB];
        Arrays.fill(data, (byte) fill);
        for (long mib = 0; mib < mibs; mib++) {
            volume.write(mib * MIB, Unpooled.wrappedBuffer(data)).get(60, TimeUnit.SECONDS);
        }
    }

    private static byte[] read(AttachedVolume volume, long mib) throws Exception {
        ByteBuf data = volume.read(mib * MIB, 2 * Block.BYTES).get(60, TimeUnit.SECONDS);
        try {
            return ByteBufUtil.getBytes(data);
        } finally {
            data.release();
        }
    }
}
