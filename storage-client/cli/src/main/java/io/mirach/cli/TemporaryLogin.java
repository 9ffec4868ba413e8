package io.mirach.cli;

import io.mirach.admin.AdminClient;
import io.mirach.admin.NodeSummary;
import io.mirach.admin.NodeView;
import io.mirach.admin.access.AccessClient;
import io.mirach.admin.access.GrantRequest;
import io.mirach.model.trust.Role;
import io.mirach.model.trust.Trust;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.HttpEndpoint;
import io.mirach.protocol.MirachException;
import io.mirach.tls.Credentials;
import io.mirach.tls.Pem;
import io.mirach.tls.Token;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;

/**
 * Lets a command reach the nodes' ports when its user has only an admin socket. The command creates
 * an ordinary token there, holds it in memory, and revokes it when it ends. Other users keep their
 * own credentials. Thread-safe; blocks.
 */
public final class TemporaryLogin implements AutoCloseable {
    // A token cannot be extended, and attachments end with it. So this must outlast an import.
    private static final Duration LIFE = Duration.ofHours(12);
    private static final Duration REVOCATION_LIMIT = Duration.ofSeconds(5);
    private static final int CONTACTS = 5;

    private final ClusterChoice choice;
    private final Role role;
    private final PrintWriter err;
    private final Thread onSignal = new Thread(this::revokeAfterCleanUp, "temporary-login");
    private Optional<AdminClient> client = Optional.empty();
    private Optional<Token> token = Optional.empty();

    /**
     * @param role the weakest that the command needs
     */
    public TemporaryLogin(ClusterChoice choice, Role role, PrintWriter err) {
        this.choice = choice;
        this.role = role;
        this.err = err;
    }

    /** The first call logs in. */
    public synchronized AdminClient client() {
        if (!choice.isSocket()) {
            return choice.client();
        }
        if (client.isEmpty()) {
            client = Optional.of(logIn(choice.client(), role, LIFE));
            token = client.get().credentials().token();
            Runtime.getRuntime().addShutdownHook(onSignal);
        }
        return client.get();
    }

    /** A client of the nodes' ports, with a new token unless the cluster has no authentication. */
    public static AdminClient logIn(AdminClient socket, Role role, Duration life) {
        NodeView node = socket.node();
        Stream<String> others =
                socket.nodes().stream()
                        .filter(other -> other.state() == NodeSummary.State.UP)
                        .map(NodeSummary::httpAddress);
        List<HttpEndpoint> endpoints =
                Stream.concat(Stream.of(node.httpAddress()), others)
                        .distinct()
                        .limit(CONTACTS)
                        .map(HttpEndpoint::parse)
                        .toList();
        AccessClient access = new AccessClient(socket);
        String authority;
        try {
            authority = access.authority().pem();
        } catch (MirachException e) {
            if (e.code() != ErrorCode.CONFLICT) {
                throw e;
            }
            // An open cluster has no CA.
            return new AdminClient(endpoints);
        }
        GrantRequest request =
                new GrantRequest(
                        role,
                        userName(access.session().name(), role, node.name()),
                        List.of(),
                        List.of(),
                        OptionalLong.of(life.toMillis()),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty());
        Token token = Token.parse(access.createToken(request).token()).orElseThrow();
        return new AdminClient(endpoints, Credentials.ofUser(token, Pem.certificates(authority)));
    }

    /** Such as {@code root+viewer@node-1}. It includes the role, because a user has only one. */
    private static String userName(String account, Role role, String node) {
        return "%.32s+%s@%.64s"
                .formatted(account.replaceAll("^\\P{Alnum}|[^\\w.-]", "x"), role.word(), node);
    }

    private void revokeAfterCleanUp() {
        OrderlyEnd.awaitCleanUps();
        revoke();
    }

    private synchronized void revoke() {
        if (token.isEmpty()) {
            return;
        }
        String id = Trust.idOf(token.get().digest());
        token = Optional.empty();
        AdminClient ports = client.orElseThrow();
        boolean interrupted = Thread.interrupted();
        try {
            // Not through the socket: this node may be down by now.
            new AccessClient(
                            new AdminClient(
                                    ports.endpoints(),
                                    ports.credentials(),
                                    REVOCATION_LIMIT,
                                    REVOCATION_LIMIT))
                    .logOut();
        } catch (MirachException e) {
            if (e.code() != ErrorCode.UNAUTHENTICATED) {
                err.println(
                        "warning: this command could not revoke its token "
                                + id
                                + " ("
                                + e.code()
                                + "). Nobody else has it, and it expires within "
                                + LIFE.toHours()
                                + " hours.");
                err.flush();
            }
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    @Override
    public void close() {
        revoke();
        try {
            Runtime.getRuntime().removeShutdownHook(onSignal);
        } catch (IllegalStateException exiting) {
            // The hook finds nothing left to do.
        }
    }
}
