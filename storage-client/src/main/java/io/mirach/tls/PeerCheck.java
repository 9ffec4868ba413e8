package io.mirach.tls;

import io.mirach.model.trust.Sha256;
import io.mirach.model.trust.Trust;
import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import javax.net.ssl.X509TrustManager;

/** Judges the certificates of the other side of a connection. Host names play no part. */
final class PeerCheck extends X509ExtendedTrustManager {
    /**
     * For servers. TLS proves that a client has its key; {@link Authenticator} says whose it is.
     */
    static final PeerCheck ANY_KEY = new PeerCheck(chain -> {});

    private static final int URI_NAME = 6;
    private static final Pattern NODE = Pattern.compile("mirach://[^/]+/node/.+");

    private interface Rule {
        void check(X509Certificate[] chain) throws CertificateException;
    }

    private final Rule rule;

    private PeerCheck(Rule rule) {
        this.rule = rule;
    }

    /** Accepts some keys, by their digests. */
    static PeerCheck ofKeys(Predicate<String> trusted) {
        return new PeerCheck(
                chain -> {
                    String digest = Sha256.ofKey(chain[0].getPublicKey());
                    if (!trusted.test(digest)) {
                        throw new CertificateException(
                                "key " + Trust.idOf(digest) + " is no node's of this cluster");
                    }
                });
    }

    /** Accepts the valid certificates that a CA has issued to nodes. */
    static PeerCheck ofNodesOf(List<X509Certificate> authorities) {
        X509TrustManager paths = pkix(authorities);
        return new PeerCheck(
                chain -> {
                    try {
                        paths.checkServerTrusted(chain, "UNKNOWN");
                    } catch (CertificateException e) {
                        throw new CertificateException(
                                "its certificate has expired, or is not from the CA that is known here",
                                e);
                    }
                    Collection<List<?>> names = chain[0].getSubjectAlternativeNames();
                    if (names == null
                            || names.stream()
                                    .noneMatch(
                                            name ->
                                                    name.get(0).equals(URI_NAME)
                                                            && NODE.matcher((String) name.get(1))
                                                                    .matches())) {
                        throw new CertificateException("its certificate is not that of a node");
                    }
                });
    }

    private static X509TrustManager pkix(List<X509Certificate> authorities) {
        try {
            KeyStore store = KeyStore.getInstance("PKCS12");
            store.load(null, null);
            for (X509Certificate authority : authorities) {
                store.setCertificateEntry("ca-" + store.size(), authority);
            }
            TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
            factory.init(store);
            return (X509TrustManager) factory.getTrustManagers()[0];
        } catch (GeneralSecurityException | IOException e) {
            throw new IllegalStateException("every Java has PKIX", e);
        }
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type)
            throws CertificateException {
        rule.check(chain);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket)
            throws CertificateException {
        rule.check(chain);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine)
            throws CertificateException {
        rule.check(chain);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type)
            throws CertificateException {
        rule.check(chain);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket)
            throws CertificateException {
        rule.check(chain);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine)
            throws CertificateException {
        rule.check(chain);
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return new X509Certificate[0];
    }
}
