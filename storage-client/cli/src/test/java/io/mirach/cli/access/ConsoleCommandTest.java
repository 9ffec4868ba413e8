package io.mirach.cli.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.access.LoginLinkView;
import io.mirach.admin.access.SessionView;
import io.mirach.cli.CliOnFakeServer;
import io.mirach.cli.CliRun;
import io.mirach.model.trust.Role;
import java.util.List;
import org.junit.jupiter.api.Test;

class ConsoleCommandTest extends CliOnFakeServer {
    private void callAs(Role role) {
        server.on("GET /v1/session", new SessionView(role, "alice", List.of(), List.of(), 0, "a"));
    }

    @Test
    void anOpenClusterHasAPlainLink() {
        callAs(Role.ANYONE);

        assertThat(run("console"))
                .isEqualTo(new CliRun(0, "http://" + server.endpoint() + "/\n", ""));
    }

    @Test
    void aUsersLinkHasItsCodeInTheFragment() {
        callAs(Role.VIEWER);
        server.on("POST /v1/session/links", new LoginLinkView("secret.a", 60_000));

        assertThat(run("console", "--url", "https://proxy/mirach").out())
                .isEqualTo("https://proxy/mirach/#/login?code=secret.a\n");
    }

    @Test
    void aWrongUrlIsRefusedBeforeALinkIsMade() {
        assertThat(run("console", "--url", "proxy/mirach").err())
                .contains("INVALID_ARGUMENT", "not the address");
        assertThat(server.calls()).isEmpty();
    }
}
