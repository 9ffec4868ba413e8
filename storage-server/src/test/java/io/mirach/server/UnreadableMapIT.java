package io.mirach.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.admin.CreateVolumeRequest;
import io.mirach.admin.PgView;
import io.mirach.admin.VolumeView;
import io.mirach.server.store.StoreTampering;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A member of the meta group cannot read its records: the node starts, and the replica is rebuilt.
 */
class UnreadableMapIT {
    private static final Duration SOON = Duration.ofSeconds(120);
    private static final int BAD = 2;

    @TempDir Path folder;

    @Test
    void itIsRebuiltAndItsVoteCounts() throws Exception {
        try (InProcessCluster cluster =
                new InProcessCluster(folder, 3, 1, VerifyIT::flushedOnClose)) {
            cluster.startAll();
            cluster.init();
            cluster.awaitHealthy();
            cluster.admin().createVolume(new CreateVolumeRequest("vm1", 64 << 20, 0));
            UUID group = metaGroup(cluster).raftGroupId();
            Path store = cluster.config(BAD).dataDirs().get(0).resolve("store");

            cluster.stop(BAD);
            List<Path> damaged = StoreTampering.tables(store, group);
            assertThat(damaged).isNotEmpty();
            StoreTampering.damageRecords(store, group);
            cluster.start(BAD);
            awaitRebuilt(cluster, damaged);

            // As a compaction leaves it that could not read a file.
            cluster.stop(BAD);
            Path note =
                    Files.createDirectories(store.resolve("unreadable")).resolve("meta-" + group);
            Files.createFile(note);
            cluster.start(BAD);
            awaitRebuilt(cluster, List.of(note));

            cluster.stop(0);
            await().atMost(SOON)
                    .ignoreExceptions()
                    .untilAsserted(
                            () ->
                                    assertThat(cluster.admin(BAD).volumes())
                                            .map(VolumeView::name)
                                            .containsExactly("vm1"));
            cluster.admin(BAD).createVolume(new CreateVolumeRequest("vm2", 64 << 20, 0));
            assertThat(cluster.failures).isEmpty();
        }
    }

    private static PgView metaGroup(InProcessCluster cluster) {
        return cluster.admin().placementGroups().get(0);
    }

    private static void awaitRebuilt(InProcessCluster cluster, List<Path> gone) {
        await().atMost(SOON).until(() -> gone.stream().noneMatch(Files::exists));
        cluster.awaitHealthy();
    }
}
