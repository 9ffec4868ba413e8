package io.mirach.ops.csi;

import static io.mirach.ops.csi.CsiCaller.MIB;
import static io.mirach.ops.csi.CsiCaller.creation;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.mirach.admin.AdminClient;
import io.mirach.admin.ErrorView;
import io.mirach.admin.Routes;
import io.mirach.admin.access.SessionView;
import io.mirach.cli.CliClock;
import io.mirach.model.trust.Role;
import io.mirach.ops.csi.controller.Cluster;
import io.mirach.ops.csi.controller.ControllerService;
import io.mirach.ops.csi.rpc.SocketServer;
import io.mirach.protocol.HttpEndpoint;
import io.mirach.protocol.Json;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.List;

/** The driver's token gives way to another project's in the middle of a call. */
final class TokenChange {
    private TokenChange() {}

    static void makesOneVolume(CsiCluster cluster) throws IOException {
        cluster.asRoot(3, "project set next");
        HttpServer behind = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        behind.createContext("/", TokenChange::answer);
        behind.start();
        Iterator<AdminClient> clients =
                List.of(
                                new AdminClient(
                                        List.of(
                                                new HttpEndpoint(
                                                        "127.0.0.1",
                                                        behind.getAddress().getPort()))),
                                cluster.client(cluster.token("next", "next")))
                        .iterator();
        Path socket = cluster.folder.resolve("next.sock");
        try (var controller =
                        new SocketServer(
                                socket,
                                ControllerService.of(
                                        new Cluster(clients::next), CliClock.system()));
                var csi = new CsiCaller(socket)) {
            String first = csi.create(creation("across", MIB)).getVolumeId();
            assertThat(csi.create(creation("across", MIB)).getVolumeId()).isEqualTo(first);
        } finally {
            behind.stop(0);
        }
    }

    /**
     * As a node that has not heard of a revocation yet: it refuses only what the leader answers.
     */
    private static void answer(HttpExchange exchange) throws IOException {
        boolean own = exchange.getRequestURI().getPath().equals(Routes.SESSION);
        byte[] body =
                Json.mapper()
                        .writeValueAsBytes(
                                own
                                        ? new SessionView(
                                                Role.PLATFORM,
                                                "former",
                                                List.of("former"),
                                                List.of(),
                                                0,
                                                "")
                                        : new ErrorView("UNAUTHENTICATED", "revoked", ""));
        exchange.sendResponseHeaders(own ? 200 : 401, body.length);
        exchange.getResponseBody().write(body);
        exchange.close();
    }
}
