package io.mirach.server.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.AppenderBase;
import io.mirach.admin.AdminCall;
import io.mirach.admin.Routes;
import io.mirach.admin.alert.AlertCalls;
import io.mirach.cli.CliClock;
import io.mirach.cli.CliContext;
import io.mirach.cli.MirachCli;
import io.mirach.cli.cluster.ClusterCommandProvider;
import io.mirach.model.alert.MailSettings;
import io.mirach.server.alert.MailServer;
import io.mirach.server.alert.ServerKey;
import io.mirach.server.alert.WebhookServer;
import jakarta.mail.internet.MimeMessage;
import java.io.ByteArrayInputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/**
 * The commands, a closed cluster and a real mail server. What takes minutes is in {@code
 * AlertFeedTest} and in the simulation.
 */
class AlertsIT {
    private static final String TOKEN = "hook-token";

    private static final Logger ROOT = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);

    // What commands print, the API answers and the nodes log. A support bundle has no more.
    @SuppressWarnings("JdkObsolete") // The nodes' threads append too.
    private final StringBuffer shown = new StringBuffer();

    private final AppenderBase<ILoggingEvent> log =
            new AppenderBase<>() {
                @Override
                protected void append(ILoggingEvent event) {
                    shown.append(event.getFormattedMessage())
                            .append(ThrowableProxyUtil.asString(event.getThrowableProxy()));
                }
            };
    private ClosedCluster cluster;
    @TempDir Path folder;

    @BeforeEach
    void readLog() {
        log.start();
        ROOT.addAppender(log);
    }

    @AfterEach
    void leaveLog() {
        ROOT.detachAppender(log);
    }

    @Test
    void everyMemberSendsATestAndNoSecretShows() throws Exception {
        ServerKey key = ServerKey.of("localhost");
        try (var mail = new MailServer(folder, MailSettings.Tls.STARTTLS, key);
                var hook = new WebhookServer();
                var nodes = new ClosedCluster(folder, 3, Optional.empty())) {
            cluster = nodes;
            Path ca = Files.writeString(folder.resolve("ca.pem"), key.ca());
            byMail(
                    mail,
                    "alert add mail --to ops@example.com --server localhost:%d --user %s --ca-file %s"
                            .formatted(mail.port, MailServer.USER, ca));
            byWebhook(hook);

            for (String path : List.of(AlertCalls.TARGETS, Routes.STATUS, Routes.EVENTS)) {
                shown.append(cluster.admin().calls().call(AdminCall.get(path)));
            }
            String audit = cluster.atSocket(0).audit().toList().toString();
            assertThat(audit).contains("ops@example.com via localhost", "a webhook");
            assertThat(shown + audit)
                    .contains("the test of alert target webhook failed")
                    .doesNotContain(MailServer.PASSWORD, TOKEN, hook.url(""));

            run(0, "alert rm webhook", "");
            run(5, "alert rm webhook", "");
            run(5, "alert test webhook", "");
            for (int node = 0; node < 3; node++) {
                Path copy = cluster.stateDir(node).resolve("alerts.json");
                await().atMost(ClosedCluster.SOON)
                        .untilAsserted(
                                () ->
                                        assertThat(copy)
                                                .content()
                                                .contains(MailServer.PASSWORD)
                                                .doesNotContain(TOKEN));
            }
            assertThat(cluster.filesOnDisksWith("ops@example.com")).isNotEmpty();
            for (String secret : List.of(MailServer.PASSWORD, TOKEN, "PRIVATE KEY")) {
                assertThat(cluster.filesOnDisksWith(secret)).as(secret).isEmpty();
            }
        }
    }

    private void byMail(MailServer mail, String add) throws Exception {
        run(0, add + " --dry-run", "wrong");
        assertThat(run(0, "alert ls", "")).doesNotContain("ops@");
        assertThat(run(1, add, "wrong"))
                .contains("ALERT_FAILED", "refused the user or the password");
        assertThat(run(0, "status", "")).contains("ALERT_FAILING", "mirach alert test mail");
        assertThat(run(4, add, MailServer.PASSWORD)).contains("--replace");
        assertThat(run(2, add + " --replace", "")).contains("the password is empty");

        assertThat(run(0, add + " --replace", MailServer.PASSWORD + "\n"))
                .contains("node node-1 sent", "node node-2 sent", "node node-3 sent");
        StringBuilder tests = new StringBuilder();
        for (MimeMessage each : mail.mails()) {
            tests.append(each.getSubject().endsWith(" TEST") ? each.getContent() : "");
        }
        assertThat(tests).contains("by node node-1", "by node node-2", "by node node-3");
        assertThat(run(0, "status", "")).doesNotContain("ALERT_FAILING");
        assertThat(run(0, "alert ls", "")).contains("ops@example.com via localhost:" + mail.port);
    }

    private void byWebhook(WebhookServer hook) {
        String add = "alert add webhook --heartbeat";
        run(0, add, hook.url("/" + TOKEN) + "\n" + hook.url("/beat-" + TOKEN));
        assertThat(hook.requests)
                .filteredOn(request -> request.body().contains("\"kind\":\"TEST\""))
                .hasSize(3);
        // Three tests, and the leader's first regular call.
        await().atMost(ClosedCluster.SOON)
                .until(() -> hook.requests.stream().filter(r -> r.body().isEmpty()).count() >= 4);
        hook.status = 404;
        assertThat(run(1, "alert test webhook", "")).contains("HTTP status 404");
        assertThat(run(0, "alert ls", "")).contains("HTTP status 404");
    }

    private String run(int exitCode, String line, String input) {
        var context =
                new CliContext(
                        Map.of("MIRACH_ENDPOINT", "unix:" + cluster.socket(line.length() % 3)),
                        folder,
                        false,
                        CliClock.system(),
                        new ByteArrayInputStream(input.getBytes(StandardCharsets.UTF_8)));
        StringWriter text = new StringWriter();
        var cli = MirachCli.commandLine(context, List.of(new ClusterCommandProvider()));
        cli.setOut(new PrintWriter(text)).setErr(new PrintWriter(text));
        assertThat(cli.execute(line.split(" "))).as("%s: %s", line, text).isEqualTo(exitCode);
        shown.append(text);
        return text.toString();
    }
}
