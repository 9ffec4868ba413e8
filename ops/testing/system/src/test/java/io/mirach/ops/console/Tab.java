package io.mirach.ops.console;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.options.AriaRole;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * The console in a browser. Closing it fails if a script has failed, if the Content-Security-Policy
 * had to step in, or if a request went elsewhere than to the console's own address.
 */
final class Tab implements AutoCloseable {
    static final double PATIENCE_MS = 90_000;
    private static final String SERIOUS_FINDINGS =
            """
            async () => (await axe.run({ preload: false, resultTypes: ["violations"] })).violations
                .filter(rule => ["serious", "critical"].includes(rule.impact))
                .flatMap(rule => rule.nodes.map(node => `${rule.id}: ${node.html} ${node.failureSummary}`))
            """;

    final Page page;
    private final String root;
    private final List<String> requests = new ArrayList<>();
    private final List<String> sites = new ArrayList<>();
    private final List<String> faults = new ArrayList<>();

    Tab(Page page, String link) {
        this.page = page;
        this.root = link.replaceFirst("#.*", "");
        sites.add(root);
        page.setDefaultTimeout(PATIENCE_MS);
        page.onRequest(request -> requests.add(request.url()));
        page.onRequestFailed(
                request -> System.out.println(request.url() + ": " + request.failure()));
        page.onPageError(faults::add);
        page.addInitScript(
                """
                addEventListener("securitypolicyviolation",
                    event => reportError(new Error(`${event.violatedDirective}: ${event.blockedURI}`)))
                """);
        page.navigate(link);
    }

    static Locator named(Locator within, AriaRole role, String name) {
        return within.getByRole(role, new Locator.GetByRoleOptions().setName(name).setExact(true));
    }

    Locator named(AriaRole role, String name) {
        return named(page.locator("body"), role, name);
    }

    Locator main() {
        return page.getByRole(AriaRole.MAIN);
    }

    /** Enters the address of a view, and waits until that has loaded. */
    void visit(String view, String heading) {
        page.navigate(root + "#" + view);
        assertThat(page).hasTitle(Pattern.compile("^" + heading + " "));
        lacks("Loading…");
    }

    void mayVisit(String site) {
        sites.add(site);
    }

    void shows(String text) {
        assertThat(main()).containsText(text);
    }

    void lacks(String text) {
        assertThat(main()).not().containsText(text);
    }

    /** As when somebody comes back from another window: the page asks for news at once. */
    void lookAgain() {
        page.evaluate("document.dispatchEvent(new Event('visibilitychange'))");
    }

    /** A page that scrolls sideways fails the closing. */
    void checkWidth() {
        Object excess = page.locator("html").evaluate("all => all.scrollWidth - all.clientWidth");
        if (!excess.equals(0)) {
            faults.add(page.url() + " is " + excess + " px too wide");
        }
    }

    /** What axe-core finds serious in the page as it stands fails the closing. */
    void checkAccessibility() {
        if (page.evaluate("typeof axe").equals("undefined")) {
            try (InputStream axe = Tab.class.getResourceAsStream("/axe.min.js")) {
                page.evaluate(new String(axe.readAllBytes(), StandardCharsets.UTF_8));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        for (Object finding : (List<?>) page.evaluate(SERIOUS_FINDINGS)) {
            faults.add(page.url() + " " + finding);
        }
    }

    @Override
    public void close() {
        page.close();
        assertThat(faults).isEmpty();
        assertThat(requests).isNotEmpty().allMatch(url -> sites.stream().anyMatch(url::startsWith));
    }
}
