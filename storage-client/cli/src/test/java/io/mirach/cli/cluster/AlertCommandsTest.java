package io.mirach.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.alert.AlertTargetView;
import io.mirach.admin.alert.AlertTargetView.TestState;
import io.mirach.cli.CliOnFakeServer;
import io.mirach.cli.CliRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class AlertCommandsTest extends CliOnFakeServer {
    @TempDir Path folder;

    private String file(String content) throws IOException {
        return Files.writeString(folder.resolve("file"), content).toString();
    }

    private CliRun addMail(String options) {
        return run(("alert add mail " + options).split(" ", -1));
    }

    private void testsEndAs(TestState... states) {
        List<AlertTargetView.Test> tests =
                Stream.of(states).map(state -> new AlertTargetView.Test("n", state, "")).toList();
        var view =
                new AlertTargetView("mail", "", false, Optional.empty(), Optional.empty(), tests);
        server.on("POST /v1/alert-targets", view).on("POST /v1/alert-targets/mail/test", view);
    }

    @ParameterizedTest
    @CsvSource({
        "m.test, 'host:m.test,port:587,tls:STARTTLS,from:a@b.test'",
        "m.test:465, 'host:m.test,port:465,tls:IMPLICIT'",
        "m.test --tls implicit, 'port:465,tls:IMPLICIT'",
        "[::1]:25 --tls none --from c@d.test, 'host:::1,port:25,tls:NONE,from:c@d.test'"
    })
    void portAndTlsFollowEachOther(String options, String sent) {
        testsEndAs(TestState.SENT);
        assertThat(addMail("--to a@b.test --server " + options).exitCode()).isZero();
        assertThat(server.received().get(0).body().orElseThrow().toString().replace("\"", ""))
                .contains(sent);
    }

    @ParameterizedTest
    @CsvSource({"SENT, PENDING, 0", "SENT, FAILED, 1", "PENDING, PENDING, 1"})
    void aNodeThatIsDownFailsNoTest(TestState one, TestState other, int exitCode) {
        testsEndAs(one, other);
        assertThat(run("alert", "test", "mail").exitCode()).isEqualTo(exitCode);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "--to ops --server m.test",
                "--to a@b.test\r\nBcc:c@d.test --server m.test",
                "--to a@b.test --from <c@d.test> --server m.test",
                "--to a@b.test --server m.test:70000",
                "--to a@b.test --server smtp://m.test",
                "--to a@b.test --server m.test --tls none",
                "--to a@b.test --server m.test --user u",
                "--to a@b.test --server m.test --user u --password-file /nonexistent/secret",
                "--to a@b.test --server m.test --password-file FILE",
                "--to a@b.test --server m.test --ca-file FILE",
                "--to a@b.test --server m.test --name ../x",
                "--to a@b.test --server m.test --heartbeat http://secret.test/"
            })
    void badMailSettingsAreNotSent(String options) throws IOException {
        assertRefused(addMail(options.replace("FILE", file("secret"))));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "http://secret.test/",
                "http://localhost.secret.test/",
                "http://localhost@secret.test/",
                "file:///secret",
                "https://secret.test/a b",
                "https://secret.test/\r\nHost: b",
                "https://secret.test:99999/"
            })
    void aBadUrlIsNeitherSentNorQuoted(String url) throws IOException {
        assertRefused(run("alert", "add", "webhook", "--url-file", file(url)));
    }

    private void assertRefused(CliRun run) {
        assertThat(run.exitCode()).isEqualTo(2);
        assertThat(run.err()).contains("INVALID_ARGUMENT").doesNotContain("secret");
        assertThat(server.calls()).isEmpty();
    }

    @Test
    void curlPrintsNoSecret() throws IOException {
        String secret = file("https://secret.test/");
        assertThat(run("alert", "add", "webhook", "--curl", "--url-file", secret).out())
                .contains("https://HOST/PATH")
                .doesNotContain("secret");
        assertThat(addMail("--to a@b --server m --user u --curl --password-file " + secret).out())
                .contains("PASSWORD")
                .doesNotContain("secret");
    }
}
