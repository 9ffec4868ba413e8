package io.mirach.ops.console;

import com.microsoft.playwright.Browser;
import com.microsoft.playwright.BrowserType;
import com.microsoft.playwright.Playwright;
import com.microsoft.playwright.assertions.PlaywrightAssertions;
import io.mirach.ops.clients.Command;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** The machine's own Chromium, headless and with a home of its own. It checks certificates. */
final class Chromium implements AutoCloseable {
    // Each window would load its address bar's popups as web pages, for two seconds of CPU time.
    private static final String POPUPS = "WebUIOmniboxPopup,WebUIOmniboxAimPopup";

    // Our list of disabled features replaces Playwright's, so it repeats those for Linux.
    private static final String PLAYWRIGHTS =
            "AvoidUnnecessaryBeforeUnloadCheckSync,DestroyProfileOnBrowserClose,DialMediaRouteProvider,"
                    + "GlobalMediaControls,HttpsUpgrades,LensOverlay,MediaRouter,PaintHolding,"
                    + "ThirdPartyStoragePartitioning,BlockOriginHeaderModificationOnRedirect,"
                    + "AvoidCorsURLLoaderRestartOnRedirect,Translate,OptimizationHints,"
                    + "NetworkTimeServiceQuerying,AimEnabled";

    private final Playwright driver;
    private final Browser browser;

    /**
     * @param authorities are imported as the manual says
     */
    Chromium(Path home, List<Path> authorities) throws IOException {
        String store = "sql:" + Files.createDirectories(home.resolve(".pki/nssdb"));
        Command.of("certutil", "-d", store, "-N", "--empty-password").run(ConsoleCluster.LIMIT);
        for (Path authority : authorities) {
            Command.of(
                            "certutil",
                            "-d",
                            store,
                            "-A",
                            "-t",
                            "C,,",
                            "-n",
                            authority.toString(),
                            "-i",
                            authority.toString())
                    .run(ConsoleCluster.LIMIT);
        }
        String steady = home.resolve("steady-network.so").toString();
        Command.of("gcc", "-shared", "-fPIC", "-o", steady, "src/test/resources/steady-network.c")
                .run(ConsoleCluster.LIMIT);
        Map<String, String> environment =
                Map.of(
                        "HOME",
                        home.toString(),
                        "PATH",
                        System.getenv("PATH"),
                        "LD_PRELOAD",
                        steady);
        PlaywrightAssertions.setDefaultAssertionTimeout(Tab.PATIENCE_MS);
        driver =
                Playwright.create(
                        new Playwright.CreateOptions()
                                .setEnv(
                                        Map.of(
                                                "PLAYWRIGHT_SKIP_BROWSER_DOWNLOAD",
                                                "1",
                                                "PLAYWRIGHT_NODEJS_PATH",
                                                find("node"))));
        var options =
                new BrowserType.LaunchOptions()
                        .setExecutablePath(Path.of(find("chromium")))
                        .setEnv(environment)
                        .setArgs(
                                List.of(
                                        "--disable-features=" + POPUPS + "," + PLAYWRIGHTS,
                                        "--disable-gpu",
                                        "--disable-quic",
                                        "--disable-smooth-scrolling",
                                        "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"));
        browser = driver.chromium().launch(options);
    }

    private static String find(String program) {
        return Command.of("sh", "-c", "command -v " + program).run(ConsoleCluster.LIMIT).strip();
    }

    /** With no cookies and an empty cache, in a time zone that is not UTC. */
    Tab open(String link) {
        return new Tab(
                browser.newPage(new Browser.NewPageOptions().setTimezoneId("Asia/Kolkata")), link);
    }

    @Override
    public void close() {
        try (driver) {
            browser.close();
        }
    }
}
