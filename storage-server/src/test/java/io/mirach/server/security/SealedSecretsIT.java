package io.mirach.server.security;

import static io.mirach.server.security.ClosedCluster.SOON;
import static io.mirach.server.security.ClosedCluster.done;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.admin.AdminCall;
import io.mirach.admin.CreateVolumeRequest;
import io.mirach.admin.HostOrderRequest;
import io.mirach.client.MirachClient;
import io.mirach.model.Attachment;
import io.mirach.model.ChapSecret;
import io.mirach.model.HostOrder;
import io.mirach.model.HostSecrets;
import io.mirach.model.VolumeId;
import io.mirach.server.metadata.MetaFixtures;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SealedSecretsIT {
    private static final String HOST = "nqn.2026-01.com.example:host";

    @TempDir Path folder;

    @Test
    void aGatewayGetsAHostsSecretsFromTheNextLeaderAndNoDiskHasThem() throws Exception {
        HostSecrets secrets =
                new HostSecrets(ChapSecret.random(), Optional.of(ChapSecret.random()));
        try (ClosedCluster cluster = new ClosedCluster(folder, 3, Optional.empty())) {
            MirachClient gateway = cluster.client("hv", cluster.gateway("hv", "*"));
            done(gateway.registerGateway(MetaFixtures.nvmeGateway("hv")));
            VolumeId db =
                    new VolumeId(
                            cluster.admin()
                                    .createVolume(new CreateVolumeRequest("db", 1 << 20, 0))
                                    .id());
            HostOrderRequest request =
                    new HostOrderRequest(
                            HOST,
                            List.of("hv"),
                            Attachment.Mode.READ_WRITE,
                            List.of("127.0.0.1"),
                            false);
            cluster.admin()
                    .calls()
                    .call(AdminCall.post("/v1/volumes/db/hosts", request.with(secrets)));
            HostOrder order =
                    await().atMost(SOON)
                            .until(
                                    () -> gateway.image().accessTo(db).orderOf(HOST),
                                    Optional::isPresent)
                            .orElseThrow();

            cluster.nodes.stop(
                    cluster.nodes.indexOf(cluster.admin().status().metaLeader().orElseThrow()));

            await().atMost(SOON)
                    .ignoreExceptions()
                    .untilAsserted(
                            () -> assertThat(done(gateway.secretsOf(order))).isEqualTo(secrets));
            assertThat(cluster.filesOnDisksWith(HOST)).isNotEmpty();
            assertThat(cluster.filesOnDisksWith("DHHC-1:")).isEmpty();
        }
    }
}
