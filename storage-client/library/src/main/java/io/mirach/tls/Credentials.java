package io.mirach.tls;

import io.mirach.model.trust.Caller;
import io.mirach.protocol.HttpEndpoint;
import io.mirach.protocol.NodeNames;
import io.mirach.protocol.PlainHttp;
import io.netty.channel.Channel;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;

/** How a program proves who it is to nodes, and how it recognises them. Thread-safe. */
public final class Credentials {
    /** Plain text and no proof: for open clusters. */
    public static final Credentials NONE =
            new Credentials(Keyring.NONE, Optional.empty(), Optional.empty());

    /** In a machine's HTTP request: the version of its trust. See {@link Token#trustVersion}. */
    public static final String TRUST_HEADER = "Mirach-Trust";

    private final Keyring keyring;
    private final Optional<PeerCheck> nodes;
    private final Optional<Token> token;
    // Guarded by this. Made when they are needed: short commands need one at most.
    private SSLContext forHttp;
    private List<X509Certificate> httpChain;
    private ChannelTls forChannels;

    private Credentials(Keyring keyring, Optional<PeerCheck> nodes, Optional<Token> token) {
        this.keyring = keyring;
        this.nodes = nodes;
        this.token = token;
    }

    /** Of a node or gateway: plain text until its keyring has a trust, TLS from then on. */
    public static Credentials ofMachine(Keyring keyring) {
        if (keyring.folder().isEmpty()) {
            return NONE;
        }
        PeerCheck nodes =
                PeerCheck.ofKeys(
                        key -> keyring.trust().filter(trust -> trust.isNode(key)).isPresent());
        Credentials credentials = new Credentials(keyring, Optional.of(nodes), Optional.empty());
        credentials.channels();
        return credentials;
    }

    /**
     * @param authorities the certificates of the cluster's CA; at least one
     */
    public static Credentials ofUser(Token token, List<X509Certificate> authorities) {
        return ofUser(token, authorities, Optional.empty(), () -> {});
    }

    /**
     * @param clusterId the token is shown to nodes of this cluster only
     * @param replaced runs during a handshake that shows that the cluster has a later CA
     */
    public static Credentials ofUser(
            Token token,
            List<X509Certificate> authorities,
            Optional<UUID> clusterId,
            Runnable replaced) {
        return new Credentials(
                Keyring.NONE,
                Optional.of(PeerCheck.ofNodesOf(authorities, clusterId, replaced)),
                Optional.of(token));
    }

    /**
     * Of a machine that waits for its key to be enrolled: it shows the key, and recognises nodes by
     * their CA. For HTTP only.
     */
    public static Credentials ofKey(Keyring keyring, List<X509Certificate> authorities) {
        return new Credentials(
                keyring.selfSigned(),
                Optional.of(PeerCheck.ofNodesOf(authorities, Optional.empty(), () -> {})),
                Optional.empty());
    }

    /** To get a token: it recognises nodes by their CA, and proves nothing. For HTTP only. */
    public static Credentials ofStranger(List<X509Certificate> authorities) {
        return new Credentials(
                Keyring.NONE,
                Optional.of(PeerCheck.ofNodesOf(authorities, Optional.empty(), () -> {})),
                Optional.empty());
    }

    /** Recognises the same nodes, and proves nothing. */
    public Credentials asStranger() {
        return new Credentials(Keyring.NONE, nodes, Optional.empty());
    }

    /** To redeem a code: TLS to the keys that it names. */
    public static Credentials ofCode(JoinCode code) {
        return new Credentials(
                Keyring.NONE,
                Optional.of(PeerCheck.ofKeys(code.contacts()::containsValue)),
                Optional.empty());
    }

    public Keyring keyring() {
        return keyring;
    }

    public Optional<Token> token() {
        return token;
    }

    public boolean usesTls() {
        return keyring.folder().isPresent() ? keyring.trust().isPresent() : nodes.isPresent();
    }

    /**
     * The name under which a program of this name attaches volumes; see {@link Caller#isHolder}.
     */
    public String holder(String name) {
        return token.map(own -> Caller.holder(name, own.digest())).orElse(name);
    }

    // ---- HTTP ----

    /** A builder of clients for {@link #request}s. */
    public HttpClient.Builder newHttpClient() {
        if (nodes.isEmpty()) {
            return PlainHttp.newClient();
        }
        SSLParameters parameters = new SSLParameters();
        parameters.setProtocols(new String[] {OwnKey.PROTOCOL});
        return PlainHttp.newClient().sslContext(sslContext()).sslParameters(parameters);
    }

    /**
     * Only if this {@link #usesTls}, or will. Each certificate gets a new context, because a
     * resumed session presents the key with which it began, and that may be revoked.
     */
    public synchronized SSLContext sslContext() {
        List<X509Certificate> chain = keyring.chain();
        if (!chain.equals(httpChain)) {
            forHttp = OwnKey.context(keyring, nodes.orElseThrow());
            httpChain = chain;
        }
        return forHttp;
    }

    public URI uri(HttpEndpoint node, String path) {
        return usesTls() ? URI.create("https://" + node + path) : node.uri(path);
    }

    /** What proves the caller in each request. */
    public Map<String, String> headers() {
        return token.map(own -> Map.of("Authorization", "Bearer " + own.text()))
                .or(
                        () ->
                                keyring.trust()
                                        .map(
                                                trust ->
                                                        Map.of(
                                                                TRUST_HEADER,
                                                                Long.toString(trust.version()))))
                .orElse(Map.of());
    }

    /** May wait a second for the name server; see {@link NodeNames#reachable}. */
    public HttpRequest.Builder request(HttpEndpoint node, String path) {
        // Without TLS, nothing would show that a former address belongs to another cluster now.
        HttpEndpoint target = usesTls() ? NodeNames.SHARED.reachable(node) : node;
        HttpRequest.Builder request = HttpRequest.newBuilder(uri(target, path));
        headers().forEach(request::header);
        return request;
    }

    /** Why a handshake failed, for people. */
    public static String reason(SSLException failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof CertificateException) {
                return "TLS: " + cause.getMessage();
            }
        }
        return "TLS: " + failure.getMessage();
    }

    // ---- native protocol and Raft ----

    private synchronized ChannelTls channels() {
        if (forChannels == null) {
            forChannels = new ChannelTls(keyring, nodes.orElseThrow(), false);
        }
        return forChannels;
    }

    /**
     * Secures a connection to a node, on its event loop, before anything is written. A machine's
     * connection is closed once the node's key is revoked, and a plain one once there is a trust.
     */
    public void secure(Channel connected) {
        boolean tls = usesTls();
        if (tls) {
            connected
                    .pipeline()
                    .addFirst(channels().newHandler(connected), new ChannelTls.Failures());
        }
        if (keyring.folder().isPresent()) {
            Runnable check =
                    () -> {
                        if (tls ? isRevoked(connected) : usesTls()) {
                            connected.close();
                        }
                    };
            Runnable end = keyring.onChange(() -> Visitor.onLoop(connected, check));
            connected.closeFuture().addListener(closed -> end.run());
            check.run();
        }
    }

    private boolean isRevoked(Channel connected) {
        return ChannelTls.peerKey(connected)
                .filter(key -> !keyring.trust().orElseThrow().isNode(key))
                .isPresent();
    }
}
