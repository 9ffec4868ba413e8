package io.mirach.ops.csi.controller;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.mirach.admin.AdminClient;
import io.mirach.admin.ParentView;
import io.mirach.admin.VolumeView;
import io.mirach.cli.CliClock;
import io.mirach.model.IoLimits;
import io.mirach.model.Pool;
import io.mirach.model.Volume;
import io.mirach.model.VolumeLabels;
import io.mirach.model.VolumeOptions;
import io.mirach.ops.csi.rpc.Patience;
import io.mirach.protocol.HttpEndpoint;
import io.mirach.protocol.Json;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class UsedVolumesTest {
    private static final OptionalLong UNCOUNTED = OptionalLong.empty();
    private static final OptionalLong EMPTY = OptionalLong.of(0);

    private final Map<String, VolumeView> volumes = new ConcurrentHashMap<>();
    private HttpServer node;
    private Runnable duringPause = () -> {};
    private Duration now = Duration.ZERO;
    private final CliClock clock =
            new CliClock() {
                @Override
                public long nanoTime() {
                    return now.toNanos();
                }

                @Override
                public long currentTimeMs() {
                    return now.toMillis();
                }

                @Override
                public void pause(Duration time) {
                    now = now.plusSeconds(10);
                    duringPause.run();
                }
            };

    @BeforeEach
    void startNode() throws IOException {
        node = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        node.createContext(
                "/v1/volumes/",
                exchange -> {
                    String name = exchange.getRequestURI().getPath().split("/", -1)[3];
                    byte[] body = Json.mapper().writeValueAsBytes(volumes.get(name));
                    exchange.sendResponseHeaders(200, body.length);
                    exchange.getResponseBody().write(body);
                    exchange.close();
                });
        node.start();
    }

    @AfterEach
    void stopNode() {
        node.stop(0);
    }

    @Test
    void anUncountedVolumeIsNeverCalledUnused() {
        put(1, "data", UNCOUNTED, Map.of(), Optional.empty());
        assertUnavailable("data");
    }

    @Test
    void norIsAnEmptyCloneOfAnUncountedParent() {
        put(1, "data", UNCOUNTED, Map.of(), Optional.empty());
        put(2, "clone", EMPTY, Map.of(), Optional.of("data"));
        assertUnavailable("clone");
    }

    @Test
    void aCountThatComesInTimeDecides() throws InterruptedException {
        put(1, "data", UNCOUNTED, Map.of(), Optional.empty());
        duringPause = () -> put(1, "data", EMPTY, Map.of(), Optional.empty());
        assertThat(isUsed("data")).isFalse();
    }

    @Test
    void aTaggedVolumeNeedsNoCount() throws InterruptedException {
        put(1, "data", UNCOUNTED, Map.of("csi-used", "true"), Optional.empty());
        assertThat(isUsed("data")).isTrue();
    }

    private void assertUnavailable(String name) {
        assertThatThrownBy(() -> isUsed(name))
                .hasMessageContaining("not counted")
                .isInstanceOfSatisfying(
                        StatusRuntimeException.class,
                        e ->
                                assertThat(e.getStatus().getCode())
                                        .isEqualTo(Status.Code.UNAVAILABLE));
    }

    private boolean isUsed(String name) throws InterruptedException {
        var endpoint = new HttpEndpoint("127.0.0.1", node.getAddress().getPort());
        return UsedVolumes.isUsed(new AdminClient(List.of(endpoint)), name, new Patience(clock));
    }

    private void put(
            long id,
            String name,
            OptionalLong allocatedBytes,
            Map<String, String> tags,
            Optional<String> parent) {
        volumes.put(
                name,
                new VolumeView(
                        id,
                        name,
                        8 << 20,
                        4 << 20,
                        allocatedBytes,
                        Volume.State.AVAILABLE,
                        0,
                        VolumeOptions.DEFAULT,
                        List.of(1),
                        List.of(),
                        List.of(),
                        0,
                        IoLimits.NONE,
                        Optional.empty(),
                        new VolumeLabels("kubernetes", tags),
                        Optional.empty(),
                        parent.map(each -> new ParentView(each, Optional.empty(), false)),
                        List.of(),
                        Pool.DEFAULT,
                        Optional.empty(),
                        Optional.empty()));
    }
}
