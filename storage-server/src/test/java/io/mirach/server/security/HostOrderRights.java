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
import java.time.Duration;
import java.util.List;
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
