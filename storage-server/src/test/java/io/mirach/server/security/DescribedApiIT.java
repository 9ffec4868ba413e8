package io.mirach.server.security;

import static io.mirach.server.security.ClosedCluster.done;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.mirach.admin.CloneRequest;
import io.mirach.admin.CreateVolumeRequest;
import io.mirach.admin.Routes;
import io.mirach.admin.access.GrantRequest;
import io.mirach.client.MirachClient;
import io.mirach.model.Attachment;
import io.mirach.model.Gateway;
import io.mirach.model.trust.Permission;
import io.mirach.model.trust.Role;
import io.mirach.server.admin.ApiDescription;
import io.mirach.server.admin.http.Route;
import io.mirach.server.admin.openapi.DescribedApi;
import io.mirach.server.admin.openapi.GeneratedClient;
import io.mirach.tls.Credentials;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** A closed cluster, for somebody who has only its {@code /v1/openapi.json}. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class DescribedApiIT {
    private ClosedCluster cluster;
    private Credentials admin;
    private HttpClient http;
    private MirachClient gateway;
    private String description;
    private DescribedApi described;

    @BeforeAll
    void start(@TempDir Path folder) throws Exception {
        cluster = new ClosedCluster(folder, 3, Optional.empty());
        admin = cluster.admin().credentials();
        http = admin.newHttpClient().build();
        gateway = cluster.client("host", cluster.gateway("host", "default"));
        done(
                gateway.registerGateway(
                        new Gateway(
                                "host",
                                "host",
                                List.of(),
                                List.of("nvme+plain://192.0.2.1:4420"))));
        description = send(admin, Routes.OPENAPI, "").body();
        described = new DescribedApi(description);
    }

    @AfterAll
    void stop() {
        cluster.close();
    }

    @Test
    void thePackagesGetWhatANodeServes(@TempDir Path folder) throws IOException {
        Path file = folder.resolve("openapi.json");
        ApiDescription.main(new String[] {file.toString()});
        assertThat(Files.readString(file)).isEqualTo(description);
    }

    /** What the manual's examples cannot show, having neither a gateway nor a trust. */
    @Test
    void answersAboutAccessAndAttachmentsAreAsDescribed() throws Exception {
        cluster.admin().createVolume(new CreateVolumeRequest("held", 1 << 20, 0));
        expect(200, admin, "/v1/volumes/held/export", "{\"gateway\": \"host\"}");
        ClosedCluster.write(done(gateway.attach("held", Attachment.Mode.READ_WRITE)), 0, 1);
        expect(200, admin, Routes.TOKENS, "{\"role\": \"viewer\", \"name\": \"vera\"}");
        expect(200, admin, Routes.CODES, "{\"role\": \"gateway\", \"name\": \"next\"}");
        cluster.admin().createVolume(new CreateVolumeRequest("mapped", 1 << 20, 0));
        expect(
                200,
                admin,
                "/v1/volumes/mapped/hosts",
                "{\"host\": \"nqn.a\", \"addresses\": [\"192.0.2.2\"]}");
        assertThat(cluster.admin().status().security().orElseThrow().warnings())
                .anyMatch(warning -> warning.contains("plain text at nvme+plain://192.0.2.1:4420"));
        for (String path :
                List.of(
                        Routes.HOSTS,
                        Routes.VOLUMES,
                        Routes.ATTACHMENTS,
                        Routes.GATEWAYS,
                        Routes.STATUS,
                        Routes.ACCESS,
                        Routes.CA)) {
            expect(200, admin, path, "");
        }
        Credentials auditor = cluster.user(Role.AUDITOR, "audrey");
        expect(200, auditor, Routes.AUDIT + "?limit=5", "");
        expect(200, auditor, Routes.AUDIT_HEADS, "");
        expect(200, auditor, Routes.SEARCH_AUDIT, "");
        expect(403, auditor, Routes.VOLUMES, "");
    }

    @Test
    void noReadShowsATenantAVolumeThatHasLeftItsProject() throws IOException {
        expect(200, admin, "/v1/projects/red", "{}");
        Credentials rita = cluster.user(Role.PROJECT_USER, "rita", "red");
        cluster.as(rita).createVolume(new CreateVolumeRequest("base", 1 << 20, 0));
        cluster.as(rita)
                .cloneVolume(
                        "base", new CloneRequest("leaver", Optional.empty(), Optional.empty()));
        assertThat(readAll(rita, "base")).contains("leaver");

        expect(
                200,
                admin,
                "/v1/volumes/leaver/settings",
                "{\"labels\": {\"project\": \"default\"}}");

        assertThat(readAll(rita, "base")).contains("base").doesNotContain("leaver");
        assertThat(readAll(rita, "leaver")).doesNotContain("leaver");
    }

    /**
     * The successful answers of all routes that show volumes. Refusals must be as described, too.
     */
    private String readAll(Credentials caller, String volume) throws IOException {
        StringBuilder all = new StringBuilder();
        for (Route route : ApiDescription.routes()) {
            if (route.permission() == Permission.SEE_VOLUMES) {
                String path = route.path().replaceAll("\\{\\w+}", volume);
                HttpResponse<String> answer = send(caller, path, "");
                assertThat(described.faultsOf("", answer)).isEmpty();
                all.append(answer.statusCode() == 200 ? path + answer.body() : "");
            }
        }
        return all.toString();
    }

    @Test
    void aDescriptionThatHasDriftedIsNoticed() throws IOException {
        var drifted = new DescribedApi(description.replace("\"mapVersion\"", "\"mapNumber\""));
        assertThat(drifted.faultsOf("", send(admin, Routes.STATUS, "")))
                .anyMatch(fault -> fault.contains("mapVersion"))
                .anyMatch(fault -> fault.contains("mapNumber"));
    }

    @Test
    void aGeneratedClientTakesAVolumeThroughItsLife(@TempDir Path folder) throws Exception {
        String token = cluster.access().createToken(GrantRequest.of(Role.ADMIN, "robot")).token();
        String node = "http://" + cluster.nodes.httpAddresses().get(0);
        try (var client = new GeneratedClient(folder, description, node, token)) {
            create(client);
            use(client);
            delete(client);
            assertThat(client.call("Cluster.getStatus").get("nodes")).hasSize(3);
        }
    }

    private void create(GeneratedClient client) throws Exception {
        var labels = Map.of("tags", Map.of("tier", "gold"));
        var wanted = Map.of("name", "db", "sizeBytes", 8L << 30, "labels", labels);
        JsonNode db = client.call("Volumes.createVolume", wanted, "once");
        assertThat(db.at("/labels/tags/tier").asText()).isEqualTo("gold");
        assertThat(client.call("Volumes.createVolume", wanted, "once").get("id"))
                .isEqualTo(db.get("id"));
        assertThatThrownBy(() -> client.call("Volumes.createVolume", wanted))
                .hasMessageContaining("VOLUME_EXISTS");

        var larger = Map.of("sizeBytes", 16L << 30);
        assertThatThrownBy(() -> client.call("Volumes.resizeVolume", "db", larger, null, "999999"))
                .hasMessageContaining("PRECONDITION_FAILED");
        client.call("Volumes.resizeVolume", "db", larger, null, db.get("id").asText());
        await().atMost(ClosedCluster.SOON)
                .until(() -> cluster.admin().volume("db").sizeBytes() == 16L << 30);
    }

    private static void use(GeneratedClient client) throws Exception {
        client.call(
                "Volumes.changeVolumeSettings", "db", Map.of("limits", Map.of("writeIops", 500)));
        client.call(
                "Attachments.exportVolume", "db", Map.of("gateway", "host", "mode", "READ_ONLY"));
        JsonNode db = client.call("Volumes.getVolume", "db");
        assertThat(db.at("/limits/writeIops").asLong()).isEqualTo(500);
        assertThat(db.at("/exports/0/mode").asText()).isEqualTo("READ_ONLY");
        client.call("Attachments.unexportVolume", "db", "host");

        for (String other : List.of("tier", "zone")) {
            JsonNode found =
                    client.call("Watching.searchVolumes", "db", null, List.of("tier=gold", other));
            assertThat(found.get("volumes")).hasSize(other.equals("tier") ? 1 : 0);
        }

        client.call("Snapshots.createSnapshot", "db", Map.of("name", "monday"), "snapshot");
        client.call("Snapshots.rollBackVolume", "db", "monday", Map.of("keepAs", "undone"));
        assertThat(client.call("Snapshots.listVolumeSnapshots", "db").findValuesAsText("name"))
                .containsExactly("monday", "undone");
        var copy = Map.of("name", "copy", "snapshot", "monday");
        assertThat(
                        client.call("Snapshots.cloneVolume", "db", copy, "clone")
                                .at("/parent/volume")
                                .asText())
                .isEqualTo("db");
    }

    private static void delete(GeneratedClient client) throws Exception {
        client.call("Volumes.deleteVolume", "copy", true);
        assertThatThrownBy(() -> client.call("Volumes.deleteVolume", "db"))
                .hasMessageContaining("HAS_SNAPSHOTS");
        client.call("Volumes.deleteVolume", "db", false, true);
        assertThat(client.call("Trash.listTrash").at("/0/name").asText()).isEqualTo("db");
        client.call("Trash.restoreVolume", "db", Map.of("as", "back"));
        client.call("Volumes.deleteVolume", "back", true, true);
        assertThat(client.call("Trash.listTrash")).isEmpty();
    }

    private void expect(int status, Credentials caller, String path, String body)
            throws IOException {
        HttpResponse<String> answer = send(caller, path, body);
        assertThat(answer.statusCode()).as("%s: %s", path, answer.body()).isEqualTo(status);
        assertThat(described.faultsOf(body, answer)).isEmpty();
    }

    /** Again after 503, as the description advises. */
    private HttpResponse<String> send(Credentials caller, String path, String body) {
        HttpRequest request =
                caller.request(cluster.admin().endpoints().get(0), path)
                        .method(
                                body.isEmpty() ? "GET" : "POST",
                                HttpRequest.BodyPublishers.ofString(body))
                        .build();
        return await().atMost(ClosedCluster.SOON)
                .until(
                        () -> http.send(request, HttpResponse.BodyHandlers.ofString()),
                        answer -> answer.statusCode() != 503);
    }
}
