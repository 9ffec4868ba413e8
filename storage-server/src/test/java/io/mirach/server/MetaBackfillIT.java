package io.mirach.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.admin.AddNodeRequest;
import io.mirach.admin.CreateVolumeRequest;
import io.mirach.admin.NodeSummary;
import io.mirach.admin.PgView;
import io.mirach.admin.VolumeView;
import io.mirach.protocol.Opcode;
import io.mirach.server.metadata.VolumeCommand;
import io.mirach.server.node.config.NodeConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A member of the meta group lost its disk, and the logs of the others no longer begin at 0. */
class MetaBackfillIT {
    private static final Duration SOON = Duration.ofSeconds(180);
    private static final long LOG_BYTES = 16 << 20;
    private static final int COMMAND_BYTES = 500_000;

    @TempDir Path folder;

    private static NodeConfig littleLog(NodeConfig config) {
        return NodeDraft.edited(
                VerifyIT.flushedOnClose(config),
                draft ->
                        draft.replication =
                                new NodeConfig.Replication(
                                        LOG_BYTES,
                                        LOG_BYTES,
                                        LOG_BYTES,
                                        LOG_BYTES,
                                        LOG_BYTES,
                                        Duration.ZERO,
                                        Duration.ZERO));
    }

    private static PgView metaGroup(InProcessCluster cluster) {
        return cluster.admin().placementGroups().get(0);
    }

    /** Commands that change nothing, and take room in the log all the same. */
    private static void fillLog(NodeCaller caller) throws Exception {
        String name = "x".repeat(COMMAND_BYTES);
        for (int i = 0; i < 4 * LOG_BYTES / COMMAND_BYTES; i++) {
            caller.ask(Opcode.META_CHANGE, new VolumeCommand.RemoveProject(name))
                    .get(60, TimeUnit.SECONDS);
        }
    }

    @Test
    void itIsReplacedAndItsVoteCounts() throws Exception {
        try (InProcessCluster cluster =
                new InProcessCluster(folder, 3, 1, MetaBackfillIT::littleLog)) {
            cluster.startAll();
            cluster.init();
            cluster.awaitHealthy();
            cluster.admin().createVolume(new CreateVolumeRequest("vm1", 64 << 20, 0));
            cluster.stop(2);
            deleteAll(cluster.config(2).dataDirs().get(0));
            try (NodeCaller caller = new NodeCaller(cluster.client("gw").image())) {
                await().atMost(SOON)
                        .until(
                                () -> {
                                    fillLog(caller);
                                    return metaGroup(cluster).members().stream()
                                            .anyMatch(PgView.Member::needsBackfill);
                                });
            }
            // Until then it counts as alive, and nobody takes its place.
            await().atMost(SOON)
                    .until(() -> cluster.admin(0).nodes().get(2).state() == NodeSummary.State.DOWN);
            cluster.start(2);
            cluster.admin(0).addNode(new AddNodeRequest(cluster.httpAddresses().get(2), true));
            await().atMost(SOON)
                    .ignoreExceptions()
                    .until(
                            () ->
                                    cluster.admin(0).placementGroups().stream()
                                            .allMatch(
                                                    pg ->
                                                            pg.state() == PgView.Condition.HEALTHY
                                                                    && pg.move().isEmpty()));
            // Without its vote there would be no majority, nor without its state a volume.
            cluster.stop(0);
            await().atMost(SOON)
                    .ignoreExceptions()
                    .until(
                            () ->
                                    cluster.admin(2).volumes().stream()
                                            .map(VolumeView::name)
                                            .toList()
                                            .contains("vm1"));
            cluster.admin(2).createVolume(new CreateVolumeRequest("vm2", 64 << 20, 0));
            assertThat(cluster.failures).isEmpty();
        }
    }

    private static void deleteAll(Path dir) throws IOException {
        try (Stream<Path> files = Files.walk(dir)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }
}
