package io.mirach.ops.console;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.options.AriaRole;
import com.microsoft.playwright.options.ColorScheme;
import io.mirach.ops.clients.RealClient;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;

/** What holds for the console of an open and of a closed cluster. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
abstract class ConsoleCases {
    static final String MARKUP = "<img src=x onerror=alert(1)>";

    /** This property adds a time limit that holds only on an idle machine. */
    private static final String THOROUGH = "mirach.thorough";

    @AutoClose ConsoleCluster cluster;
    @AutoClose Chromium chromium;

    void form(Path folder, boolean closed) throws IOException {
        RealClient.require("chromium", "node", "certutil", "curl", "gcc");
        cluster = new ConsoleCluster(folder, closed);
        cluster.form();
        cluster.mirach(
                "volume create marked --size 8MiB --tag 'note="
                        + MARKUP
                        + "' --tag 'claim="
                        + MARKUP
                        + "'");
        cluster.mirach("snapshot create marked@night");
    }

    /** At node 1, as the administrator. */
    Tab open() {
        Tab tab = chromium.open(cluster.mirach("console --endpoint " + cluster.address(1)));
        tab.shows("Nodes up");
        return tab;
    }

    void live(Person.Way way) {
        try (Tab tab = open()) {
            new VolumeLife(tab, cluster, way).live();
        }
    }

    abstract ColorScheme colours();

    @Test
    void aVolumeLivesByClicks() {
        live(Person.Way.CLICKS);
    }

    @Test
    void everyPageIsAccessibleAndShowsMarkupAsText() {
        try (Tab tab = open()) {
            tab.page.emulateMedia(new Page.EmulateMediaOptions().setColorScheme(colours()));
            tab.checkAccessibility();
            for (String title :
                    List.of("Nodes", "Pools", "Projects", "Users", "Gateways", "Trash")) {
                tab.visit("/" + title.toLowerCase(Locale.ROOT), title);
                tab.checkAccessibility();
            }
            tab.visit("/volumes/marked", "marked");
            showsMarkupAsText(tab);
            tab.visit("/volumes", "All volumes");
            showsMarkupAsText(tab);

            new Person(tab, cluster, Person.Way.CLICKS)
                    .press("Create volume")
                    .type("Name", "marked")
                    .type("Tags", "a=" + MARKUP)
                    .press("Create");
            assertThat(tab.page.getByRole(AriaRole.ALERT)).containsText("VOLUME_EXISTS");
            showsMarkupAsText(tab);
        }
    }

    static void showsMarkupAsText(Tab tab) {
        tab.shows(MARKUP);
        assertThat(tab.page.locator("img[src=x]")).hasCount(0);
        tab.checkAccessibility();
    }

    /** Last, since it leaves the cluster without node 2. */
    @Test
    @Order(Integer.MAX_VALUE)
    void theConsoleOutlastsItsOwnNodeAndShowsAKilledOneWithItsRemedy() {
        try (Tab tab = open()) {
            Locator age = tab.page.getByRole(AriaRole.STATUS);
            cluster.awaitOutput("events --since 1h", "node node-1 is up");
            cluster.killNode(1);
            assertThat(age).containsText("This data is stale");
            tab.shows("The health is unknown");
            tab.checkAccessibility();
            assertThat(cluster.mirach("console")).doesNotContain(cluster.address(1));

            cluster.startNode(1);
            assertThat(age).isEmpty();
            tab.shows("Any one node");

            long killedNanos = System.nanoTime();
            cluster.killNode(2);
            assertThat(
                            tab.main()
                                    .getByRole(AriaRole.LISTITEM)
                                    .filter(
                                            new Locator.FilterOptions()
                                                    .setHasText(
                                                            Pattern.compile("Node down.*node-2"))))
                    .containsText("mirach node start");
            Duration taken = Duration.ofNanos(System.nanoTime() - killedNanos);
            System.out.println("The killed node showed after " + taken.toMillis() + " ms");
            if (Boolean.getBoolean(THOROUGH)) {
                assertThat(taken).isLessThan(Duration.ofSeconds(10));
            }
            tab.checkAccessibility();
            showsDegradedGroups(tab);
            showsWhatHappened(tab);
        }
    }

    private static void showsDegradedGroups(Tab tab) {
        tab.named(AriaRole.LINK, "Nodes").click();
        tab.named(AriaRole.LINK, "Placement groups").click();
        tab.shows("metadata");
        tab.checkAccessibility();
        tab.page.getByRole(AriaRole.SEARCHBOX).fill("pg2");
        assertThat(tab.page.locator("tbody tr"))
                .hasText(new Pattern[] {Pattern.compile("pg2.*Degraded.*node-2 \\(unreachable")});
        tab.named(AriaRole.COMBOBOX, "State").selectOption("Healthy");
        tab.shows("Nothing matches");
    }

    private void showsWhatHappened(Tab tab) {
        tab.named(AriaRole.LINK, "Events").click();
        tab.shows("Node node-1 has restarted");
        tab.checkAccessibility();
        tab.named(AriaRole.COMBOBOX, "Severity").selectOption("Warnings and errors");
        tab.lacks("has restarted");
        tab.page.getByRole(AriaRole.SEARCHBOX).fill("node_down node-2");
        Locator newest = tab.page.locator("tbody tr").first();
        assertThat(newest).containsText("Node node-2 is down");

        String time = newest.locator("time").first().textContent();
        assertThat(time).endsWith("+05:30");
        assertThat(cluster.mirach("events --kind node --since '%s' --until '%1$s'".formatted(time)))
                .contains("node node-2 is down")
                .doesNotContain("node node-2 is up");
    }
}
