package io.mirach.cli.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.access.AccessView;
import io.mirach.cli.CliOnFakeServer;
import io.mirach.model.trust.Role;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class RekeyCommandTest extends CliOnFakeServer {
    private static AccessView key(
            Role role,
            String name,
            List<String> projects,
            Optional<String> ordersOf,
            boolean backups) {
        return new AccessView(
                "id",
                AccessView.Kind.KEY,
                role,
                name,
                projects,
                0,
                false,
                ordersOf,
                Optional.of(backups));
    }

    @Test
    void eachGatewayIsToldToRejoinWithItsRights() {
        server.on(
                "GET /v1/access",
                List.of(
                        key(Role.NODE, "n1", List.of(), Optional.empty(), false),
                        key(Role.GATEWAY, "hv1", List.of("*"), Optional.empty(), false),
                        key(Role.GATEWAY, "hv2", List.of(), Optional.of("cloud"), false),
                        key(Role.GATEWAY, "backup-n1", List.of(), Optional.empty(), true)));

        assertThat(run("cluster", "rekey", "--gateways").out().lines())
                .containsExactly(
                        "mirach gateway add hv1 --replace --project '*'",
                        "mirach gateway add hv2 --replace --restrict-to-project cloud",
                        "# backup worker backup-n1: repeat 'mirach backup setup' on its host, or restart its pod");
    }
}
