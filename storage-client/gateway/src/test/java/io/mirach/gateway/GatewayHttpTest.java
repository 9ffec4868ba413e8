package io.mirach.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.client.VolumeIo;
import io.mirach.client.transport.NodeAddress;
import io.mirach.protocol.MirachException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class GatewayHttpTest {
    private final GatewayMetrics metrics = new GatewayMetrics();
    private final GatewayHttp http =
            GatewayHttp.start(
                    new NodeAddress("127.0.0.1", 0), metrics::page, (remote, local) -> true);
    private final HttpClient client = HttpClient.newHttpClient();

    @AfterEach
    void close() {
        http.close();
    }

    private HttpResponse<String> send(String method, String path)
            throws IOException, InterruptedException {
        return client.send(
                HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + http.port() + path))
                        .method(method, HttpRequest.BodyPublishers.noBody())
                        .build(),
                HttpResponse.BodyHandlers.ofString());
    }

    /** Reads work, and writes fail. */
    private static VolumeIo volume(String name) {
        return new ForwardingVolume(null) {
            private Waits waits = Waits.NONE;

            @Override
            public void tell(Waits told) {
                waits = told;
            }

            @Override
            public String name() {
                return name;
            }

            @Override
            public CompletableFuture<ByteBuf> read(long offsetBytes, int lengthBytes) {
                waits.read(2_000_000);
                return CompletableFuture.completedFuture(Unpooled.EMPTY_BUFFER);
            }

            @Override
            public CompletableFuture<Void> write(long offsetBytes, ByteBuf data) {
                return CompletableFuture.failedFuture(new IllegalStateException("no"));
            }
        };
    }

    @Test
    void eachVolumesRequestsAreShownUntilItIsGone() throws Exception {
        VolumeIo first = metrics.measured(volume("vm1"));
        first.read(0, 4096).join();
        first.read(0, 8192).join();
        first.write(0, Unpooled.wrappedBuffer(new byte[512]));
        metrics.measured(volume("vm10")).read(0, 1).join();
        HttpResponse<String> page = send("GET", "/metrics");
        assertThat(page.headers().firstValue("Content-Type").orElseThrow())
                .startsWith("text/plain; version=0.0.4");
        assertThat(page.body())
                .contains(
                        "mirach_gateway_bytes_total{operation=\"read\",volume=\"vm1\"} 12288.0",
                        "mirach_gateway_request_duration_seconds_count"
                                + "{operation=\"read\",volume=\"vm1\"} 2",
                        "mirach_gateway_failures_total{operation=\"write\",volume=\"vm1\"} 1.0",
                        "mirach_stage_duration_seconds_sum"
                                + "{operation=\"read\",stage=\"gateway\",volume=\"vm1\"} 0.004",
                        "volume=\"vm10\"",
                        "jvm_memory_used_bytes");
        metrics.forget("vm1");
        assertThat(send("GET", "/metrics").body())
                .doesNotContain("volume=\"vm1\"")
                .contains("volume=\"vm10\"");
    }

    @Test
    void theNetworkIsShownByNode() throws Exception {
        metrics.roundTrip("n1", 1_000_000);
        metrics.roundTrip("n1", 3_000_000);
        metrics.roundTrip("n2", 8_000_000);
        assertThat(send("GET", "/metrics").body())
                .contains(
                        "mirach_stage_duration_seconds_count{node=\"n1\",stage=\"network\"} 2",
                        "mirach_stage_duration_seconds_sum{node=\"n1\",stage=\"network\"} 0.004",
                        "mirach_stage_duration_seconds_sum{node=\"n2\",stage=\"network\"} 0.008");
    }

    @Test
    void whatElseIsAskedIsRefused() throws Exception {
        assertThat(send("GET", "/healthz").statusCode()).isEqualTo(200);
        assertThat(send("HEAD", "/metrics").statusCode()).isEqualTo(200);
        assertThat(send("POST", "/metrics").statusCode()).isEqualTo(405);
        assertThat(send("POST", "/metrics").headers().firstValue("Allow"))
                .contains("GET, HEAD, OPTIONS");
        assertThat(send("GET", "/metrics/other").statusCode()).isEqualTo(404);
        assertThat(send("GET", "/").statusCode()).isEqualTo(404);
    }

    @Test
    void addressInUseIsAnErrorThatNamesIt() {
        assertThatThrownBy(
                        () ->
                                GatewayHttp.start(
                                        new NodeAddress("127.0.0.1", http.port()),
                                        metrics::page,
                                        (remote, local) -> true))
                .isInstanceOf(MirachException.class)
                .hasMessageContaining("http-address: cannot listen on 127.0.0.1:" + http.port());
    }

    @Test
    void aPageWhoseNamePointsHereReadsNothing() throws IOException {
        try (Socket browser = new Socket(InetAddress.getLoopbackAddress(), http.port())) {
            browser.getOutputStream()
                    .write(
                            "GET /metrics HTTP/1.0\r\nHost: page.example.com\r\n\r\n"
                                    .getBytes(StandardCharsets.US_ASCII));
            assertThat(browser.getInputStream())
                    .asString(StandardCharsets.US_ASCII)
                    .startsWith("HTTP/1.1 403")
                    .doesNotContain("jvm_");
        }
    }

    @Test
    @Timeout(25)
    void callersThatStopInMidRequestHinderNobody() throws Exception {
        List<Socket> stopped = new ArrayList<>();
        try {
            for (int i = 0; i < HttpThreads.MAX_REQUESTS + 8; i++) {
                stopped.add(new Socket(InetAddress.getLoopbackAddress(), http.port()));
                stopped.get(i)
                        .getOutputStream()
                        .write("GET /metrics HTTP/1.1\r\n".getBytes(StandardCharsets.US_ASCII));
            }
            assertThat(send("GET", "/metrics").statusCode()).isEqualTo(200);
        } finally {
            for (Socket caller : stopped) {
                caller.close();
            }
        }
    }
}
