package io.mirach.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.mirach.admin.CreateSnapshotRequest;
import io.mirach.admin.CreateVolumeRequest;
import io.mirach.client.AttachedVolume;
import io.mirach.client.MirachClient;
import io.mirach.client.OpenSnapshot;
import io.mirach.model.Attachment;
import io.mirach.model.Project;
import io.mirach.model.SnapshotName;
import io.mirach.model.Volume;
import io.mirach.protocol.Json;
import io.mirach.protocol.cluster.MapScope;
import io.mirach.server.metadata.MetaFixtures;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Four nodes, so that one is outside of the meta group. */
class MapInPartsIT {
    private static final Duration SOON = Duration.ofSeconds(60);
    private static final HttpClient HTTP = HttpClient.newHttpClient();
    private static final int EXTENT_BYTES = 64 << 10;

    @TempDir static Path folder;
    private static InProcessCluster cluster;
    private static int outsider;

    @BeforeAll
    static void start() throws IOException {
        cluster = new InProcessCluster(folder, 4);
        cluster.startAll();
        List<String> members = cluster.init().metaNodes();
        outsider =
                IntStream.range(0, 4)
                        .filter(i -> !members.contains(cluster.name(i)))
                        .findAny()
                        .orElseThrow();
        cluster.awaitHealthy();
    }

    @AfterAll
    static void stop() {
        cluster.close();
        assertThat(cluster.failures).isEmpty();
    }

    private static void create(String name, String... snapshots) {
        cluster.admin().createVolume(new CreateVolumeRequest(name, 1 << 20, EXTENT_BYTES));
        for (String snapshot : snapshots) {
            cluster.admin().createSnapshot(name, new CreateSnapshotRequest(snapshot));
        }
    }

    private static HttpResponse<String> get(String path) {
        return HTTP.sendAsync(
                        HttpRequest.newBuilder(
                                        URI.create(
                                                "http://"
                                                        + cluster.httpAddresses().get(outsider)
                                                        + path))
                                .build(),
                        HttpResponse.BodyHandlers.ofString())
                .join();
    }

    private static Optional<String> next(HttpResponse<String> page) {
        return page.headers().firstValue("Link").map(link -> link.substring(1, link.indexOf('>')));
    }

    private static List<String> keys(HttpResponse<String> page, String key) throws IOException {
        assertThat(page.statusCode()).as(page.body()).isEqualTo(200);
        JsonNode body = Json.mapper().readTree(page.body());
        List<String> keys = new ArrayList<>();
        (body.isArray() ? body : body.get("volumes"))
                .forEach(element -> keys.add(element.get(key).asText()));
        return keys;
    }

    private static List<String> followed(MirachClient client) {
        return client.newestImage(MapScope.TOPOLOGY).join().volumes().values().stream()
                .map(Volume::name)
                .toList();
    }

    @Test
    void aClientFollowsWhatItUsesForAsLongAsItDoes() throws Exception {
        create("used");
        create("read", "once");
        MirachClient client = cluster.client("follower");
        assertThat(followed(client)).isEmpty();

        AttachedVolume used = client.attach("used", Attachment.Mode.READ_WRITE).join();
        OpenSnapshot read = client.openSnapshot(new SnapshotName("read", "once")).join();
        assertThat(followed(client)).containsExactly("used", "read");

        cluster.admin().deleteSnapshot(new SnapshotName("read", "once"));
        // Less than a poll waits when nothing wakes it.
        assertThatThrownBy(() -> read.closed().get(15, TimeUnit.SECONDS))
                .hasMessageContaining("was deleted");
        used.detach().join();
        assertThat(followed(client)).isEmpty();
    }

    @Test
    void aNodeOutsideOfTheMetaGroupServesAndNamesVolumesThatItDoesNotFollow() throws Exception {
        cluster.stop(outsider);
        create("served");
        cluster.start(outsider);
        cluster.awaitHealthy();
        AttachedVolume volume =
                cluster.client("writer").attach("served", Attachment.Mode.READ_WRITE).join();

        // It gets its leaderships back within some seconds.
        await().atMost(SOON)
                .pollInterval(Duration.ofMillis(500))
                .until(
                        () -> {
                            cluster.admin()
                                    .createSnapshot(
                                            "served",
                                            new CreateSnapshotRequest("s" + System.nanoTime()));
                            volume.write(0, Unpooled.wrappedBuffer(new byte[4 * EXTENT_BYTES]))
                                    .join();
                            return get("/metrics").body().contains("volume=\"served\"");
                        });
        assertThat(cluster.config(outsider).dataDirs().get(0).resolve("topology.json"))
                .content()
                .contains("\"volumes\":{}");
    }

    @Test
    void aVolumeThatIsNotFollowedIsFoundWithoutAMetaLeader() throws Exception {
        create("idle");
        MirachClient client = cluster.client("asker");
        int leader = cluster.indexOf(cluster.admin().cluster().metaLeader().orElseThrow());
        int[] followers = IntStream.range(0, 4).filter(i -> i != leader && i != outsider).toArray();
        IntStream.of(followers).forEach(cluster::stop);
        try {
            await().atMost(SOON)
                    .until(
                            () ->
                                    cluster.admin(leader)
                                            .cluster()
                                            .metaLeader()
                                            .filter(cluster.name(leader)::equals)
                                            .isEmpty());

            assertThat(client.image().volumeNamed("idle")).isEmpty();
            assertThat(client.lookUp("idle", image -> image.volumeNamed("idle")).join())
                    .isPresent();
            assertThat(client.recentImage(MapScope.ofPage("")).join().volumeNamed("idle"))
                    .isPresent();
        } finally {
            for (int follower : followers) {
                cluster.start(follower);
            }
            cluster.awaitHealthy();
        }
    }

    @Test
    void thePagesOfEachListAreTheWholeList() throws Exception {
        for (String name : List.of("c", "a", "b")) {
            create(name);
            cluster.admin().trashVolume(name, false);
            create(name, "z", "x", "y");
            cluster.admin()
                    .setProject(
                            name,
                            new Project.QuotaChange(
                                    Optional.empty(), Optional.of(1L), Optional.empty()));
            MirachClient client = cluster.client(name);
            client.registerGateway(MetaFixtures.gateway(name + " &:1")).join();
            client.attach("c", Attachment.Mode.READ_ONLY).join();
        }
        Map<String, String> lists =
                Map.of(
                        "volumes",
                        "id",
                        "snapshots",
                        "id",
                        "volumes/a/snapshots",
                        "id",
                        "trash",
                        "id",
                        "attachments",
                        "epoch",
                        "projects",
                        "name",
                        "gateways",
                        "name",
                        "nodes",
                        "name",
                        "pgs",
                        "id",
                        "space",
                        "name");
        for (Map.Entry<String, String> list : lists.entrySet()) {
            List<String> paged = new ArrayList<>();
            for (Optional<String> path = Optional.of("/v1/" + list.getKey() + "?limit=2");
                    path.isPresent(); ) {
                HttpResponse<String> page = get(path.get());
                assertThat(keys(page, list.getValue())).hasSizeBetween(1, 2);
                paged.addAll(keys(page, list.getValue()));
                path = next(page);
            }
            assertThat(paged)
                    .as(list.getKey())
                    .hasSizeGreaterThan(2)
                    .isEqualTo(keys(get("/v1/" + list.getKey()), list.getValue()));
        }

        String afterA = next(get("/v1/volumes?limit=1")).orElseThrow();
        cluster.admin().deleteVolume("a", true);
        assertThat(keys(get(afterA), "name")).containsExactly("b");
        assertThat(keys(get("/v1/volumes?limit=1&after=b"), "name")).containsExactly("c");
        for (String limit : List.of("0", "-1", "10001", "many")) {
            assertThat(get("/v1/volumes?limit=" + limit).statusCode()).isEqualTo(400);
        }
    }
}
