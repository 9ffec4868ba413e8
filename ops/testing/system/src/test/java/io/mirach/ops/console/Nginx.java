package io.mirach.ops.console;

import static org.awaitility.Awaitility.await;

import io.mirach.ops.clients.Command;
import io.mirach.raft.LoopbackPorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** A reverse proxy with the configuration of {@code docs/console.md}, and its own certificate. */
final class Nginx implements AutoCloseable {
    private static final String CONFIGURATION =
            """
            daemon off; master_process off; pid nginx.pid;
            events {}
            http {
                access_log off;
                client_body_temp_path t; proxy_temp_path t; fastcgi_temp_path t; uwsgi_temp_path t; scgi_temp_path t;
                %s
            }
            """;

    final Path certificate;
    final Path key;
    private final int port = LoopbackPorts.findFree(1);
    private final Command.Running process;

    Nginx(Path folder, ConsoleCluster cluster, int node) throws IOException {
        certificate = folder.resolve("proxy.pem");
        key = folder.resolve("proxy.key");
        shell(
                        folder,
                        "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=proxy"
                                + " -addext subjectAltName=IP:127.0.0.1 -keyout proxy.key -out proxy.pem")
                .run(ConsoleCluster.LIMIT);
        String manual =
                Files.readString(Path.of("../../../docs/console.md"))
                        .replaceFirst("(?s).*```nginx(.*?)```.*", "$1")
                        .replace("listen 443", "listen 127.0.0.1:" + port)
                        .replace("node1.example.com:7480", cluster.address(node))
                        .replace("node1.example.com", "'node node-" + node + "'")
                        .replace("ca.pem", cluster.authority().toString());
        Files.writeString(folder.resolve("nginx.conf"), CONFIGURATION.formatted(manual));
        process = shell(folder, "nginx -e stderr -p \"$PWD\" -c nginx.conf").start();
        // It writes this once it listens.
        await().atMost(ConsoleCluster.LIMIT).until(() -> Files.exists(folder.resolve("nginx.pid")));
    }

    private static Command shell(Path folder, String line) {
        return Command.of("sh", "-c", "cd \"$0\" && exec " + line, folder.toString());
    }

    String url() {
        return "https://127.0.0.1:" + port + "/mirach";
    }

    @Override
    public void close() {
        process.close();
    }
}
