package io.mirach.server.admin.pool;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.mirach.admin.AdminClient;
import io.mirach.admin.CloneRequest;
import io.mirach.admin.CreateVolumeRequest;
import io.mirach.admin.PgView;
import io.mirach.admin.VolumeSettings;
import io.mirach.admin.pool.CreatePoolRequest;
import io.mirach.admin.pool.PoolClient;
import io.mirach.admin.pool.PoolSettings;
import io.mirach.admin.pool.PoolView;
import io.mirach.model.Layout;
import io.mirach.model.VolumeLabels;
import io.mirach.model.VolumeOption;
import io.mirach.model.VolumeOptions;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.InProcessCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Pools and levelling through the API of three nodes. */
class PoolIT {
    private static PoolSettings groups(int count) {
        return new PoolSettings(
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.of(count),
                Optional.empty(),
                Optional.empty());
    }

    private static void refused(ErrorCode code, Runnable call) {
        assertThatThrownBy(call::run)
                .isInstanceOfSatisfying(
                        MirachException.class, e -> assertThat(e.code()).isEqualTo(code));
    }

    @Test
    void aPoolTakesVolumesAndOutlivesARestart(@TempDir Path folder) throws Exception {
        try (InProcessCluster cluster = new InProcessCluster(folder, 3)) {
            cluster.startAll();
            cluster.init();
            cluster.awaitHealthy();
            PoolClient pools = new PoolClient(cluster.admin());
            refused(
                    ErrorCode.NOT_ENOUGH_NODES,
                    () -> pools.create(new CreatePoolRequest("fast", 5, groups(2))));
            refused(
                    ErrorCode.INVALID_ARGUMENT,
                    () -> pools.create(new CreatePoolRequest("fast", 4, groups(2))));
            refused(ErrorCode.NO_SUCH_POOL, () -> pools.one("fast"));

            CreatePoolRequest fast = new CreatePoolRequest("fast", 3, groups(2).withStripes(2));
            assertThat(pools.create(fast).ready()).isTrue();
            assertThat(pools.create(fast).placementGroups()).isEqualTo(2);
            refused(
                    ErrorCode.CONFLICT,
                    () -> pools.create(new CreatePoolRequest("fast", 3, groups(3))));
            refused(ErrorCode.CONFLICT, () -> pools.set("fast", groups(1)));
            cluster.admin()
                    .createVolume(
                            new CreateVolumeRequest(
                                    "db",
                                    1 << 20,
                                    0,
                                    VolumeLabels.NONE,
                                    Optional.empty(),
                                    Optional.of("fast"),
                                    VolumeOptions.Change.NONE));
            cluster.admin()
                    .cloneVolume(
                            "db", new CloneRequest("copy", Optional.empty(), Optional.empty()));
            assertThat(pools.setLevelling(Layout.Levelling.PAUSED).state())
                    .isEqualTo(Layout.Levelling.PAUSED);

            for (int node = 0; node < cluster.size(); node++) {
                cluster.stop(node);
            }
            cluster.startAll();
            cluster.awaitHealthy();

            assertThat(cluster.admin().placementGroups())
                    .filteredOn(pg -> pg.pool().equals(Optional.of("fast")))
                    .extracting(PgView::id)
                    .isEqualTo(cluster.admin().volume("copy").placementGroups());
            assertThat(new PoolClient(cluster.admin()).all())
                    .extracting(PoolView::provisionedBytes)
                    .containsExactly(0L, 2L << 20);
            assertThat(cluster.admin().status().levelling().orElseThrow().state())
                    .isEqualTo(Layout.Levelling.PAUSED);
        }
    }

    @Test
    void volumesGetTheirStripesAndTheirNode(@TempDir Path folder) throws Exception {
        try (InProcessCluster cluster = new InProcessCluster(folder, 3)) {
            cluster.startAll();
            cluster.init();
            cluster.awaitHealthy();
            AdminClient admin = cluster.admin();
            var pool = new CreatePoolRequest("narrow", 3, groups(3).withStripes(1));
            assertThat(new PoolClient(admin).create(pool).stripes()).contains(1);

            // Each node leads one of the groups.
            await().atMost(Duration.ofMinutes(1))
                    .until(
                            () ->
                                    admin.placementGroups().stream()
                                                    .filter(
                                                            group ->
                                                                    group.pool()
                                                                            .equals(
                                                                                    Optional.of(
                                                                                            "narrow")))
                                                    .flatMap(group -> group.leader().stream())
                                                    .distinct()
                                                    .count()
                                            == 3);
            // Backwards, since without a node the first group comes first.
            for (PgView group :
                    admin.placementGroups().stream()
                            .sorted(Comparator.comparing(PgView::id).reversed())
                            .toList()) {
                if (group.pool().equals(Optional.of("narrow"))) {
                    assertThat(
                                    admin.createVolume(near("v" + group.id(), group.leader()))
                                            .placementGroups())
                            .containsExactly(group.id());
                }
            }
            refused(
                    ErrorCode.NO_SUCH_NODE,
                    () -> admin.createVolume(near("db", Optional.of("nobody"))));
            assertThat(
                            admin.createVolume(near("db", Optional.empty()).withStripes(2))
                                    .placementGroups())
                    .hasSize(2);

            admin.changeVolume(
                    "db",
                    new VolumeSettings(
                            Optional.empty(),
                            Optional.empty(),
                            VolumeOptions.Change.NONE.with(VolumeOption.STRIPES, 3)));
            await().atMost(Duration.ofMinutes(1))
                    .until(() -> admin.volume("db").placementGroups().size() == 3);
        }
    }

    private static CreateVolumeRequest near(String name, Optional<String> node) {
        return new CreateVolumeRequest(
                name,
                1 << 20,
                0,
                VolumeLabels.NONE,
                Optional.empty(),
                Optional.of("narrow"),
                node,
                VolumeOptions.Change.NONE);
    }
}
