package io.mirach.server.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.mirach.client.AttachedVolume;
import io.mirach.client.MirachClient;
import io.mirach.model.Attachment;
import io.mirach.model.Gateway;
import io.mirach.model.VolumeId;
import io.mirach.protocol.cluster.GatewayRun;
import io.mirach.protocol.cluster.MapScope;
import io.mirach.server.InProcessCluster;
import io.mirach.server.admin.http.IdempotencyKey;
import io.mirach.server.admin.http.IfMatch;
import io.mirach.server.metadata.MetaFixtures;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Platforms call the API at once and again, at any node. */
class RepeatedCallsIT {
    private static final Duration SOON = Duration.ofSeconds(60);

    @TempDir static Path folder;
    private static InProcessCluster cluster;

    @BeforeAll
    static void start() throws IOException {
        cluster = new InProcessCluster(folder, 3);
        cluster.startAll();
        cluster.init();
        cluster.awaitHealthy();
    }

    @AfterAll
    static void stop() {
        cluster.close();
        assertThat(cluster.failures).isEmpty();
    }

    private static CompletableFuture<HttpResponse<String>> send(String line, String... headers) {
        return new ApiCalls(cluster).send(line, headers);
    }

    /** Returns the answer's entity tag. */
    private static String call(int status, String line, String... headers) {
        return new ApiCalls(cluster)
                .call(status, line, headers)
                .headers()
                .firstValue("ETag")
                .orElse("");
    }

    private static String create(String volume) {
        return call(200, "POST volumes {'name': '" + volume + "', 'sizeBytes': 1048576}");
    }

    @Test
    void aRepeatedCreationIsTheFirstOneAlsoUnderAnotherLeader() throws IOException {
        List<String> creations =
                List.of(
                        "POST volumes {'name': 'once', 'sizeBytes': 1048576}",
                        "POST volumes/once/snapshots {'name': 'one'}",
                        "POST snapshots {'snapshots': ['once@two']}",
                        "POST volumes/once/clones {'name': 'once-clone'}");
        Map<String, String> tags = new HashMap<>();
        for (String creation : creations) {
            List<CompletableFuture<String>> atOnce =
                    Stream.generate(
                                    () ->
                                            CompletableFuture.supplyAsync(
                                                    () ->
                                                            call(
                                                                    200,
                                                                    creation,
                                                                    IdempotencyKey.HEADER,
                                                                    creation),
                                                    task -> new Thread(task).start()))
                            .limit(6)
                            .toList();
            tags.put(creation, atOnce.get(0).join());
            assertThat(atOnce).map(CompletableFuture::join).containsOnly(tags.get(creation));
        }
        int leader = cluster.indexOf(cluster.admin().status().metaLeader().orElseThrow());
        cluster.stop(leader);
        cluster.start(leader);
        cluster.awaitHealthy();

        for (String creation : creations) {
            assertThat(call(200, creation, IdempotencyKey.HEADER, creation))
                    .isEqualTo(tags.get(creation));
            call(409, creation);
        }
        assertThat(cluster.admin().volume("once").snapshots()).isEqualTo(2);
        call(
                200,
                "POST volumes {'sizeBytes':1048576,'name':'once'}",
                IdempotencyKey.HEADER,
                creations.get(0));
        call(
                409,
                "POST volumes {'name': 'other', 'sizeBytes': 1048576}",
                IdempotencyKey.HEADER,
                creations.get(0));
        call(400, creations.get(0), IdempotencyKey.HEADER, "k".repeat(256));
    }

    @Test
    void noRouteChangesASuccessorOfTheSameName() {
        String first = create("bill");
        String firstSnapshot = call(200, "POST volumes/bill/snapshots {'name': 's'}");
        assertThat(
                        call(
                                200,
                                "POST volumes/bill/rename {'name': 'bill-old'}",
                                IfMatch.HEADER,
                                first))
                .isEqualTo(first);
        assertThat(call(200, "GET volumes/bill-old/snapshots/s")).isEqualTo(firstSnapshot);
        String second = create("bill");
        String secondSnapshot = call(200, "POST volumes/bill/snapshots {'name': 's'}");
        call(409, "POST volumes/bill-old/rename {'name': 'bill'}");

        Stream.of(
                        "GET %s",
                        "DELETE %s",
                        "DELETE %s?deferred=true",
                        "POST %s/rename {'name': 'x'}",
                        "POST %s/size {'sizeBytes': 2097152}",
                        "POST %s/settings {}",
                        "POST %s/schedule {}",
                        "POST %s/flatten",
                        "GET %s/encryption",
                        "POST %s/clones {'name': 'x'}",
                        "POST %s/snapshots {'name': 'x'}",
                        "POST %s/export {}",
                        "DELETE %s/export",
                        "POST %s/hosts {'host': 'nqn.a'}",
                        "DELETE %s/hosts/nqn.a",
                        "POST %s/detach {'force': true}")
                .forEach(line -> call(412, line.formatted("volumes/bill"), IfMatch.HEADER, first));
        Stream.of(
                        "GET %s",
                        "DELETE %s",
                        "GET %s/changes",
                        "POST %s/rollback {}",
                        "POST %s/protection {'on': true}")
                .forEach(
                        line ->
                                call(
                                        412,
                                        line.formatted("volumes/bill/snapshots/s"),
                                        IfMatch.HEADER,
                                        firstSnapshot));
        for (int node = 0; node < 3; node++) {
            // As from a script whose variable is not set.
            call(400, "DELETE volumes/bill?with-snapshots=true", IfMatch.HEADER, "");
        }
        call(400, "DELETE trash", IfMatch.HEADER, first);

        call(204, "DELETE volumes/bill/snapshots/s", IfMatch.HEADER, secondSnapshot);
        call(204, "DELETE volumes/bill", IfMatch.HEADER, first + ", " + second);
        call(412, "DELETE trash/bill", IfMatch.HEADER, first);
    }

    @Test
    void whatACloneRestsOnStaysUntilTheCloneIsFree() throws Exception {
        create("base");
        MirachClient client = cluster.client("deferring");
        AttachedVolume base = client.attach("base", Attachment.Mode.READ_WRITE).join();
        base.write(0, Unpooled.copyLong(42)).join();
        call(409, "POST volumes/base/rename {'name': 'busy'}");
        base.detach().join();
        call(200, "POST volumes/base/snapshots {'name': 'gold'}");
        call(200, "POST volumes/base/clones {'name': 'child', 'snapshot': 'gold'}");
        call(409, "DELETE volumes/base/snapshots/gold");
        call(204, "DELETE volumes/base/snapshots/gold?deferred=true");
        call(404, "GET volumes/base/snapshots/gold");
        call(409, "DELETE volumes/base?now=true");
        VolumeId parent =
                client.newestImage(MapScope.ofName("base"))
                        .join()
                        .volumeNamed("base")
                        .orElseThrow()
                        .id();
        call(204, "DELETE volumes/base?now=true&deferred=true");
        create("base");
        call(204, "DELETE trash");
        call(409, "DELETE trash/base");

        AttachedVolume child = client.attach("child", Attachment.Mode.READ_ONLY).join();
        assertThat(firstLong(child)).isEqualTo(42);
        call(200, "POST volumes/child/flatten");
        await().atMost(SOON)
                .until(
                        () ->
                                !client.newestImage(MapScope.ofIds(Set.of(parent)))
                                        .join()
                                        .volumes()
                                        .containsKey(parent));
        assertThat(firstLong(child)).isEqualTo(42);
    }

    @Test
    void clonesOfTemporarySnapshotsShareALayerOnlyWhileTheContentIsTheSame() throws Exception {
        create("master");
        MirachClient client = cluster.client("importing");
        AttachedVolume master = client.attach("master", Attachment.Mode.READ_WRITE).join();
        master.write(0, Unpooled.copyLong(1)).join();
        long first = cloneOfMaster(client, "first", 1);
        assertThat(cloneOfMaster(client, "same", 1)).isEqualTo(first);
        master.write(0, Unpooled.copyLong(2)).join();
        long written = cloneOfMaster(client, "written", 2);
        assertThat(cloneOfMaster(client, "again", 2)).isEqualTo(written);
        master.discard(0, 1 << 20).join();
        cloneOfMaster(client, "discarded", 0);
    }

    /** Returns the snapshot that the clone rests on. */
    private long cloneOfMaster(MirachClient client, String suffix, long content) throws Exception {
        String name = "master-" + suffix;
        call(200, "POST volumes/master/snapshots {'name': 'tmp'}");
        call(200, "POST volumes/master/clones {'name': '" + name + "', 'snapshot': 'tmp'}");
        call(409, "DELETE volumes/master/snapshots/tmp");
        call(204, "DELETE volumes/master/snapshots/tmp?deferred=true");
        assertThat(firstLong(client.attach(name, Attachment.Mode.READ_ONLY).join()))
                .isEqualTo(content);
        return client.newestImage(MapScope.TOPOLOGY)
                .join()
                .volumeNamed(name)
                .orElseThrow()
                .origin()
                .orElseThrow()
                .snapshot();
    }

    @Test
    void theCloneOfAMappedSnapshotTakesNoWriter() throws Exception {
        create("shown");
        String name = "mapped-1-0123456789abcdef";
        String labels = "{'project': 'default', 'tags': {'mapped-snapshot': 'shown@s'}}";
        call(200, "POST volumes/shown/clones {'name': '" + name + "', 'labels': " + labels + "}");
        MirachClient client = cluster.client("reading");
        client.attach(name, Attachment.Mode.READ_ONLY).join();

        assertThatThrownBy(() -> client.attach(name, Attachment.Mode.SHARED).join())
                .hasMessageContaining("mapped snapshot");
        call(409, "POST volumes/" + name + "/export {'gateway': 'g', 'mode': 'SHARED'}");
        call(
                409,
                "POST volumes/"
                        + name
                        + "/hosts {'host': 'nqn.a', 'gateways': ['g'], 'mode': 'SHARED'}");
    }

    @Test
    void clonesOfOneVolumeGoSideBySideAndShareASnapshotUntilItIsWritten() throws Exception {
        create("image");
        MirachClient client = cluster.client("cloning");
        AttachedVolume image = client.attach("image", Attachment.Mode.READ_WRITE).join();
        IntSupplier layers =
                () ->
                        client.newestImage(MapScope.TOPOLOGY)
                                .join()
                                .volumeNamed("image")
                                .orElseThrow()
                                .snapshots()
                                .size();
        image.write(0, Unpooled.copyLong(1)).join();

        assertThat(
                        IntStream.range(0, 8)
                                .mapToObj(
                                        i ->
                                                send(
                                                        "POST volumes/image/clones {'name': 'image-"
                                                                + i
                                                                + "'}"))
                                .toList())
                .map(answer -> answer.join().statusCode())
                .containsOnly(200);
        int before = layers.getAsInt();
        call(200, "POST volumes/image/clones {'name': 'image-same'}");
        assertThat(layers.getAsInt()).isEqualTo(before);
        image.write(0, Unpooled.copyLong(2)).join();
        call(200, "POST volumes/image/clones {'name': 'image-written'}");
        image.discard(0, 1 << 20).join();
        call(200, "POST volumes/image/clones {'name': 'image-discarded'}");

        assertThat(Stream.of("7", "same", "written", "discarded"))
                .map(
                        clone ->
                                firstLong(
                                        client.attach("image-" + clone, Attachment.Mode.READ_ONLY)
                                                .join()))
                .containsExactly(1L, 1L, 2L, 0L);
        assertThat(cluster.admin().volume("image").snapshots()).isZero();
    }

    @Test
    void theKeyOfADeletedSnapshotGetsAFinalAnswer() {
        create("spent");
        for (String creation :
                List.of(
                        "POST volumes/spent/snapshots {'name': 's'}",
                        "POST snapshots {'snapshots': ['spent@s']}")) {
            call(200, creation, IdempotencyKey.HEADER, creation);
            call(204, "DELETE volumes/spent/snapshots/s");
            call(404, creation, IdempotencyKey.HEADER, creation);
        }
    }

    @Test
    void aRetryIsAnsweredAfterARenameAndLeavesTheSuccessorAlone() {
        create("mate");
        String id = create("moved");
        String set = "POST snapshots {'snapshots': ['moved@set', 'mate@set']}";
        List<String> requests =
                List.of(
                        "POST volumes/moved/snapshots {'name': 's'}",
                        set,
                        "POST volumes/moved/clones {'name': 'moved-clone', 'snapshot': 's'}",
                        "POST volumes/moved/snapshots/s/rollback {}",
                        "DELETE volumes/moved/hosts/nqn.2014-08.org.example:host",
                        "POST volumes/moved/rename {'name': 'moved-away'}");
        Supplier<List<String>> tags =
                () ->
                        requests.stream()
                                .map(
                                        line ->
                                                call(
                                                        line.startsWith("DELETE") ? 204 : 200,
                                                        line,
                                                        IdempotencyKey.HEADER,
                                                        line))
                                .toList();
        List<String> first = tags.get();

        assertThat(tags.get()).isEqualTo(first);
        create("moved");
        assertThat(tags.get()).isEqualTo(first);
        call(200, requests.get(0), IdempotencyKey.HEADER, requests.get(0), IfMatch.HEADER, id);
        assertThat(new ApiCalls(cluster).call(200, set, IdempotencyKey.HEADER, set).body())
                .containsSubsequence("moved-away", "mate");
        assertThat(cluster.admin().volume("moved").snapshots()).isZero();
    }

    private static long firstLong(AttachedVolume volume) {
        ByteBuf read = volume.read(0, Long.BYTES).join();
        try {
            return read.readLong();
        } finally {
            read.release();
        }
    }

    @Test
    void anExportAnswersWhenItsAttachmentIsLiveOrGone() throws Exception {
        create("disk");
        MirachClient gateway = cluster.client("gw1");
        gateway.registerGateway(MetaFixtures.gateway("gw1")).join();
        call(400, "POST volumes/disk/export?wait=soon {}");
        call(400, "POST volumes/disk/export?wait=2h {}");
        call(504, "POST volumes/disk/export?wait=100ms {}");

        CompletableFuture<HttpResponse<String>> live = send("POST volumes/disk/export?wait=60s {}");
        AttachedVolume disk = gateway.attach("disk", Attachment.Mode.READ_WRITE).join();
        assertThat(live.join().statusCode()).isEqualTo(200);
        call(504, "DELETE volumes/disk/export?wait=100ms");
        CompletableFuture<HttpResponse<String>> gone = send("DELETE volumes/disk/export?wait=true");
        disk.detach().join();
        assertThat(gone.join().statusCode()).isEqualTo(204);
    }

    @Test
    void everyNodeJudgesMethodsAndConditionsAlike() {
        String tag = create("judged");
        atEveryNode(200, "HEAD volumes/judged");
        atEveryNode(404, "HEAD volumes/nobody");
        atEveryNode(200, "GET volumes/judged", IfMatch.HEADER, "\"a,b\", " + tag);
        atEveryNode(304, "GET volumes/judged", IfMatch.NONE_HEADER, "*");
        atEveryNode(200, "GET volumes/judged", IfMatch.NONE_HEADER, tag);
        atEveryNode(200, "GET volumes/judged", IfMatch.NONE_HEADER, "\"x\", W/" + tag);
        atEveryNode(200, "GET volumes/judged", IfMatch.NONE_HEADER, "\"x\"");
        atEveryNode(412, "DELETE volumes/judged", IfMatch.HEADER, "W/" + tag);
        atEveryNode(412, "DELETE volumes/judged", IfMatch.NONE_HEADER, "*");
        atEveryNode(412, "POST volumes/judged/settings {}", IfMatch.NONE_HEADER, tag);
        atEveryNode(400, "POST volumes/judged/size?dry=1 {'sizeBytes': 1048576, 'shrink': true}");
        call(200, "POST volumes/judged/snapshots {'name': 's'}", IfMatch.NONE_HEADER, "*");
        call(204, "DELETE volumes/judged?now=True&with-snapshots=1");
        call(404, "DELETE trash/judged");
    }

    private static void atEveryNode(int status, String line, String... headers) {
        cluster.httpAddresses().forEach(next -> call(status, line, headers));
    }

    @Test
    void anOldAttachmentCountsOnceItsGatewayConfirmsAndYieldsToNoOtherModeOrCopy()
            throws Exception {
        create("held");
        String export = "POST volumes/held/export?wait=%s {'gateway': 'gw2'%s}";
        Gateway named = MetaFixtures.gateway("gw2");
        MirachClient gateway = cluster.client("gw2");
        gateway.runsAt("a", List::of);
        gateway.registerGateway(named).join();
        try {
            call(200, export.formatted("false", ""));
            AttachedVolume held = gateway.attach("held", Attachment.Mode.READ_WRITE).join();
            call(409, export.formatted("false", ", 'mode': 'READ_ONLY'"));
            call(204, "DELETE volumes/held/export");

            call(504, export.formatted("100ms", ""));
            CompletableFuture<HttpResponse<String>> served = send(export.formatted("60s", ""));
            gateway.runsAt("a", () -> List.of(new GatewayRun.Served(held.epoch(), Long.MAX_VALUE)));
            gateway.registerGateway(named).join();
            assertThat(served.join().statusCode()).isEqualTo(200);

            MirachClient copy = cluster.client("gw2");
            copy.runsAt("b", List::of);
            Stream.of(gateway, copy, gateway).forEach(each -> each.registerGateway(named).join());
            assertThatThrownBy(() -> copy.attach("held", Attachment.Mode.READ_WRITE).join())
                    .hasMessageContaining("another process");
            assertThat(cluster.admin().status().reasons())
                    .anyMatch(reason -> reason.code().equals("GATEWAY_TWICE"));
            held.write(0, Unpooled.copyLong(1)).join();
            call(200, export.formatted("false", ", 'mode': 'READ_ONLY', 'force': true"));
            held.detach().join();
        } finally {
            call(204, "DELETE gateways/gw2?force=true");
        }
    }
}
