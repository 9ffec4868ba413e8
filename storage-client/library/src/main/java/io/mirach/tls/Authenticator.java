package io.mirach.tls;

import io.mirach.model.trust.Caller;
import io.mirach.model.trust.Permission;
import io.mirach.model.trust.Role;
import io.mirach.model.trust.Trust;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslHandler;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;

/** Says who calls a node or gateway, for all of its ports. Thread-safe; never blocks. */
public final class Authenticator {
    /** Hears of callers that are turned away. */
    public interface Refusals {
        void refused(Caller caller, String action, ErrorCode code);
    }

    private static final long REMEMBERED_MS = Duration.ofDays(1).toMillis();
    private static final int MAX_REMEMBERED = 100;

    private final Keyring keyring;
    private final BooleanSupplier closedWithoutTrust;
    private final Refusals refusals;
    private final LongSupplier clock;
    private final Neighbours neighbours;
    private final ChannelTls tls;
    private final Strangers strangers = new Strangers();
    private final Set<Visitor> visitors = ConcurrentHashMap.newKeySet();
    // When an address last called the HTTP API without a credential.
    private final Map<String, Long> anonymousCalls = new ConcurrentHashMap<>();

    /**
     * @param closedWithoutTrust whether a node whose keyring has no trust waits to be joined
     * @param clock milliseconds since 1970
     */
    public Authenticator(
            Keyring keyring,
            BooleanSupplier closedWithoutTrust,
            Refusals refusals,
            LongSupplier clock) {
        this(keyring, closedWithoutTrust, refusals, clock, Neighbours.ALL);
    }

    /** The same where only some users of this machine may connect. */
    public Authenticator(
            Keyring keyring,
            BooleanSupplier closedWithoutTrust,
            Refusals refusals,
            LongSupplier clock,
            Neighbours neighbours) {
        this.neighbours = neighbours;
        this.keyring = keyring;
        this.closedWithoutTrust = closedWithoutTrust;
        this.refusals = refusals;
        this.clock = clock;
        this.tls = new ChannelTls(keyring, PeerCheck.ANY_KEY, true);
        keyring.onChange(() -> visitors.forEach(Visitor::judgeAgain));
    }

    /** Of a node without a state-dir, to which everybody is {@link Role#ANYONE}. */
    public static Authenticator open() {
        return new Authenticator(
                Keyring.NONE, () -> false, (caller, action, code) -> {}, System::currentTimeMillis);
    }

    public Keyring keyring() {
        return keyring;
    }

    public Neighbours neighbours() {
        return neighbours;
    }

    public Strangers strangers() {
        return strangers;
    }

    public boolean isClosed() {
        return keyring.trust().map(Trust::closed).orElseGet(closedWithoutTrust::getAsBoolean);
    }

    /** For HTTP. It asks for a certificate, and takes any. */
    public SSLContext sslContext() {
        return OwnKey.context(keyring, PeerCheck.ANY_KEY);
    }

    /** Who shows neither a key nor a token. */
    public Caller anonymous(String address) {
        return isClosed() ? Caller.stranger(address) : Caller.anyone(address);
    }

    /** In an open cluster an unknown key is as good as none: it may be known a moment later. */
    public Caller ofKey(String digest, String address) {
        return keyring.trust()
                .flatMap(trust -> trust.ofKey(digest))
                .map(grant -> Caller.of(digest, grant, address))
                .orElseGet(() -> anonymous(address));
    }

    /** A wrong token is refused in an open cluster too: its user would be locked out later. */
    public Caller ofToken(String digest, String address) {
        Optional<Trust> trust = keyring.trust();
        if (trust.isEmpty()) {
            return anonymous(address);
        }
        return trust.get()
                .ofToken(digest, clock.getAsLong())
                .map(grant -> Caller.of(digest, grant, address))
                .orElse(Caller.stranger(address));
    }

    /** Fails with UNAUTHENTICATED or FORBIDDEN unless the caller has the permission. */
    public void require(Caller caller, Permission permission) {
        if (!caller.may(permission)) {
            throw explain(caller, permission);
        }
    }

    /** The same, and a refusal is noted for the audit log. */
    public void require(Caller caller, Permission permission, String action) {
        if (!caller.may(permission)) {
            throw refusal(caller, permission, action);
        }
    }

    /** What to answer a caller who lacks a permission. It is noted for the audit log. */
    public MirachException refusal(Caller caller, Permission permission, String action) {
        MirachException refusal = explain(caller, permission);
        refused(caller, action, refusal.code());
        return refusal;
    }

    private MirachException explain(Caller caller, Permission permission) {
        if (caller.role() != Role.STRANGER) {
            return new MirachException(
                            ErrorCode.FORBIDDEN,
                            caller.described() + " may not " + permission.deed())
                    .withRemedy("docs/security.md says which role may do what");
        }
        if (keyring.trust().isEmpty()) {
            return new MirachException(
                            ErrorCode.UNAUTHENTICATED,
                            "this node has a state-dir, and waits to join a closed cluster")
                    .withRemedy(
                            "on it, as root: 'mirach setup' or 'mirach join'; see docs/install.md");
        }
        return new MirachException(
                        ErrorCode.UNAUTHENTICATED,
                        "a token or key is missing, unknown, expired or revoked")
                .withRemedy(
                        "mirach login; an administrator, or root on a node, gets one by 'mirach user add'. With single sign-on: mirach login --sso");
    }

    /** Notes a refusal for the audit log. */
    public void refused(Caller caller, String action, ErrorCode code) {
        refusals.refused(caller, action, code);
    }

    /** Notes for the audit log what has succeeded without an entry of the meta group. */
    public void served(Caller caller, String action) {
        refusals.refused(caller, action, ErrorCode.OK);
    }

    /** Takes a connection of the native protocol or of Raft, before anything is read. */
    public Visitor accept(Channel channel) {
        Visitor visitor = new Visitor(channel, this);
        if (keyring.folder().isPresent()) {
            visitors.add(visitor);
            channel.closeFuture().addListener(closed -> visitors.remove(visitor));
            visitor.receive(tls);
        }
        neighbours.guard(channel);
        return visitor;
    }

    /**
     * Goes on with TLS on a connection that began in plain text. On its event loop.
     *
     * @param proven is told the digest of the other side's key, before anything is read
     */
    public void startTls(Channel channel, Consumer<Optional<String>> proven) {
        SslHandler handler = tls.newHandler(channel);
        handler.handshakeFuture().addListener(done -> proven.accept(ChannelTls.peerKey(channel)));
        channel.pipeline().addFirst(handler, new ChannelTls.Failures());
    }

    /** Notes a call of the HTTP API that will be refused once the cluster is closed. */
    public void calledAnonymously(String address) {
        if (keyring.trust().isPresent()
                && (anonymousCalls.size() < MAX_REMEMBERED
                        || anonymousCalls.containsKey(address))) {
            anonymousCalls.put(address, clock.getAsLong());
        }
    }

    /** Who would be locked out by closing the cluster, in words. */
    public List<String> anonymousCallers() {
        long nowMs = clock.getAsLong();
        anonymousCalls.values().removeIf(atMs -> nowMs - atMs > REMEMBERED_MS);
        return Stream.concat(
                        visitors.stream()
                                .map(Visitor::caller)
                                .filter(caller -> caller.role() == Role.ANYONE)
                                .map(caller -> caller.address() + " is connected without a key"),
                        anonymousCalls.keySet().stream()
                                .map(
                                        address ->
                                                address
                                                        + " called the API without a token in the last 24 h"))
                .distinct()
                .sorted()
                .limit(MAX_REMEMBERED)
                .toList();
    }

    long nowMs() {
        return clock.getAsLong();
    }
}
