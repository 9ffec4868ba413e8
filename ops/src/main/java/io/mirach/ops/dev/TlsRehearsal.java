package io.mirach.ops.dev;

import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.mirach.cli.CliContext;
import io.mirach.model.trust.Grant;
import io.mirach.server.metadata.trust.Authority;
import io.mirach.server.security.Certificates;
import io.mirach.tls.Credentials;
import io.mirach.tls.Keyring;
import io.mirach.tls.Token;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.PublicKey;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * The part of {@link StartRehearsal} that loads the classes of TLS, which a dev cluster does not
 * use. A server with a node's certificate answers every request with an empty list.
 */
@NullMarked
final class TlsRehearsal {
    private TlsRehearsal() {}

    /**
     * @param command runs while the server listens, and gets the environment that leads there
     */
    static void run(Path folder, Consumer<Map<String, String>> command) throws IOException {
        UUID cluster = UUID.randomUUID();
        Instant now = Instant.now();
        Authority authority = Certificates.newAuthority(cluster, Optional.empty(), now);
        Keyring node = Keyring.open(folder);
        PublicKey key = node.makeKey().getPublic();
        node.certify(
                Certificates.issue(
                        authority, cluster, Grant.ofNode("rehearsal"), key, List.of(), now));
        Path caFile = Files.writeString(folder.resolve("authority.pem"), authority.certificates());

        HttpsServer server = HttpsServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        server.setHttpsConfigurator(
                new HttpsConfigurator(Credentials.ofMachine(node).sslContext()));
        server.createContext(
                "/",
                exchange -> {
                    exchange.sendResponseHeaders(200, 2);
                    exchange.getResponseBody().write(new byte[] {'[', ']'});
                    exchange.close();
                });
        server.start();
        try {
            command.accept(
                    Map.of(
                            CliContext.ENDPOINT_VARIABLE,
                            "127.0.0.1:" + server.getAddress().getPort(),
                            "MIRACH_CA",
                            caFile.toString(),
                            "MIRACH_TOKEN",
                            new Token(1, Token.newSecret()).text()));
        } finally {
            server.stop(0);
        }
    }
}
