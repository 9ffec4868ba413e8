package io.mirach.tls;

import io.mirach.model.trust.Sha256;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.OpenSslContextOption;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLPeerUnverifiedException;

/**
 * TLS for one side of Netty's channels: BoringSSL where its library loads, else the JDK's.
 * Thread-safe.
 */
public final class ChannelTls {
    // The first resists an attacker who records traffic for a quantum computer.
    private static final String[] KEY_EXCHANGES = {"X25519MLKEM768", "x25519", "secp256r1"};

    private record Made(List<X509Certificate> chain, SslContext context) {}

    private final Keyring keyring;
    private final PeerCheck peers;
    private final boolean server;
    private volatile Optional<Made> made = Optional.empty();

    ChannelTls(Keyring keyring, PeerCheck peers, boolean server) {
        this.keyring = keyring;
        this.peers = peers;
        this.server = server;
        // The first one takes a third of a second, which no event loop has.
        keyring.onChange(this::prepare);
        prepare();
    }

    /** Whether this process has BoringSSL. The JDK's TLS takes twice the CPU. */
    public static boolean isNative() {
        return OpenSsl.isAvailable();
    }

    /** The digest of the key that the other side has proven to have. */
    static Optional<String> peerKey(Channel channel) {
        SslHandler tls = channel.pipeline().get(SslHandler.class);
        if (tls == null || !tls.handshakeFuture().isSuccess()) {
            return Optional.empty();
        }
        try {
            return Optional.of(
                    Sha256.ofKey(
                            tls.engine().getSession().getPeerCertificates()[0].getPublicKey()));
        } catch (SSLPeerUnverifiedException none) {
            return Optional.empty();
        }
    }

    private void prepare() {
        if (!keyring.chain().isEmpty()) {
            context();
        }
    }

    SslHandler newHandler(Channel channel) {
        return context().newHandler(channel.alloc());
    }

    private SslContext context() {
        List<X509Certificate> chain = keyring.chain();
        Optional<Made> known = made.filter(last -> last.chain().equals(chain));
        if (known.isEmpty()) {
            known = Optional.of(new Made(chain, build(chain)));
            made = known;
        }
        return known.get().context();
    }

    private SslContext build(List<X509Certificate> chain) {
        SslContextBuilder builder;
        if (server) {
            builder =
                    SslContextBuilder.forServer(keyring.key().orElseThrow().getPrivate(), chain)
                            .clientAuth(ClientAuth.OPTIONAL);
        } else {
            builder = SslContextBuilder.forClient().endpointIdentificationAlgorithm(null);
            if (!chain.isEmpty()) {
                builder.keyManager(keyring.key().orElseThrow().getPrivate(), chain);
            }
        }
        try {
            return builder.sslProvider(isNative() ? SslProvider.OPENSSL : SslProvider.JDK)
                    .option(OpenSslContextOption.GROUPS, KEY_EXCHANGES)
                    .protocols(OwnKey.PROTOCOL)
                    .trustManager(peers)
                    .build();
        } catch (SSLException e) {
            throw new IllegalStateException("cannot set up TLS", e);
        }
    }

    /** Stands behind an SslHandler. To those behind it, a failure of TLS is one of the network. */
    static final class Failures extends ChannelInboundHandlerAdapter {
        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
            ctx.fireExceptionCaught(
                    cause instanceof DecoderException
                                    && cause.getCause() instanceof SSLException failure
                            ? new IOException(Credentials.reason(failure), failure)
                            : cause);
        }
    }
}
