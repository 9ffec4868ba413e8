package io.mirach.tls;

import io.mirach.model.trust.Sha256;
import io.mirach.model.trust.Trust;
import java.net.Socket;
import java.security.PublicKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;
import javax.net.ssl.X509TrustManager;

/** Judges the certificates of the other side of a connection. Host names play no part. */
final class PeerCheck extends X509ExtendedTrustManager {
    /**
     * For servers. TLS proves that a client has its key; {@link Authenticator} says whose it is.
     */
    static final PeerCheck ANY_KEY = new PeerCheck(chain -> {});

    private static final int URI_NAME = 6;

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

    /**
     * Accepts the valid certificates that a CA, or one that has replaced it, has issued to nodes.
     *
     * @param replaced runs when a node's certificate is from a later CA
     */
    static PeerCheck ofNodesOf(
            List<X509Certificate> authorities, Optional<UUID> clusterId, Runnable replaced) {
        List<X509Certificate> issuing = issuing(authorities);
        List<PublicKey> keys = issuing.stream().map(X509Certificate::getPublicKey).toList();
        X509TrustManager paths = TrustStore.of(issuing);
        Pattern node =
                Pattern.compile(
                        "mirach://" + clusterId.map(UUID::toString).orElse("[^/]+") + "/node/.+");
        return new PeerCheck(
                chain -> {
                    List<String> names = uris(chain[0]);
                    boolean direct = keys.stream().anyMatch(key -> Pem.isSignedBy(chain[0], key));
                    try {
                        if (!direct
                                && keys.stream()
                                        .map(key -> Lineage.follow(key, names))
                                        .anyMatch(key -> Pem.isSignedBy(chain[0], key))) {
                            chain[0].checkValidity();
                        } else {
                            paths.checkServerTrusted(chain, "UNKNOWN");
                        }
                    } catch (CertificateException e) {
                        throw new CertificateException(
                                "its certificate has expired, or is not from the CA that is known here",
                                e);
                    }
                    if (names.stream().noneMatch(node.asMatchPredicate())) {
                        throw new CertificateException(
                                "its certificate is not that of a node of this cluster");
                    }
                    if (!direct) {
                        replaced.run();
                    }
                });
    }

    /** Without the CAs above an issuing one: they sign for other clusters too. */
    private static List<X509Certificate> issuing(List<X509Certificate> authorities) {
        return IntStream.range(0, authorities.size())
                .filter(
                        i ->
                                i == 0
                                        || !Pem.isSignedBy(
                                                authorities.get(i - 1),
                                                authorities.get(i).getPublicKey()))
                .mapToObj(authorities::get)
                .toList();
    }

    private static List<String> uris(X509Certificate certificate) throws CertificateException {
        return Stream.ofNullable(certificate.getSubjectAlternativeNames())
                .flatMap(Collection::stream)
                .filter(name -> name.get(0).equals(URI_NAME))
                .map(name -> (String) name.get(1))
                .toList();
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
