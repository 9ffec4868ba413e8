package io.mirach.server.admin.http;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.javalin.http.Context;
import io.mirach.admin.ErrorView;
import io.mirach.admin.Routes;
import io.mirach.admin.access.SessionView;
import io.mirach.admin.sso.SsoCalls;
import io.mirach.model.trust.Caller;
import io.mirach.model.trust.Grant;
import io.mirach.model.trust.Permission;
import io.mirach.model.trust.Role;
import io.mirach.model.trust.Sha256;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.Json;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Shares;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.admin.console.Session;
import io.mirach.server.admin.console.Sessions;
import io.mirach.server.metadata.MetaReply;
import io.mirach.server.security.Logouts;
import io.mirach.tls.Authenticator;
import io.mirach.tls.Credentials;
import io.mirach.tls.Neighbours;
import io.mirach.tls.Token;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.SocketChannel;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.eclipse.jetty.http.HttpStatus;

/**
 * Says who sent a request to the HTTP API, and refuses those who lack a permission. Thread-safe.
 */
public final class ApiCallers {
    /** The path that anybody may ask. */
    public static final String HEALTH = "/healthz";

    /** By which a node that passes a request on names its caller. Only nodes are believed. */
    static final String HEADER = "Mirach-Caller";

    /** The same where nodes have no keys: the caller's address, for its shares alone. */
    static final String ADDRESS_HEADER = "Mirach-Forwarded-For";

    private static final String ATTRIBUTE = "mirach.caller";
    private static final String CERTIFICATES = "jakarta.servlet.request.X509Certificate";
    private static final Pattern BEARER = Pattern.compile("(?i)Bearer +(.*)");
    private static final Duration LAG = Duration.ofSeconds(2);
    private static final Set<String> WAYS_IN =
            Set.of(Routes.JOIN, Routes.JOIN_CHECK, SsoCalls.LOGIN, SsoCalls.TOKEN);

    private final Authenticator authenticator;
    private final String node;
    private final Places places;
    // Connections whose user is known. Each look-up reads the kernel's whole table.
    private final Set<Object> admitted =
            Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));
    private final Sessions sessions;

    public ApiCallers(Authenticator authenticator, Logouts logouts, String node, Places places) {
        this.places = places;
        this.authenticator = authenticator;
        this.node = node;
        this.sessions = new Sessions(authenticator, logouts);
    }

    /** After {@link #identify}. */
    public static Caller of(Context request) {
        return request.attribute(ATTRIBUTE);
    }

    /** Whether the caller has been identified, and is no stranger. */
    static boolean isKnown(Context request) {
        Caller caller = request.attribute(ATTRIBUTE);
        return caller != null && caller.role() != Role.STRANGER;
    }

    static Shares.Party partyOf(Context request) {
        String address = request.header(ADDRESS_HEADER);
        return address != null && of(request).role() == Role.ANYONE
                ? Shares.Party.at(address)
                : Shares.Party.of(of(request));
    }

    /** As the audit log names it. A revision is left out, as If-Match is: it orders nothing. */
    public static String action(Context request) {
        String query =
                Stream.ofNullable(request.queryString())
                        .flatMap(all -> Stream.of(all.split("&", -1)))
                        .filter(part -> !part.startsWith(Parameter.REVISION.word() + "="))
                        .collect(Collectors.joining("&"));
        return request.method().name()
                + " "
                + request.path()
                + (query.isEmpty() ? "" : "?" + query);
    }

    static String header(Caller caller) throws JsonProcessingException {
        return Base64.getEncoder().encodeToString(Json.mapper().writeValueAsBytes(caller));
    }

    /** Before all else. A stranger does not even learn which routes there are. */
    public void identify(Context request) throws IOException {
        Object connection = ApiConnectors.transportOf(request);
        Optional<String> localUser = ApiConnectors.localUser(connection);
        requireNeighbour(connection);
        Caller caller =
                localUser.isPresent() ? Caller.local(localUser.get(), node) : remote(request);
        if (caller.role() != Role.STRANGER) {
            authenticator.strangers().known(connection);
        }
        // A node's connections serve many callers.
        if (caller.role() != Role.STRANGER && caller.role() != Role.NODE) {
            places.count(Exchange.current().connection(), Shares.Party.of(caller));
        }
        if (caller.role() != Role.STRANGER && localUser.isEmpty()) {
            ApiConnectors.keepForNextRequest(request);
        }
        if (caller.role() == Role.NODE && request.header(HEADER) != null) {
            caller = passedOn(request);
        }
        request.attribute(ATTRIBUTE, caller);
        // A closed cluster answers these too, so nobody is locked out of them.
        if (request.path().equals(HEALTH)
                || request.path().equals(Routes.SESSION)
                || (WAYS_IN.contains(request.path()) && request.req().isSecure())) {
            return;
        }
        if (caller.role() == Role.ANYONE && request.header(LeaderForwarding.HOP_HEADER) == null) {
            authenticator.calledAnonymously(caller.address());
        }
        require(request, Permission.LOCATE);
    }

    private void requireNeighbour(Object connection) throws IOException {
        Neighbours neighbours = authenticator.neighbours();
        if (neighbours != Neighbours.ALL
                && !admitted.contains(connection)
                && connection instanceof SocketChannel socket
                && socket.getRemoteAddress() instanceof InetSocketAddress remote
                && socket.getLocalAddress() instanceof InetSocketAddress local) {
            if (!Scheduler.join(neighbours.admit(remote, local))) {
                throw new MirachException(
                                ErrorCode.FORBIDDEN,
                                "of this machine's users, this node serves only root and its own user and group")
                        .withRemedy(
                                "run the command or browser as the user who started the cluster");
            }
            admitted.add(connection);
        }
    }

    private Caller remote(Context request) {
        String address = request.req().getRemoteAddr().replace("[", "").replace("]", "");
        Optional<String> bearer =
                Optional.ofNullable(request.header("Authorization"))
                        .map(BEARER::matcher)
                        .filter(Matcher::matches)
                        .map(found -> found.group(1));
        if (bearer.isPresent() && authenticator.keyring().trust().isPresent()) {
            return ofToken(request, bearer.get(), address);
        }
        Optional<Session> session = sessions.shown(request);
        if (session.isPresent()) {
            requirePrivacy(request);
            // Caches know that of a request with a token, but not of one with a cookie.
            request.header("Cache-Control", "no-store");
            return onceKnown(
                    session.get().trustVersion(), () -> sessions.judge(session.get(), address));
        }
        if (request.req().getAttribute(CERTIFICATES) instanceof X509Certificate[] chain
                && chain.length > 0) {
            return onceKnown(
                    toldVersion(request),
                    () -> authenticator.ofKey(Sha256.ofKey(chain[0].getPublicKey()), address));
        }
        return authenticator.anonymous(address);
    }

    /** The holder of a token that came with the request, or a stranger. */
    public Caller ofToken(Context request, String text, String address) {
        requirePrivacy(request);
        return Token.parse(text)
                .map(
                        token ->
                                onceKnown(
                                        token.trustVersion(),
                                        () -> authenticator.ofToken(token.digest(), address)))
                .orElse(Caller.stranger(address));
    }

    /** The same for a token that was shown earlier. */
    public Caller ofProvenToken(Context request, String digest) {
        return authenticator.ofToken(digest, of(request).address());
    }

    public SessionView viewOf(Caller caller) {
        return new SessionView(
                caller.role(),
                caller.name(),
                caller.projects(),
                Stream.of(Permission.values()).filter(caller::may).map(Permission::name).toList(),
                authenticator
                        .keyring()
                        .trust()
                        .map(trust -> trust.grants().get(caller.digest()))
                        .map(Grant::expiresAtMs)
                        .orElse(0L),
                caller.role() == Role.STRANGER ? "" : node);
    }

    /** Fails if the secret in a request has crossed a network in plain text. */
    public static void requirePrivacy(Context request) {
        if (!request.req().isSecure() && !ApiConnectors.isFromLoopback(request)) {
            throw new MirachException(ErrorCode.UNAUTHENTICATED, "a token counts only over TLS")
                    .withRemedy("revoke it, since others may have read it; then use https://");
        }
    }

    /** Gives a session to a user whom the body of the request has proven. */
    public void logIn(Context request, Caller user) {
        if (of(request).role() == Role.STRANGER && request.header(HEADER) == null) {
            places.count(Exchange.current().connection(), Shares.Party.of(user));
            authenticator.strangers().known(ApiConnectors.transportOf(request));
        }
        sessions.begin(request, user);
        served(request, user);
    }

    /**
     * For a request that has arrived whole, and may take longer than a stranger's connection lasts.
     * The connection ends with the answer instead.
     */
    public void keepUntilAnswered(Context request) {
        if (of(request).role() == Role.STRANGER && request.header(HEADER) == null) {
            request.header("Connection", "close");
            authenticator.strangers().known(ApiConnectors.transportOf(request));
        }
    }

    /** From now on, the audit log has this name for a refusal. It gives no rights. */
    public static void name(Context request, String name) {
        request.attribute(
                ATTRIBUTE, new Caller(Role.STRANGER, name, List.of(), "", of(request).address()));
    }

    public void logOut(Context request) {
        sessions.end(request);
        if (of(request).role().isUser()) {
            served(request, of(request));
        }
    }

    /** The leader judges again: its trust may be newer. */
    private Caller passedOn(Context request) throws IOException {
        Caller told =
                Json.mapper()
                        .readValue(
                                Base64.getDecoder().decode(request.header(HEADER)), Caller.class);
        if (told.role().isUser()) {
            return onceKnown(
                    toldVersion(request),
                    () -> authenticator.ofToken(told.digest(), told.address()));
        }
        if (told.role().isMachine()) {
            return onceKnown(
                    toldVersion(request), () -> authenticator.ofKey(told.digest(), told.address()));
        }
        return told.role() == Role.ANYONE ? authenticator.anonymous(told.address()) : told;
    }

    private static long toldVersion(Context request) {
        return Optional.ofNullable(request.header(Credentials.TRUST_HEADER))
                .filter(text -> text.matches("\\d{1,18}"))
                .map(Long::valueOf)
                .orElse(0L);
    }

    /** A credential that is newer than this node's trust is not wrong yet. */
    private Caller onceKnown(long version, Supplier<Caller> judge) {
        // In this order: the trust may come between the two.
        boolean current = authenticator.keyring().trustVersion() >= version;
        Caller caller = judge.get();
        if (current || !caller.digest().isEmpty() || authenticator.keyring().folder().isEmpty()) {
            return caller;
        }
        Shares.Held place = places.unknownCredentials.take(Shares.Party.of(caller), 1);
        boolean reached;
        try (place) {
            reached = Scheduler.join(authenticator.keyring().reaches(version, LAG));
        }
        if (!reached) {
            throw new MirachException(
                    ErrorCode.NOT_READY,
                    "this node does not know this credential: it lags, or belongs to another cluster");
        }
        return judge.get();
    }

    public void require(Context request, Permission permission) {
        authenticator.require(of(request), permission);
    }

    /** Gives the audit log an order that this node has carried out by itself. */
    public void served(Context request, Caller caller) {
        // Without the query, by which a caller could make one action look like many.
        Route route = Exchange.current().route();
        authenticator.served(caller, route.method().name() + " " + route.path());
    }

    /** Gives the audit log a request that this node has refused, wherever that happened. */
    void failed(Context request, MirachException failure) {
        Caller known = request.attribute(ATTRIBUTE);
        Caller caller =
                known != null
                        ? known
                        : Caller.stranger(Objects.toString(request.req().getRemoteAddr(), ""));
        ErrorCode code = failure.code();
        // Of reads, only those count that lack a right. To a tenant, another's volume is not there.
        boolean refused =
                switch (code) {
                    case UNAUTHENTICATED, FORBIDDEN -> true;
                    case NO_SUCH_VOLUME, NO_SUCH_PROJECT ->
                            caller.role().isTenant() || HttpMessages.mayChange(request);
                    default ->
                            HttpMessages.mayChange(request)
                                    && (code == ErrorCode.NO_SPACE
                                            || HttpStatus.isClientError(
                                                    ErrorView.httpStatusOf(code)));
                };
        if (refused && !MetaReply.isLogged(failure)) {
            authenticator.refused(caller, action(request), code);
        }
    }
}
