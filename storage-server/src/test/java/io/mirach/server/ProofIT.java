package io.mirach.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.admin.CreateVolumeRequest;
import io.mirach.admin.InitRequest;
import io.mirach.admin.PgView;
import io.mirach.admin.VerificationView;
import io.mirach.client.AttachedVolume;
import io.mirach.model.Attachment;
import io.mirach.model.Block;
import io.mirach.server.maintenance.Comparisons;
import io.mirach.server.store.StoreTampering;
import io.netty.buffer.Unpooled;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A rebuilt replica votes before it is proven, and its proof outlasts a restart of all nodes. */
class ProofIT {
    private static final Duration SOON = Duration.ofSeconds(90);
    private static final int EXTENT_BYTES = 1 << 20;
    // A piece takes 100 ms at least, so the proof takes longer than this test would wait.
    private static final int EXTENTS = 1000;
    private static final int NEW = 2;

    @TempDir Path folder;
    private InProcessCluster cluster;

    @AfterEach
    void close() {
        System.clearProperty(Comparisons.PIECE_BLOCKS_PROPERTY);
        cluster.close();
    }

    @Test
    void aProofGoesOnAtItsCursorAfterARestart() throws Exception {
        System.setProperty(Comparisons.PIECE_BLOCKS_PROPERTY, "1");
        cluster = new InProcessCluster(folder, 3, 1, VerifyIT::flushedOnClose);
        cluster.startAll();
        cluster.admin().initCluster(new InitRequest(cluster.httpAddresses(), 1));
        // No scrub is to find what this test plants.
        soon().until(() -> group().scrub().doneAtMs() > 0);
        writeABlockToEachExtent();
        UUID raftGroup = group().raftGroupId();
        Path dir = cluster.config(NEW).dataDirs().get(0);
        cluster.stop(NEW);
        ScrubIT.loseTheLog(dir, raftGroup);
        cluster.start(NEW);

        soon().untilAsserted(
                        () -> {
                            assertThat(rebuilt().role()).isEqualTo("FOLLOWER");
                            assertThat(rebuilt().unproven().orElseThrow().doneBytes()).isPositive();
                            assertThat(group().state()).isEqualTo(PgView.Condition.DEGRADED);
                            assertThat(cluster.admin().status().toString())
                                    .contains("REPLICA_UNPROVEN", "of 3 MiB compared");
                        });

        for (int node = 0; node < cluster.size(); node++) {
            cluster.stop(node);
        }
        // Behind the cursor. A proof that began again would find it, and have the replica rebuilt.
        StoreTampering.replaceFirstBlock(dir.resolve("store"), raftGroup, 201);
        System.setProperty(Comparisons.PIECE_BLOCKS_PROPERTY, "400");
        cluster.startAll();
        soon().until(() -> group().state() == PgView.Condition.HEALTHY);

        VerificationView view = VerifyIT.verified(cluster, 1);
        assertThat(view.verdict()).as("%s", view).isEqualTo(VerificationView.Verdict.DIFFERENT);
        assertThat(view.replicas()).allMatch(replica -> replica.doneBlocks() == EXTENTS);
        assertThat(cluster.failures).isEmpty();
    }

    private void writeABlockToEachExtent() throws Exception {
        cluster.admin()
                .createVolume(
                        new CreateVolumeRequest(
                                "vm1", (long) EXTENTS * EXTENT_BYTES, EXTENT_BYTES));
        AttachedVolume volume =
                cluster.client("gw1")
                        .attach("vm1", Attachment.Mode.READ_WRITE)
                        .get(60, TimeUnit.SECONDS);
        byte[] block = new byte[Block.BYTES];
        Arrays.fill(block, (byte) 1);
        for (int first = 0; first < EXTENTS; first += 50) {
            CompletableFuture.allOf(
                            LongStream.range(first, first + 50)
                                    .mapToObj(
                                            extent ->
                                                    volume.write(
                                                            extent * EXTENT_BYTES,
                                                            Unpooled.wrappedBuffer(block)))
                                    .toArray(CompletableFuture[]::new))
                    .get(60, TimeUnit.SECONDS);
        }
    }

    private static ConditionFactory soon() {
        return await().atMost(SOON).pollInterval(Duration.ofMillis(200)).ignoreExceptions();
    }

    private PgView group() {
        return cluster.admin().placementGroups().get(1);
    }

    private PgView.Member rebuilt() {
        return group().members().stream()
                .filter(member -> member.node().equals(cluster.name(NEW)))
                .findFirst()
                .orElseThrow();
    }
}
