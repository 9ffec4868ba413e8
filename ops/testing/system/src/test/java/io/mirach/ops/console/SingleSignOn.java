package io.mirach.ops.console;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.microsoft.playwright.options.AriaRole;
import io.mirach.cli.CliClock;
import io.mirach.cli.CliContext;
import io.mirach.cli.MirachCli;
import io.mirach.ops.clients.Terminal;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Olga logs in at a real provider, in the console and in her terminal. */
final class SingleSignOn {
    private static final String BUTTON = "Log in with single sign-on";

    private final ConsoleCluster cluster;
    private final Glewlwyd provider;
    private final Path home;
    private final String console;

    SingleSignOn(ConsoleCluster cluster, Glewlwyd provider, String console, Path home) {
        this.cluster = cluster;
        this.provider = provider;
        this.console = console;
        this.home = home;
    }

    void check(Chromium chromium) throws IOException {
        provider.populate(console);
        Files.writeString(home.resolve("secret"), Glewlwyd.SECRET);
        configure("mirach", "--amr otp");
        try (Tab tab = chromium.open(console + "#/nodes")) {
            tab.mayVisit(provider.root);
            aPasswordIsNotEnough(tab);
            configure("mirach", "--amr otp --scope mfa");
            aSecondFactorLogsIn(tab);
            provider.rotateKey();
            theCommandLogsIn(tab);
            aTokenForAnotherClientIsRefused(tab);
            tab.page.navigate(console + "?code=planted&state=guessed");
            assertThat(tab.page.getByRole(AriaRole.ALERT)).containsText("has not begun that login");
            assertThat(tab.page).hasURL(console + "#/login");
            rootGetsInWithoutTheProvider(tab);
        } finally {
            cluster.asRoot(3, "sso rm");
        }
    }

    private void configure(String client, String options) {
        cluster.asRoot(
                2,
                "sso set --issuer %s --client-id %s --client-secret-file %s --ca-file %s --map ops=admin %s"
                        .formatted(
                                provider.issuer,
                                client,
                                home.resolve("secret"),
                                provider.certificate,
                                options));
    }

    private void aPasswordIsNotEnough(Tab tab) {
        tab.named(AriaRole.BUTTON, BUTTON).click();
        provider.enterPassword(tab.page);
        provider.agree(tab.page);
        assertThat(tab.page.getByRole(AriaRole.ALERT))
                .containsText("olga lacks the required second factor");
        tab.shows(BUTTON);
        tab.checkAccessibility();
    }

    private void aSecondFactorLogsIn(Tab tab) {
        tab.page.navigate(console + "#/nodes");
        tab.named(AriaRole.BUTTON, BUTTON).click();
        provider.enterOtp(tab.page);
        provider.agree(tab.page);
        assertThat(tab.page.locator("body")).containsText("sso:olga");
        assertThat(tab.page).hasURL(console + "#/nodes");
        tab.shows("node-3");
    }

    private void theCommandLogsIn(Tab tab) {
        assertThat(
                        logIn(
                                tab,
                                0,
                                "--endpoint "
                                        + cluster.address(1)
                                        + " --ca-file "
                                        + cluster.authority()))
                .contains("sso:olga is logged in as admin");
        Terminal olga = new Terminal(home, Map.of());
        InputStream none = InputStream.nullInputStream();
        olga.run(none, "project", "set", "olgas");
        assertThat(olga.attempt(none, "token", "create", "spare", "--role", "admin").output())
                .contains("FORBIDDEN");
        assertThat(cluster.asRoot(1, "audit show --user sso:olga"))
                .contains("POST /v1/sso/token", "POST /v1/projects/olgas");
    }

    /** Glewlwyd ignores the case of a client's id, and writes its own spelling as the audience. */
    private void aTokenForAnotherClientIsRefused(Tab tab) {
        configure("MIRACH", "--amr otp --scope mfa");
        assertThat(logIn(tab, 4, "")).contains("Unexpected JWT audience: [mirach]");
    }

    private void rootGetsInWithoutTheProvider(Tab tab) {
        provider.kill();
        tab.named(AriaRole.BUTTON, BUTTON).click();
        assertThat(tab.page.getByRole(AriaRole.ALERT)).containsText("cannot be reached");
        tab.page.navigate(cluster.asRoot(2, "console --url " + console));
        assertThat(tab.page.locator("body")).containsText("root+admin@node-2");
        tab.shows("Nodes up");
    }

    /** Opens the page that the command prints, and returns its output. */
    private String logIn(Tab tab, int exitCode, String options) {
        String[] words = ("login --sso " + options).strip().split(" ", -1);
        var context =
                new CliContext(
                        Map.of(), home, false, CliClock.system(), InputStream.nullInputStream());
        StringWriter said = new StringWriter();
        var command =
                MirachCli.commandLineFor(words, context, MirachCli.installed())
                        .setOut(new PrintWriter(said))
                        .setErr(new PrintWriter(said));
        var ended = CompletableFuture.supplyAsync(() -> command.execute(words));
        await().atMost(ConsoleCluster.LIMIT)
                .untilAsserted(() -> assertThat(said.toString()).contains("yours is"));
        tab.page.navigate(said.toString().replaceFirst("(?s).*?(https://\\S+).*", "$1"));
        provider.agree(tab.page);
        assertThat(ended)
                .as(said::toString)
                .succeedsWithin(ConsoleCluster.LIMIT)
                .isEqualTo(exitCode);
        return said.toString();
    }
}
