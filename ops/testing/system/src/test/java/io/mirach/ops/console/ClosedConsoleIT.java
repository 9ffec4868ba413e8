package io.mirach.ops.console;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Page;
import com.microsoft.playwright.options.AriaRole;
import com.microsoft.playwright.options.ColorScheme;
import io.mirach.ops.clients.RealClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The console of a closed cluster, in a Chromium that has imported the cluster's CA. */
class ClosedConsoleIT extends ConsoleCases {
    private static final String RECORD_ANSWERS =
            """
            () => {
                const original = fetch;
                window.answers = "";
                window.fetch = async (...request) => {
                    const answer = await original(...request);
                    const text = await answer.clone().text();
                    answers += text;
                    return answer;
                };
            }
            """;

    @AutoClose private Nginx proxy;

    @BeforeAll
    void start(@TempDir Path folder) throws IOException {
        RealClient.require("nginx", "openssl");
        form(folder, true);
        proxy = new Nginx(folder, cluster, 3);
        chromium = new Chromium(folder, List.of(cluster.authority(), proxy.certificate));
    }

    @Override
    ColorScheme colours() {
        return ColorScheme.DARK;
    }

    @Test
    void theCommandsThatFormsShowWork() {
        try (Tab tab = open()) {
            new OtherForms(tab, cluster, Person.Way.COMMAND).use();
        }
    }

    @Test
    void theCurlCallsThatFormsShowWork() {
        try (Tab tab = open()) {
            new OtherForms(tab, cluster, Person.Way.CURL).use();
        }
    }

    @Test
    void aLinkLogsInOnceThroughAProxyOfAnotherNodeUnderAPath() {
        String link = cluster.mirach("console --url " + proxy.url());
        try (Tab tab = chromium.open(link)) {
            Person alice = new Person(tab, cluster, Person.Way.CLICKS);
            tab.shows("Nodes up");
            assertThat(tab.page).hasURL(proxy.url() + "/#/");
            assertThat(tab.page.context().cookies())
                    .map(cookie -> cookie.path)
                    .containsExactly("/mirach/v1");

            tab.visit("/volumes/marked", "marked");
            tab.page.reload();
            alice.press("Snapshot").type("Name", "proxied").send("Take snapshot");
            assertThat(cluster.mirach("snapshot ls marked")).contains("proxied");

            alice.press("Log out");
            tab.shows("paste a token");
            assertThat(tab.page.context().cookies()).isEmpty();
            tab.page.navigate(link);
            assertThat(tab.page.getByRole(AriaRole.ALERT)).containsText("has been used");
            tab.checkAccessibility();
        }
    }

    @Test
    void singleSignOnLogsInWithASecondFactorThroughAProxy(@TempDir Path home) throws IOException {
        RealClient.require("glewlwyd", "sqlite3");
        // Chromium trusts the proxy's certificate already, which is for the same address.
        try (var provider = new Glewlwyd(home.resolve("provider"), proxy.certificate, proxy.key)) {
            new SingleSignOn(cluster, provider, proxy.url() + "/", home).check(chromium);
        }
    }

    @Test
    void aTenantFindsNothingOfAnotherProjectAndLeavesWithTheirToken() {
        for (String project : List.of("ours", "foreign")) {
            cluster.mirach("project set " + project);
            cluster.mirach(
                    "volume create %s-db --size 8MiB --project %1$s --tag 'a=%s'"
                            .formatted(project, MARKUP));
        }
        String token = cluster.mirach("token create tina --role project-admin --project ours");
        try (Tab tab = chromium.open("https://" + cluster.address(2) + "/")) {
            tab.page.evaluate(RECORD_ANSWERS);
            tab.page.getByLabel("Token").fill(token);
            tab.page.keyboard().press("Enter");
            tab.shows("Your volumes are healthy");
            assertThat(tab.named(AriaRole.LINK, "Nodes")).hasCount(0);
            assertThat(tab.named(AriaRole.LINK, "Events")).hasCount(0);
            for (String title :
                    List.of("Nodes", "Projects", "Users", "Gateways", "Trash", "Audit")) {
                tab.visit("/" + title.toLowerCase(Locale.ROOT), title);
            }
            showsMarkupAsText(tab);
            tab.visit("/volumes?q=-db", "All volumes");
            tab.shows("1 volume");
            tab.visit("/volumes/ours-db", "ours-db");
            assertThat((String) tab.page.evaluate("answers"))
                    .contains("ours-db")
                    .doesNotContain("foreign", "marked");

            tab.visit("/volumes?project=foreign", "All volumes");
            tab.lacks("foreign-db");
            tab.visit("/volumes/foreign-db", "foreign-db");
            tab.shows("There is no such volume");

            cluster.mirach("access revoke user tina");
            tab.shows("paste a token");
        }
    }

    @Test
    void aTabFollowsTheLoginOfAnother() {
        cluster.mirach("project set tabs");
        String token = cluster.mirach("token create tom --role project-user --project tabs");
        try (Tab tab = open()) {
            Page other = tab.page.waitForPopup(() -> tab.page.evaluate("void open('#/login')"));
            other.getByLabel("Token").fill(token);
            other.keyboard().press("Enter");
            assertThat(other.locator("body")).containsText("project-user");

            // Headless, every tab believes that it has the focus.
            tab.page.evaluate("dispatchEvent(new Event('focus'))");
            assertThat(tab.page.locator("body")).containsText("project-user");

            other.navigate(cluster.mirach("console --endpoint " + cluster.address(1)));
            assertThat(other.locator("body")).containsText("alice");
            tab.lookAgain();
            assertThat(tab.page.locator("body")).containsText("alice");
        }
    }

    @Test
    void noPageIsWiderThanAPhone() {
        try (Tab tab = open()) {
            tab.page.setViewportSize(400, 800);
            tab.checkWidth();
            for (String title : List.of("Nodes", "Projects", "Users", "Gateways", "Trash")) {
                tab.visit("/" + title.toLowerCase(Locale.ROOT), title);
                tab.checkWidth();
            }
            tab.visit("/events?kind=disk", "Events");
            tab.shows("is in service");
            tab.checkWidth();
            tab.visit("/pgs", "Placement groups");
            tab.checkWidth();
            tab.visit("/volumes/marked", "marked");
            tab.checkWidth();
            tab.visit("/volumes?sort=use", "All volumes");
            tab.shows("Usage was measured");
            tab.checkWidth();
        }
    }

    @Test
    void rootOnANodeGetsALinkThatLogsIn() {
        try (Tab tab = chromium.open(cluster.asRoot(2, "console"))) {
            tab.shows("Nodes up");
            assertThat(tab.page.locator("body")).containsText("root+admin@node-2");
        }
    }
}
