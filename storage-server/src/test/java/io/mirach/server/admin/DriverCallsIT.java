package io.mirach.server.admin;

import static io.mirach.server.TestRecords.nbdGateway;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.mirach.client.AttachedVolume;
import io.mirach.client.MirachClient;
import io.mirach.model.Attachment;
import io.mirach.protocol.Json;
import io.mirach.server.InProcessCluster;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the API has for the drivers of platforms. */
class DriverCallsIT {
    private static final Duration SOON = Duration.ofSeconds(60);

    @TempDir static Path folder;
    private static InProcessCluster cluster;
    private static MirachClient client;

    @BeforeAll
    static void start() throws Exception {
        cluster = new InProcessCluster(folder, 3);
        cluster.startAll();
        cluster.init();
        cluster.awaitHealthy();
        client = cluster.client("gw");
    }

    @AfterAll
    static void stop() {
        client.close();
        cluster.close();
        assertThat(cluster.failures).isEmpty();
    }

    private static JsonNode call(int status, String line, String... headers) {
        try {
            return Json.mapper().readTree(new ApiCalls(cluster).call(status, line, headers).body());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static JsonNode create(String volume) {
        return call(200, "POST volumes {'name': '" + volume + "', 'sizeBytes': 1048576}");
    }

    private static void write(String name, long value) {
        AttachedVolume volume = client.attach(name, Attachment.Mode.READ_WRITE).join();
        volume.write(0, Unpooled.copyLong(value)).join();
        volume.detach().join();
    }

    private static long read(String name) {
        AttachedVolume volume = client.attach(name, Attachment.Mode.READ_ONLY).join();
        ByteBuf bytes = volume.read(0, Long.BYTES).join();
        long value = bytes.readLong();
        bytes.release();
        volume.detach().join();
        return value;
    }

    private static List<String> trash() {
        return call(200, "GET trash").findValuesAsText("name");
    }

    @Test
    void snapshotsOutliveTheirVolumeWhichGoesWithTheLastOfThemAndTheirClones() {
        create("short");
        write("short", 1);
        call(200, "POST volumes/short/snapshots {'name': 'long'}");
        call(200, "POST volumes/short/snapshots/long/protection {'on': true}");
        write("short", 2);

        call(400, "DELETE volumes/short?keep-snapshots=true&with-snapshots=true");
        call(204, "DELETE volumes/short?keep-snapshots=true&now=true");

        call(404, "GET volumes/short");
        call(404, "POST volumes/short/clones {'name': 'of-head'}");
        call(404, "POST volumes/short/snapshots/long/rollback {}");
        call(409, "POST trash/short/restore {}");
        call(409, "DELETE trash/short");
        call(204, "DELETE trash");
        assertThat(call(200, "GET snapshots?name=long").findValuesAsText("volumeDeleted"))
                .containsExactly("true");
        call(200, "POST volumes/short/clones {'name': 'heir', 'snapshot': 'long'}");
        call(409, "DELETE volumes/short/snapshots/long?deferred=true");
        call(200, "POST volumes/short/snapshots/long/protection {'on': false}");
        call(204, "DELETE volumes/short/snapshots/long?deferred=true");
        assertThat(read("heir")).isEqualTo(1);
        assertThat(trash()).contains("short");

        call(204, "DELETE volumes/heir?keep-snapshots=true&now=true");
        await().atMost(SOON)
                .untilAsserted(() -> assertThat(trash()).doesNotContain("short", "heir"));
    }

    @Test
    void keptSnapshotsKeepTheirVolumesName() {
        create("again");
        create("other");
        String kept =
                call(200, "POST volumes/again/snapshots {'name': 'daily'}").get("id").asText();
        call(204, "DELETE volumes/again?keep-snapshots=true");

        call(409, "POST volumes {'name': 'again', 'sizeBytes': 1048576}");
        call(409, "POST volumes/other/rename {'name': 'again'}");
        call(409, "POST volumes/other/clones {'name': 'again'}");
        assertThat(call(200, "GET snapshots?id=" + kept)).hasSize(1);
        call(200, "POST trash/again/restore {}");

        call(204, "DELETE volumes/again?keep-snapshots=true");
        call(204, "DELETE volumes/again/snapshots/daily");
        create("again");
    }

    @Test
    void labelsAndLimitsAreThereFromTheStartAndVolumesAreFoundByThem() {
        call(200, "POST projects/other {}");
        call(
                200,
                "POST volumes {'name': 'image', 'sizeBytes': 1048576, 'limits': {'readIops': 500}, 'labels': {'tags': {'kind': 'image'}}}");
        JsonNode first =
                call(
                        200,
                        "POST volumes/image/clones {'name': 'vm1', 'limits': {'writeIops': 100}, 'labels': {'project': 'other', 'tags': {'of': 'a b'}}}");
        call(200, "POST volumes/image/clones {'name': 'vm2', 'labels': {'tags': {'of': 'a b'}}}");
        call(404, "POST volumes/image/clones {'name': 'vm3', 'labels': {'project': 'none'}}");
        create("vm4");

        assertThat(first.get("labels").toString())
                .isEqualTo("{\"project\":\"other\",\"tags\":{\"of\":\"a b\"}}");
        assertThat(first.get("limits").toString())
                .contains("\"readIops\":500", "\"writeIops\":100");
        assertThat(call(200, "GET volumes?id=" + first.get("id")).findValuesAsText("id"))
                .hasSize(1);
        String next =
                new ApiCalls(cluster)
                        .call(200, "GET volumes?tag=of%3Da+b&limit=1")
                        .headers()
                        .firstValue("Link")
                        .orElseThrow()
                        .replaceAll("</v1/(.*)>.*", "$1");
        assertThat(call(200, "GET " + next.replace("limit=1", "limit=9")))
                .singleElement()
                .extracting(volume -> volume.get("name").asText())
                .isEqualTo("vm2");
    }

    @Test
    void underAKeyARepeatedChangeGetsTheFirstAnswerAndTouchesNoSuccessor() {
        String id = create("before").get("id").asText();
        call(200, "POST volumes/before/snapshots {'name': 'one'}");
        String rollback = "POST volumes/before/snapshots/one/rollback {'keepAs': 'undone'}";
        List<String> changes =
                List.of(
                        rollback,
                        "DELETE volumes/before/snapshots/undone",
                        "POST volumes/before/rename {'name': 'after'}",
                        "DELETE volumes/after?with-snapshots=true&now=true");
        for (String change : changes) {
            int status = change.startsWith("POST") ? 200 : 204;
            call(status, change, "Idempotency-Key", change);
            assertThat(call(status, change, "Idempotency-Key", change).path("id").asText(id))
                    .isEqualTo(id);
        }
        call(404, changes.get(3));

        create("after");
        call(204, changes.get(3), "Idempotency-Key", changes.get(3));
        call(200, "GET volumes/after");
    }

    @Test
    void aChainOfClonesIsFlattenedOnlyIfItsCreatorAsks() {
        create("g0");
        write("g0", 7);
        for (int generation = 1; generation <= 8; generation++) {
            JsonNode clone =
                    call(
                            200,
                            "POST volumes/g%d/clones {'name': 'g%d', 'flattenDeep': true}"
                                    .formatted(generation - 1, generation));
            assertThat(clone.get("parent").toString()).doesNotContain("true");
        }

        call(200, "POST volumes/g8/clones {'name': 'deep'}");
        call(200, "POST volumes/g8/clones {'name': 'flat', 'flattenDeep': true}");

        await().atMost(SOON).until(() -> call(200, "GET volumes/flat").get("parent").isNull());
        assertThat(read("flat")).isEqualTo(7);
        assertThat(call(200, "GET volumes/deep").get("parent").toString())
                .contains("g8")
                .doesNotContain("true");
    }

    @Test
    void oneRequestFreesAVolumeFromADeadGatewayAndRefusesAWrongName() throws Exception {
        create("held");
        try (MirachClient dying = cluster.client("dead")) {
            dying.registerGateway(nbdGateway("dead", "host", List.of())).join();
            assertThat(new ApiCalls(cluster).call(200, "POST volumes/held/export").body())
                    .contains("dead");
            dying.attach("held", Attachment.Mode.READ_WRITE).join();
        }

        call(404, "DELETE volumes/held/export?gateway=daed&force=true");
        call(204, "DELETE volumes/held/export?gateway=dead&force=true");
        call(204, "DELETE volumes/held/export?gateway=dead&force=true");

        call(204, "DELETE volumes/held?now=true");
    }
}
