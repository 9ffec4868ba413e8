package io.mirach.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.model.Attachment;
import io.mirach.model.ClusterLevel;
import io.mirach.model.Gateway;
import io.mirach.model.Printable;
import io.mirach.protocol.Json;
import io.mirach.protocol.cluster.AttachRequest;
import io.mirach.protocol.cluster.RegisterGateway;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import org.junit.jupiter.api.Test;

/** Text that others have chosen. */
class ForeignTextTest extends CliOnFakeServer {
    private static final String FORGING = "größe\033[2K\nforged\r" + (char) 0x9b + (char) 0x202e;
    private static final String SHOWN = "größe\\u001b[2K\\nforged\\u000d\\u009b\\u202e";

    @Test
    void anErrorAndItsRemedyStayOneLineEach() {
        server.refuse("GET /v1/volumes", "CONFLICT", FORGING, FORGING);

        assertThat(run("volume", "ls").err().lines())
                .containsExactly("error: CONFLICT: " + SHOWN, "remedy: " + SHOWN);
    }

    @Test
    void columnsLineUpAsTheyAreShown() {
        StringWriter shown = new StringWriter();
        new Table("A", "B").row(FORGING, "x").print(new LineWriter(new PrintWriter(shown)), "");

        assertThat(shown.toString().lines())
                .containsExactly("A" + " ".repeat(SHOWN.length() + 1) + "B", SHOWN + "  x");
    }

    @Test
    void jsonKeepsItsMeaning() throws IOException {
        String shown = Printable.lines(ReadCommand.json(Map.of("host", FORGING)));

        assertThat(shown).contains("\\u009b");
        assertThat(Json.mapper().readTree(shown).get("host").asText()).isEqualTo(FORGING);
    }

    @Test
    void theClusterMapTakesOnlyShortAndPlainHosts() {
        for (String bad : List.of(FORGING, "h".repeat(5000))) {
            for (Gateway gateway :
                    List.of(
                            new Gateway("g", bad, List.of(), List.of()),
                            new Gateway("g", "h", List.of(bad), List.of()))) {
                assertThatThrownBy(
                                () ->
                                        new RegisterGateway(
                                                gateway,
                                                List.of(),
                                                Optional.empty(),
                                                ClusterLevel.TOLD,
                                                OptionalInt.empty(),
                                                Optional.empty(),
                                                Optional.empty()))
                        .hasMessageContaining("at most");
            }
            assertThatThrownBy(
                            () ->
                                    new AttachRequest(
                                            "v",
                                            Attachment.Mode.READ_ONLY,
                                            "g",
                                            bad,
                                            "s",
                                            false,
                                            0,
                                            ClusterLevel.TOLD,
                                            Optional.empty(),
                                            Optional.empty()))
                    .hasMessageContaining("at most");
        }
    }
}
