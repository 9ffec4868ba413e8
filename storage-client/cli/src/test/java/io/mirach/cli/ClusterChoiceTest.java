package io.mirach.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.model.trust.Sha256;
import io.mirach.model.trust.Trust;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.HttpEndpoint;
import io.mirach.protocol.MirachException;
import io.mirach.tls.Credentials;
import io.mirach.tls.Token;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClusterChoiceTest {
    private static final Token TOKEN = new Token(3, Sha256.ofText("secret"));

    @TempDir Path home;

    private ClusterChoice choice(Map<String, String> environment, String... endpoint) {
        return new ClusterChoice(
                new CliContext(
                        environment, home, false, CliClock.system(), InputStream.nullInputStream()),
                Stream.of(endpoint).findFirst());
    }

    private void logIn() {
        choice(Map.of())
                .login()
                .keep(
                        List.of("10.0.0.1:7480", "10.0.0.2:7480"),
                        new Trust(3, new UUID(1, 2), true, "no certificate", Map.of()),
                        TOKEN);
    }

    @Test
    void aLoginNamesItsClusterAndIsShownToNoOther() {
        logIn();

        assertThat(choice(Map.of()).endpoints())
                .isEqualTo(HttpEndpoint.parseList("10.0.0.1:7480,10.0.0.2:7480"));
        assertThat(choice(Map.of(), "10.0.0.2:7480").usesLogin()).isTrue();
        assertThat(choice(Map.of(), "127.0.0.1:10811").client().credentials())
                .isSameAs(Credentials.NONE);
    }

    @Test
    void curlIsGivenFilesAndNoSecret() {
        logIn();

        assertThat(choice(Map.of()).curl())
                .contains("--cacert", "/authorization'")
                .doesNotContain(TOKEN.secret());
        assertThat(choice(Map.of("MIRACH_TOKEN", TOKEN.text()), "node:1").curl())
                .contains("-H @-")
                .doesNotContain(TOKEN.secret());
    }

    @Test
    void whatIsForThisNodeGoesToItsSocketWhateverElseIsKnown() {
        logIn();

        assertThat(choice(Map.of("MIRACH_ENDPOINT", "node:1")).ofThisNode().curl())
                .endsWith("'/var/lib/mirach/node/admin.sock'");
        assertThat(choice(Map.of(), "unix:/srv/admin.sock").ofThisNode().curl())
                .endsWith("'/srv/admin.sock'");
        assertThat(choice(Map.of(), "unix:7480").endpoints())
                .containsExactly(new HttpEndpoint("unix", 7480));
    }

    @Test
    void aTokenIsNeverSentWithoutAWayToRecogniseTheNode() {
        assertThatThrownBy(() -> choice(Map.of("MIRACH_TOKEN", TOKEN.text()), "node:1").client())
                .hasMessageContaining("MIRACH_CA is not");
        logIn();
        assertThatThrownBy(() -> choice(Map.of()).client())
                .hasMessageContaining("there is no certificate");
    }

    @Test
    void theVariableHomeGoesBeforeTheAccount() {
        assertThat(CliContext.homeOf(Map.of("HOME", "/job"), "/nonexistent")).hasToString("/job");
        assertThat(CliContext.homeOf(Map.of("HOME", ""), "/home/a")).hasToString("/home/a");
        assertThat(CliContext.homeOf(Map.of(), "?")).hasToString("/");
    }

    @Test
    void rootOnANodeLearnsHowToGetPastALoginThatHasEnded() throws IOException {
        Path socket = Files.createFile(home.resolve("admin.sock"));
        MirachException refusal = new MirachException(ErrorCode.UNAUTHENTICATED, "expired");
        assertThat(choice(Map.of()).explained(refusal, socket)).isSameAs(refusal);
        logIn();
        assertThat(choice(Map.of()).explained(refusal, socket).remedy())
                .contains("mirach logout", "unix:" + socket);
        assertThat(choice(Map.of(), "node:1").explained(refusal, socket)).isSameAs(refusal);
    }
}
