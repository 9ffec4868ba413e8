package io.mirach.server.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.admin.NodeSummary;
import io.mirach.model.trust.Role;
import io.mirach.tls.Credentials;
import io.mirach.tls.Token;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the last node of a cluster with authentication tells each caller. */
class NoQuorumIT {
    @Test
    void viewersLearnWhichNodesAreMissingAndTenantsAndStrangersDoNot(@TempDir Path folder)
            throws Exception {
        try (ClosedCluster cluster = new ClosedCluster(folder, 3, Optional.empty())) {
            Credentials viewer = cluster.user(Role.VIEWER, "vera");
            Credentials tenant = cluster.user(Role.PROJECT_USER, "tom", "default");
            Credentials stranger = cluster.withToken(new Token(1, Token.newSecret()));
            int last = cluster.nodes.indexOf(cluster.admin().status().metaLeader().orElseThrow());
            String missing = cluster.nodes.name((last + 1) % 3);
            cluster.nodes.stop((last + 1) % 3);
            cluster.nodes.stop((last + 2) % 3);
            var view =
                    await().atMost(Duration.ofSeconds(60))
                            .until(
                                    cluster.nodes.admin(last)::cluster,
                                    seen ->
                                            seen.outage()
                                                    .filter(
                                                            outage ->
                                                                    outage.detail()
                                                                            .contains("no quorum"))
                                                    .isPresent());

            assertThat(view.metaLeader()).isEmpty();
            assertThat(view.nodes())
                    .filteredOn(node -> node.state() == NodeSummary.State.UP)
                    .map(NodeSummary::name)
                    .containsExactly(cluster.nodes.name(last));
            var toViewer = volumes(cluster, last, viewer);
            var toTenant = volumes(cluster, last, tenant);
            var toStranger = volumes(cluster, last, stranger);
            assertThat(toViewer.join()).contains("NOT_READY", "no quorum", missing, "bring back");
            assertThat(toTenant.join()).contains("NOT_READY", "operators").doesNotContain(missing);
            assertThat(toStranger.join())
                    .contains("UNAUTHENTICATED")
                    .doesNotContain("leader", missing);
        }
    }

    private static CompletableFuture<String> volumes(
            ClosedCluster cluster, int node, Credentials caller) {
        var request = caller.request(cluster.nodes.admin(node).endpoints().get(0), "/v1/volumes");
        return caller.newHttpClient()
                .build()
                .sendAsync(request.build(), HttpResponse.BodyHandlers.ofString())
                .thenApply(HttpResponse::body);
    }
}
