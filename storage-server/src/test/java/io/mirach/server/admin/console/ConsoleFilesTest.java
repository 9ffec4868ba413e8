package io.mirach.server.admin.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.protocol.WebPageGuard;
import java.io.ByteArrayInputStream;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import org.eclipse.jetty.server.LocalConnector;
import org.eclipse.jetty.server.Server;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** No API stands behind the files here, so what is left to it gets 404. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ConsoleFilesTest {
    private static final String PAGE = "text/html,*/*;q=0.8";
    private static final String LIBRARY = "/webjars/uplot/dist/uPlot.esm.js";

    private final InetSocketAddress address = new InetSocketAddress("127.0.0.1", 0);
    private final Server server = new Server(address);
    // Its callers are not on loopback.
    private final LocalConnector afar = new LocalConnector(server);
    private final HttpClient client = HttpClient.newHttpClient();

    @BeforeAll
    void start() throws Exception {
        server.addConnector(afar);
        server.setHandler(new ConsoleFiles(new WebPageGuard(address), () -> true, request -> {}));
        server.start();
    }

    @AfterAll
    void stop() throws Exception {
        server.stop();
    }

    private HttpResponse<byte[]> get(String path, String header, String value) throws Exception {
        URI uri = URI.create(server.getURI() + path.substring(1));
        return client.send(
                HttpRequest.newBuilder(uri).header(header, value).build(),
                HttpResponse.BodyHandlers.ofByteArray());
    }

    @Test
    void browsersGetThePageUnderAStrictPolicyAndProgramsGetTheApi() throws Exception {
        assertThat(
                        get("/", "Accept", PAGE)
                                .headers()
                                .firstValue("Content-Security-Policy")
                                .orElseThrow())
                .startsWith("default-src 'none'; script-src 'self' 'sha256-")
                .contains("frame-ancestors 'none'", "require-trusted-types-for 'script'")
                .doesNotContain("unsafe", "*", ":");
        assertThat(get("/", "Accept", "*/*").statusCode()).isEqualTo(404);
    }

    @Test
    void everyFileOfTheConsoleIsServed() throws Exception {
        Path resources = Path.of("src/main/resources");
        try (Stream<Path> tree = Files.walk(resources.resolve("console"))) {
            for (Path file : tree.filter(Files::isRegularFile).toList()) {
                String path = file.endsWith("index.html") ? "/" : "/" + resources.relativize(file);
                if (!path.endsWith(".d.ts") && !path.endsWith(".json")) {
                    assertThat(file).hasBinaryContent(get(path, "Accept", PAGE).body());
                }
            }
        }
    }

    @Test
    void aFileComesPackedAndOnlyIfItHasChanged() throws Exception {
        HttpResponse<byte[]> plain = get(LIBRARY, "Accept-Encoding", "gzip;q=0");
        byte[] packed = get(LIBRARY, "Accept-Encoding", "gzip, br").body();

        assertThat(new GZIPInputStream(new ByteArrayInputStream(packed)))
                .hasBinaryContent(plain.body());
        assertThat(plain.headers().firstValue("Cache-Control")).contains("no-cache");
        assertThat(
                        get(
                                        LIBRARY,
                                        "If-None-Match",
                                        plain.headers().firstValue("ETag").orElseThrow())
                                .statusCode())
                .isEqualTo(304);
        assertThat(get(LIBRARY, "If-None-Match", "W/\"older\"").statusCode()).isEqualTo(200);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "/console/",
                "/console/none.js",
                "/console/../logback-test.xml",
                "/webjars/none/a.js",
                "/webjars/uplot/package.json",
                "/webjars/uplot/dist/../dist/uPlot.esm.js"
            })
    void nothingElseOfTheClassPathIsServed(String path) throws Exception {
        assertThat(get(path, "Accept", PAGE).statusCode()).isEqualTo(404);
    }

    @Test
    void aClosedClusterSendsBrowsersOfOtherMachinesToTls() throws Exception {
        assertThat(
                        afar.getResponse(
                                "GET / HTTP/1.1\r\nHost: node1:7480\r\nAccept: text/html\r\n\r\n"))
                .contains(" 307 ", "Location: https://node1:7480/");
    }
}
