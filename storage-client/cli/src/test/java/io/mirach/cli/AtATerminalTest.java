package io.mirach.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.access.CodeView;
import io.mirach.tls.JoinCode;
import java.io.ByteArrayInputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a person is asked and shown, and a script is not. */
@Tag("slow")
class AtATerminalTest extends CliOnFakeServer {
    private static final String TOKEN =
            new JoinCode("node", "ab".repeat(32), Map.of("127.0.0.1:1", "cd".repeat(32))).text();

    private CliRun run(boolean terminal, String input, String line) {
        var context =
                new CliContext(
                        Map.of("MIRACH_ENDPOINT", server.endpoint().toString()),
                        Path.of("/nonexistent"),
                        terminal,
                        clock,
                        new ByteArrayInputStream(input.getBytes(StandardCharsets.UTF_8)));
        return CliRun.of(context, commands(), line.split(" "));
    }

    @ParameterizedTest
    @CsvSource({
        "volume rm db --permanent, DELETE /v1/volumes/db?now=true",
        "trash purge --all,   DELETE /v1/trash",
        "snapshot rm db@one,  DELETE /v1/volumes/db/snapshots/one"
    })
    void onlyAPersonIsAskedBeforeDataIsLost(String line, String call) {
        server.on("GET /v1/trash", List.of()).on(call, "");

        assertThat(run(true, "no\n", line).err()).contains("cannot be undone", "not confirmed");
        assertThat(server.calls()).doesNotContain(call);

        assertThat(run(true, "yes\n", line).exitCode()).isZero();
        assertThat(run(true, "", line + " --yes").exitCode()).isZero();
        assertThat(run(false, "", line).exitCode()).isZero();
        assertThat(server.calls()).filteredOn(call::equals).hasSize(3);
    }

    @Test
    void aPersonGetsTheTokenApartFromItsCommand() {
        server.on("POST /v1/codes", new CodeView(TOKEN, 1));

        assertThat(run(true, "", "node invite n4").out().lines())
                .startsWith("mirach join")
                .endsWith(TOKEN);
        assertThat(run(false, "", "node invite n4").out()).isEqualTo("mirach join " + TOKEN + "\n");
    }

    @Test
    void aMissingTokenComesFromStandardInput() {
        String join = "node join --curl --endpoint unix:/nonexistent/admin.sock";
        assertThat(run(false, TOKEN + "\nformat\n", join).out()).contains(TOKEN);
        assertThat(run(false, "", join).err()).contains("the join token is empty");
        assertThat(run(false, TOKEN, "login").err()).contains("this code is for a node");
    }
}
