package io.mirach.server.security;

import static io.mirach.server.security.ClosedCluster.codeOf;
import static io.mirach.server.security.ClosedCluster.done;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.Routes;
import io.mirach.admin.access.ClientRequest;
import io.mirach.admin.access.ClientView;
import io.mirach.admin.access.GrantRequest;
import io.mirach.admin.alert.AlertCalls;
import io.mirach.admin.backup.BackupPaths;
import io.mirach.admin.disk.DiskEncryptionCalls;
import io.mirach.admin.doubt.DoubtCalls;
import io.mirach.admin.key.MasterKeyCalls;
import io.mirach.admin.move.MoveClient;
import io.mirach.admin.pool.PoolClient;
import io.mirach.admin.sso.SsoCalls;
import io.mirach.client.transport.EventLoops;
import io.mirach.client.transport.NodeConnections;
import io.mirach.client.transport.TransportConfig;
import io.mirach.model.trust.Role;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.HttpEndpoint;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.mirach.tls.Credentials;
import io.mirach.tls.JoinCode;
import io.mirach.tls.Keyring;
import io.mirach.tls.Pem;
import io.mirach.tls.Token;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.lang.reflect.Field;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.assertj.core.api.Assertions;

/**
 * Calls every route and opcode as everybody, and writes the tables of {@code api/permissions.md}.
 * Requests name nothing that exists, and their bodies are broken: who gets another answer than a
 * refusal was let in.
 */
final class PermissionTable {
    private static final Set<ErrorCode> REFUSALS =
            Set.of(ErrorCode.UNAUTHENTICATED, ErrorCode.FORBIDDEN);
    private static final String SOCKET = "admin socket";

    private final ClosedCluster cluster;
    private final HttpEndpoint node;
    private final Map<String, Credentials> known = new LinkedHashMap<>();
    private final Map<String, Credentials> strangers = new LinkedHashMap<>();
    private int connections;

    PermissionTable(ClosedCluster cluster) {
        this.cluster = cluster;
        this.node = cluster.admin().endpoints().get(0);
        for (Role role : Role.values()) {
            if (role.isUser()) {
                known.put(
                        role.word(),
                        cluster.user(
                                role,
                                "a-" + role.word(),
                                role.isTenant() ? new String[] {"red"} : new String[0]));
            }
        }
        known.put("gateway", cluster.gateway("a-gateway"));
        known.put("node", Credentials.ofMachine(Keyring.open(cluster.stateDir(1))));
        Keyring client = cluster.gatewayKeyring("nbd-client");
        ClientView issued =
                cluster.access()
                        .certifyClient(
                                new ClientRequest(
                                        "a-client",
                                        Pem.of(client.makeKey().getPublic()),
                                        Optional.empty()));
        client.join(known.get("node").keyring().trust().orElseThrow(), issued.certificate());
        known.put("NBD client", Credentials.ofMachine(client));
        strangers.put(
                "no token",
                Credentials.ofCode(
                        JoinCode.parse(
                                "user",
                                cluster.access()
                                        .invite(GrantRequest.of(Role.VIEWER, "unused"))
                                        .code())));
        strangers.put("another cluster's", cluster.withToken(new Token(1, Token.newSecret())));
        strangers.put(
                "expired",
                cluster.user(
                        new GrantRequest(
                                Role.ADMIN,
                                "late",
                                List.of(),
                                List.of(),
                                OptionalLong.of(1),
                                Optional.empty())));
        strangers.put("revoked token", cluster.user(Role.ADMIN, "gone"));
        strangers.put("revoked key", cluster.gateway("stolen"));
        cluster.access().revoke("user", "gone", false);
        cluster.access().revoke("gateway", "stolen", false);
        await().atMost(ClosedCluster.SOON)
                .until(
                        () ->
                                strangerGets(strangers.get("revoked key"), "GET", Routes.CLUSTER)
                                        == 401);
    }

    String text() throws Exception {
        // The opcodes first: among the routes is one that logs out.
        String opcodes = opcodes();
        return "## HTTP API\n" + routes() + "\n## Native protocol\n" + opcodes;
    }

    private static String header(String first, Collection<String> callers) {
        return "| "
                + first
                + " | "
                + String.join(" | ", callers)
                + " | stranger |\n"
                + "|---".repeat(callers.size() + 2)
                + "|\n";
    }

    private static String row(String first, List<Boolean> allowed) {
        return "| `"
                + first
                + "` |"
                + allowed.stream().map(yes -> yes ? " yes |" : " |").collect(Collectors.joining())
                + "\n";
    }

    private String routes() throws Exception {
        Map<String, AdminClient> callers = new LinkedHashMap<>();
        known.forEach(
                (name, credentials) ->
                        callers.put(name, new AdminClient(List.of(node), credentials)));
        callers.put(SOCKET, AdminClient.ofSocket(cluster.socket(0)));
        List<String> paths = new ArrayList<>(List.of("/healthz", "/metrics"));
        for (Class<?> table :
                List.of(
                        Routes.class,
                        BackupPaths.class,
                        SsoCalls.class,
                        PoolClient.class,
                        MoveClient.class,
                        MasterKeyCalls.class,
                        DiskEncryptionCalls.class,
                        DoubtCalls.class,
                        AlertCalls.class)) {
            for (Field field : table.getFields()) {
                paths.add((String) field.get(null));
            }
        }
        paths.sort(
                Comparator.comparing(Routes.OWN_TOKEN::equals)
                        .thenComparing(Comparator.comparing(Object::toString)));
        StringBuilder table = new StringBuilder(header("request", callers.keySet()));
        for (String route : paths) {
            String path = route.replaceAll("\\{\\w+}", "999");
            for (String method : List.of("GET", "POST", "DELETE")) {
                AdminCall call =
                        new AdminCall(
                                method,
                                path,
                                method.equals("POST") ? Optional.of(List.of()) : Optional.empty(),
                                false);
                if (exists(callers.get(SOCKET), call)
                        && (!route.equals(Routes.PGS_SCRUB) || method.equals("POST"))) {
                    List<Boolean> allowed = new ArrayList<>();
                    callers.values()
                            .forEach(
                                    caller ->
                                            allowed.add(
                                                    isLetIn(
                                                            codeOf(
                                                                    () ->
                                                                            caller.calls()
                                                                                    .call(call)))));
                    Set<Boolean> ofStrangers = new HashSet<>();
                    for (Credentials stranger : strangers.values()) {
                        ofStrangers.add(strangerGets(stranger, method, path) != 401);
                    }
                    assertThat(ofStrangers)
                            .as("all strangers are alike to %s %s", method, route)
                            .hasSize(1);
                    allowed.addAll(ofStrangers);
                    table.append(row(method + " " + route, allowed));
                }
            }
        }
        return table.toString();
    }

    private static boolean isLetIn(ErrorCode answer) {
        assertThat(answer.handling())
                .as("the node has answered")
                .isNotEqualTo(ErrorCode.Handling.UNKNOWN);
        return !REFUSALS.contains(answer);
    }

    private static boolean exists(AdminClient client, AdminCall call) {
        return !(Assertions.catchThrowable(() -> client.calls().call(call))
                        instanceof MirachException e
                && e.remedy().contains("see the routes"));
    }

    /** From many addresses: one would soon be turned away for its many refusals. */
    private int strangerGets(Credentials credentials, String method, String path)
            throws IOException {
        InetAddress from = InetAddress.getByName("127.0.2." + (1 + connections++ % 200));
        try (Socket socket =
                credentials
                        .sslContext()
                        .getSocketFactory()
                        .createSocket(node.host(), node.port(), from, 0)) {
            StringBuilder request =
                    new StringBuilder(method + " " + path + " HTTP/1.0\r\nContent-Length: 0\r\n");
            credentials
                    .headers()
                    .forEach(
                            (name, value) ->
                                    request.append(name).append(": ").append(value).append("\r\n"));
            socket.setTcpNoDelay(true);
            socket.getOutputStream()
                    .write(request.append("\r\n").toString().getBytes(StandardCharsets.US_ASCII));
            return Integer.parseInt(
                    new String(socket.getInputStream().readNBytes(12), StandardCharsets.US_ASCII)
                            .substring(9));
        }
    }

    private String opcodes() {
        Map<Opcode, List<Boolean>> allowed = new EnumMap<>(Opcode.class);
        try (EventLoops loops = EventLoops.start("table", 1)) {
            for (Credentials credentials : known.values()) {
                answers(loops, credentials)
                        .forEach(
                                (opcode, code) ->
                                        allowed.computeIfAbsent(opcode, none -> new ArrayList<>())
                                                .add(isLetIn(code)));
            }
            Stream.concat(Stream.of(Credentials.NONE), strangers.values().stream())
                    .forEach(
                            stranger ->
                                    assertThat(answers(loops, stranger).values())
                                            .isSubsetOf(
                                                    ErrorCode.UNAUTHENTICATED,
                                                    ErrorCode.UNREACHABLE));
        }
        StringBuilder table = new StringBuilder(header("opcode", known.keySet()));
        allowed.forEach(
                (opcode, callers) ->
                        table.append(
                                row(
                                        opcode.name(),
                                        Stream.concat(callers.stream(), Stream.of(false))
                                                .toList())));
        return table.toString();
    }

    /** HELLO is what each connection begins with. */
    private Map<Opcode, ErrorCode> answers(EventLoops loops, Credentials credentials) {
        Map<Opcode, ErrorCode> answers = new EnumMap<>(Opcode.class);
        try (NodeConnections connection =
                new NodeConnections(
                        loops,
                        TransportConfig.DEFAULT.with(credentials),
                        "table",
                        Optional::empty)) {
            for (Opcode opcode : EnumSet.complementOf(EnumSet.of(Opcode.HELLO))) {
                answers.put(
                        opcode,
                        codeOf(
                                () ->
                                        done(connection.request(
                                                        cluster.nodes
                                                                .config(0)
                                                                .nativeAddress()
                                                                .toString(),
                                                        opcode,
                                                        Unpooled.EMPTY_BUFFER,
                                                        ClosedCluster.SOON))
                                                .release()));
            }
        }
        return answers;
    }
}
