package io.mirach.server.security;

import static io.mirach.server.TestRecords.labelledVolume;
import static io.mirach.server.security.ClosedCluster.BLOCK;
import static io.mirach.server.security.ClosedCluster.done;
import static io.mirach.server.security.ClosedCluster.write;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.awaitility.Awaitility.await;

import io.mirach.admin.CloneRequest;
import io.mirach.admin.CreateSnapshotRequest;
import io.mirach.admin.RollbackRequest;
import io.mirach.admin.StatusView.Health;
import io.mirach.admin.VolumeSettings;
import io.mirach.admin.watch.FoundRecords;
import io.mirach.admin.watch.FoundVolumes;
import io.mirach.admin.watch.HistoryView;
import io.mirach.admin.watch.LoadView;
import io.mirach.admin.watch.OverviewView;
import io.mirach.admin.watch.TopologyView;
import io.mirach.admin.watch.TreeView;
import io.mirach.admin.watch.VolumeHealthView;
import io.mirach.client.AttachedVolume;
import io.mirach.client.MirachClient;
import io.mirach.load.ExplanationView;
import io.mirach.load.TimeSpent;
import io.mirach.model.Attachment;
import io.mirach.model.Project;
import io.mirach.model.SnapshotName;
import io.mirach.model.VolumeLabels;
import io.mirach.model.VolumeOptions;
import io.mirach.model.trust.Role;
import io.mirach.protocol.Json;
import io.mirach.tls.Credentials;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Collectors;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** What an administrator and a tenant get from the routes that the console polls. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class WatchingIT {
    private ClosedCluster cluster;
    private HttpClient http;
    private Credentials admin;
    private Credentials red;
    private MirachClient client;
    private AttachedVolume busy;
    private int askedNode;

    @BeforeAll
    void start(@TempDir Path folder) throws Exception {
        cluster = new ClosedCluster(folder, 3, Optional.empty());
        for (String project : List.of("red", "blue")) {
            cluster.admin()
                    .setProject(
                            project,
                            new Project.QuotaChange(
                                    Optional.empty(), Optional.empty(), Optional.empty()));
        }
        admin = cluster.admin().credentials();
        red = cluster.user(Role.PROJECT_ADMIN, "rita", "red");
        http = admin.newHttpClient().build();
        client = cluster.client("transfer", admin);
        create("red-db", 2, "red", Map.of("claim", "Orders=1", "tier", "gold"));
        create("blue-db", 1, "blue", Map.of("tier", "gold"));
        create("red-web", 3, "red", Map.of("tier", "tin"));
        branch();
        busy = done(client.attach("blue-db", Attachment.Mode.READ_WRITE));
    }

    private void create(String name, long mib, String project, Map<String, String> tags) {
        cluster.admin()
                .createVolume(labelledVolume(name, mib << 20, new VolumeLabels(project, tags)));
    }

    /** Two snapshots, a rollback to the first, and a clone of it in each project. */
    private void branch() throws Exception {
        fill("red-db", 5);
        cluster.admin().createSnapshot("red-db", new CreateSnapshotRequest("monday"));
        fill("red-db", 3);
        cluster.admin().createSnapshot("red-db", new CreateSnapshotRequest("tuesday"));
        cluster.admin()
                .rollBack(
                        new SnapshotName("red-db", "monday"),
                        new RollbackRequest(Optional.empty()));
        for (String project : List.of("red", "blue")) {
            cluster.admin()
                    .cloneVolume(
                            "red-db",
                            new CloneRequest(
                                    project + "-copy", Optional.of("monday"), Optional.empty()));
            var labels =
                    new VolumeLabels.Change(
                            Optional.of(project), Map.of(), List.of("claim", "tier"));
            cluster.admin()
                    .changeVolume(
                            project + "-copy",
                            new VolumeSettings(
                                    Optional.empty(),
                                    Optional.of(labels),
                                    VolumeOptions.Change.NONE));
        }
        fill("red-copy", 2);
    }

    private void fill(String name, int blocks) throws Exception {
        AttachedVolume volume = done(client.attach(name, Attachment.Mode.READ_WRITE));
        for (int block = 0; block < blocks; block++) {
            write(volume, block, blocks);
        }
        done(volume.detach());
    }

    @AfterAll
    void stop() {
        cluster.close();
    }

    private String body(Credentials caller, String path, int status) throws Exception {
        HttpRequest request =
                caller.request(cluster.admin().endpoints().get(askedNode), "/v1/" + path).build();
        HttpResponse<String> answer = http.send(request, HttpResponse.BodyHandlers.ofString());
        assertThat(answer.statusCode()).as("%s: %s", path, answer.body()).isEqualTo(status);
        return answer.body();
    }

    private <T> T get(Credentials caller, String path, Class<T> type) throws Exception {
        return Json.mapper().readValue(body(caller, path, 200), type);
    }

    private String found(Credentials caller, String query) throws Exception {
        return get(caller, "search/volumes?" + query, FoundVolumes.class).volumes().stream()
                .map(FoundVolumes.Row::name)
                .collect(Collectors.joining(" "));
    }

    private static void soon(ThrowingRunnable assertion) {
        await().atMost(ClosedCluster.SOON)
                .pollInterval(Duration.ofMillis(300))
                .untilAsserted(assertion);
    }

    @Test
    void volumesAreFilteredSortedAndPaged() throws Exception {
        assertThat(found(admin, "q=&tag=&sort=&count="))
                .isEqualTo("blue-copy blue-db red-copy red-db red-web");
        assertThat(found(admin, "skip=1&count=2")).isEqualTo("blue-db red-copy");
        assertThat(get(red, "search/volumes?count=1", FoundVolumes.class))
                .extracting(FoundVolumes::total, FoundVolumes::matching)
                .containsExactly(3, 3);
        assertThat(found(admin, "q=DB+orders")).isEqualTo("red-db");
        assertThat(found(admin, "tag=tier%3Dgold")).isEqualTo("blue-db red-db");
        assertThat(found(admin, "tag=tier&tag=claim%3DOrders%3D1")).isEqualTo("red-db");
        assertThat(found(admin, "project=blue&reverse=true")).isEqualTo("blue-db blue-copy");
        assertThat(found(admin, "tag=tier&sort=size&skip=1&count=1")).isEqualTo("red-db");
        assertThat(found(red, "project=blue")).isEmpty();
        assertThat(get(red, "search/volumes?q=db&skip=9", FoundVolumes.class))
                .isEqualTo(new FoundVolumes(3, 1, OptionalLong.empty(), List.of()));
        soon(() -> assertThat(found(red, "sort=use")).isEqualTo("red-db red-copy red-web"));
        for (String bad :
                List.of("sort=colour", "count=0", "count=1001", "skip=-1", "health=fine")) {
            assertThat(body(admin, "search/volumes?" + bad, 400)).contains("INVALID_ARGUMENT");
        }
    }

    private List<String> tree(Credentials caller, String volume) throws Exception {
        Map<String, String> names = new HashMap<>();
        List<String> lines = new ArrayList<>();
        for (TreeView.Entry entry :
                get(caller, "volumes/" + volume + "/tree", TreeView.class).entries()) {
            names.put(entry.key(), entry.parent().map(names::get).orElse("") + "/" + entry.name());
            lines.add(
                    names.get(entry.key())
                            + " "
                            + entry.bytes().map(bytes -> bytes / BLOCK).orElse(-1L));
        }
        return lines;
    }

    @Test
    void theTreeHasBranchesAndClonesWithTheirBlocks() {
        soon(
                () ->
                        assertThat(tree(red, "red-db"))
                                .containsExactly(
                                        "/monday 0",
                                        "/monday/tuesday 3",
                                        "/monday/red-db 0",
                                        "/monday/red-copy 2"));
        soon(() -> assertThat(tree(admin, "red-db")).contains("/monday/blue-copy 0"));
        soon(() -> assertThat(tree(red, "red-copy")).containsExactly("/red-copy 2"));
    }

    @Test
    void theAuditLogIsSearchedNewestFirst() throws Exception {
        Credentials auditor = cluster.user(Role.AUDITOR, "ada");
        String snapshots = "search/audit?actor=alice&q=red-db/SNAPSHOTS&count=2";

        FoundRecords first = get(auditor, snapshots, FoundRecords.class);
        FoundRecords rest =
                get(
                        auditor,
                        snapshots + "&before=" + first.next().orElseThrow(),
                        FoundRecords.class);

        assertThat(first.records().get(0).event().action()).endsWith("/rollback");
        assertThat(first.records().get(1).event().detail()).contains("tuesday");
        assertThat(rest.records()).singleElement().asString().contains("monday");
        assertThat(rest.next()).isEmpty();
        for (String none : List.of("&refused=true", "&project=blue", "&since=9999999999999")) {
            assertThat(get(auditor, snapshots + none, FoundRecords.class).records()).isEmpty();
        }
        assertThat(get(auditor, "search/audit?q=blue-db", FoundRecords.class).records())
                .isNotEmpty();
        assertThat(get(red, "search/audit?q=blue-db", FoundRecords.class).records()).isEmpty();
    }

    @Test
    @Order(Integer.MAX_VALUE)
    void loadIsShownToWhomItConcernsAndOutlivesTheMetaLeader() throws Exception {
        Credentials blue = cluster.user(Role.PROJECT_USER, "ben", "blue");
        soon(
                () -> {
                    write(busy, 0, 1);
                    onlyBlueIsBusy(blue);
                });
        for (String part : List.of("history", "health", "tree", "explain")) {
            body(red, "volumes/blue-db/" + part, 404);
        }
        HistoryView before = get(admin, "history", HistoryView.class);
        String leader = cluster.admin().status().metaLeader().orElseThrow();
        askedNode = (cluster.nodes.indexOf(leader) + 1) % 3;
        // By the next sample, the other members have fetched the ones before it.
        soon(
                () ->
                        assertThat(get(admin, "history", HistoryView.class).writeIops())
                                .hasSizeGreaterThan(before.writeIops().size()));

        cluster.nodes.stop(cluster.nodes.indexOf(leader));

        soon(() -> isShownAsDown(leader));
        assertThat(get(blue, "volumes/blue-db/history", HistoryView.class).firstMs())
                .isEqualTo(before.firstMs());
    }

    private void onlyBlueIsBusy(Credentials blue) throws Exception {
        assertThat(get(red, "overview", OverviewView.class).load()).contains(LoadView.IDLE);
        assertThat(found(admin, "sort=load&count=1")).isEqualTo("blue-db");
        assertThat(get(red, "history", HistoryView.class).writeIops())
                .last()
                .isEqualTo(Optional.of(0.0));
        assertThat(get(blue, "volumes/blue-db/history", HistoryView.class).writeIops())
                .anyMatch(point -> point.orElse(0.0) > 0);
        TimeSpent writes = get(admin, "volumes/blue-db/explain", ExplanationView.class).writes();
        assertThat(writes.places()).anyMatch(place -> place.words().startsWith("apply on node-"));
        assertThat(writes.places().stream().mapToDouble(TimeSpent.Place::share).sum())
                .isCloseTo(1, within(0.001));
        assertThat(body(blue, "volumes/blue-db/explain", 200))
                .contains("apply", "\"shared\":true")
                .doesNotContain("node-");
        assertThat(get(admin, "overview", OverviewView.class).cluster().orElseThrow().mayFail())
                .isEqualTo(
                        new OverviewView.MayFail(
                                List.of("node-1", "node-2", "node-3"),
                                List.of(),
                                List.of(),
                                List.of("zone-1")));
    }

    private void isShownAsDown(String node) throws Exception {
        OverviewView overview = get(admin, "overview", OverviewView.class);
        assertThat(overview.problems())
                .anyMatch(
                        problem ->
                                problem.code().equals("NODE_DOWN")
                                        && problem.remedy().contains("node start"));
        assertThat(overview.cluster().orElseThrow().mayFail().nodes()).isEmpty();
        List<TopologyView.Node> nodes = get(admin, "topology", TopologyView.class).nodes();
        assertThat(nodes)
                .filteredOn(each -> !each.remedy().isEmpty())
                .extracting(each -> each.node().name())
                .containsExactly(node);
        assertThat(nodes.stream().mapToInt(TopologyView.Node::leaders).sum())
                .isEqualTo(overview.cluster().orElseThrow().pgs().total() + 1);
        assertThat(body(red, "overview", 200))
                .contains("VOLUME_DEGRADED", "red-web")
                .doesNotContain("blue", "node-");
        assertThat(get(red, "volumes/red-db/health", VolumeHealthView.class).health())
                .isEqualTo(Health.WARN);
        assertThat(found(red, "health=OK")).isEmpty();
        await().atMost(Duration.ofMinutes(1))
                .untilAsserted(
                        () ->
                                assertThat(body(admin, "events?kind=node&severity=warn", 200))
                                        .contains("node " + node + " is down"));
        assertThat(body(admin, "events?kind=volume", 400)).contains("health, node, disk, repair");
        assertThat(body(red, "events", 403)).doesNotContain("node-");
    }
}
