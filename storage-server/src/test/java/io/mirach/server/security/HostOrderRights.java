package io.mirach.server.security;

import static io.mirach.server.security.ClosedCluster.codeOf;
import static io.mirach.server.security.ClosedCluster.done;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.AdminClient;
import io.mirach.admin.CreateVolumeRequest;
import io.mirach.admin.HostClient;
import io.mirach.admin.HostOrderRequest;
import io.mirach.admin.HostOrderView;
import io.mirach.model.Attachment;
import io.mirach.model.Gateway;
import io.mirach.model.Project;
import io.mirach.model.trust.Role;
import io.mirach.protocol.ErrorCode;
import io.mirach.tls.Credentials;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Who may list, give and withdraw host orders. */
record HostOrderRights(ClosedCluster cluster) {
    void check() throws Exception {
        Credentials key = nvmeGateway("green");
        nvmeGateway("grey");
        AdminClient green = cluster.as(cluster.user(Role.PROJECT_USER, "greta", "green"));
        green.createVolume(new CreateVolumeRequest("green-db", 1 << 20, 0));
        HostClient owner = new HostClient(green);
        HostClient other =
                new HostClient(cluster.as(cluster.user(Role.PROJECT_ADMIN, "gus", "grey")));
        HostClient viewer = new HostClient(cluster.as(cluster.user(Role.VIEWER, "vic")));
        HostClient gateway = new HostClient(cluster.as(key));

        assertThat(codeOf(() -> order(owner, "green-host", "grey-host")))
                .isEqualTo(ErrorCode.NO_SUCH_GATEWAY);
        assertThat(codeOf(() -> order(other, "grey-host"))).isEqualTo(ErrorCode.NO_SUCH_VOLUME);
        order(owner, "green-host");
        assertThat(codeOf(() -> other.withdraw("green-db", "nqn.a")))
                .isEqualTo(ErrorCode.NO_SUCH_VOLUME);
        for (HostClient refused : List.of(viewer, gateway)) {
            assertThat(codeOf(() -> order(refused, "green-host"))).isEqualTo(ErrorCode.FORBIDDEN);
            assertThat(codeOf(() -> refused.withdraw("green-db", "nqn.a")))
                    .isEqualTo(ErrorCode.FORBIDDEN);
        }

        assertThat(other.all()).isEmpty();
        assertThat(viewer.all())
                .isEqualTo(owner.all())
                .extracting(HostOrderView::host)
                .containsExactly("nqn.a");
        owner.withdraw("green-db", "nqn.a");
        assertThat(viewer.all()).isEmpty();
        retriesSurviveARenameButNotAMoveToAnotherProject();
    }

    private void retriesSurviveARenameButNotAMoveToAnotherProject() throws Exception {
        Credentials user = cluster.user(Role.PROJECT_USER, "gina", "green");
        Map<String, String> requests =
                Map.of(
                        "volumes/green-db/snapshots",
                        "{'name': 's'}",
                        "snapshots",
                        "{'snapshots': ['green-db@set']}");
        Map<String, String> mapping =
                Map.of("volumes/green-db/hosts", "{'host': 'nqn.a', 'gateways': ['green-host']}");
        post(user, requests, 200);
        post(user, mapping, 200);
        new HostClient(cluster.admin()).withdraw("green-db", "nqn.a");
        post(user, Map.of("volumes/green-db/rename", "{'name': 'green-renamed'}"), 200);
        post(user, requests, 200);
        // The key is found, and its mapping has ended.
        post(user, mapping, 409);
        post(
                cluster.user(Role.OPERATOR, "gwen"),
                Map.of("volumes/green-renamed/settings", "{'labels': {'project': 'grey'}}"),
                200);
        post(user, requests, 404);
        post(user, mapping, 404);
    }

    /** Each path is its request's Idempotency-Key. */
    private void post(Credentials user, Map<String, String> bodies, int status) throws Exception {
        HttpClient http = user.newHttpClient().build();
        for (var each : bodies.entrySet()) {
            HttpRequest request =
                    user.request(cluster.admin().endpoints().get(0), "/v1/" + each.getKey())
                            .header("Idempotency-Key", each.getKey())
                            .POST(
                                    HttpRequest.BodyPublishers.ofString(
                                            each.getValue().replace('\'', '"')))
                            .build();
            var answer = http.send(request, HttpResponse.BodyHandlers.ofString());
            assertThat(answer.statusCode()).as("%s: %s", each, answer.body()).isEqualTo(status);
        }
    }

    /** Makes the project too. */
    private Credentials nvmeGateway(String project) throws Exception {
        cluster.admin()
                .setProject(
                        project,
                        new Project.QuotaChange(
                                Optional.empty(), Optional.empty(), Optional.empty()));
        String name = project + "-host";
        Credentials key = cluster.gateway(name, project);
        done(
                cluster.client(name, key)
                        .registerGateway(
                                new Gateway(
                                        name,
                                        "host",
                                        List.of(),
                                        List.of("nvme://127.0.0.1:4420"))));
        return key;
    }

    private static void order(HostClient client, String... gateways) {
        client.order(
                "green-db",
                new HostOrderRequest(
                        "nqn.a", List.of(gateways), Attachment.Mode.READ_WRITE, List.of(), false),
                Duration.ZERO);
    }
}
