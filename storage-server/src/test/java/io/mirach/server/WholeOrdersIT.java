package io.mirach.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.admin.AdminClient;
import io.mirach.admin.CreateVolumeRequest;
import io.mirach.admin.VolumeSettings;
import io.mirach.admin.VolumeView;
import io.mirach.model.VolumeLabels;
import io.mirach.model.VolumeOption;
import io.mirach.model.VolumeOptions;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An order is carried out as a whole or not at all. */
class WholeOrdersIT {
    @TempDir Path folder;

    @Test
    void whatIsRefusedChangesNothing() throws Exception {
        try (InProcessCluster cluster =
                new InProcessCluster(folder, 3, 1, VerifyIT::flushedOnClose)) {
            cluster.startAll();
            cluster.init();
            cluster.awaitHealthy();
            AdminClient admin = cluster.admin();
            admin.createVolume(new CreateVolumeRequest("vm1", 64 << 20, 0));
            VolumeView before = admin.volume("vm1");
            VolumeSettings settings =
                    new VolumeSettings(
                            Optional.empty(),
                            Optional.of(
                                    new VolumeLabels.Change(
                                            Optional.of("nobody"), Map.of(), List.of())),
                            VolumeOptions.Change.NONE.with(
                                    VolumeOption.STRICT_READS, !before.strictReads()));
            assertThatThrownBy(() -> admin.changeVolume("vm1", settings))
                    .isInstanceOfSatisfying(
                            MirachException.class,
                            e -> assertThat(e.code()).isEqualTo(ErrorCode.NO_SUCH_PROJECT));
            assertThat(admin.volume("vm1").strictReads()).isEqualTo(before.strictReads());

            admin.trashVolume("vm1", false);
            assertThat(delete(cluster, "/v1/trash/")).isEqualTo(400);
            assertThat(admin.trash()).hasSize(1);
            assertThat(delete(cluster, "/v1/trash")).isEqualTo(204);
            assertThat(admin.trash()).isEmpty();
            assertThat(cluster.failures).isEmpty();
        }
    }

    private static int delete(InProcessCluster cluster, String path) throws Exception {
        return HttpClient.newHttpClient()
                .send(
                        HttpRequest.newBuilder(
                                        URI.create(
                                                "http://" + cluster.httpAddresses().get(0) + path))
                                .DELETE()
                                .build(),
                        HttpResponse.BodyHandlers.discarding())
                .statusCode();
    }
}
