package io.mirach.server.security;

import io.mirach.model.trust.Grant;
import io.mirach.model.trust.Role;
import io.mirach.model.trust.Sha256;
import io.mirach.model.trust.Trust;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.metadata.trust.Authority;
import io.mirach.tls.Lineage;
import io.mirach.tls.Pem;
import java.io.IOException;
import java.io.StringReader;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import org.bouncycastle.asn1.ASN1OctetString;
import org.bouncycastle.asn1.pkcs.PKCSObjectIdentifiers;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x500.X500NameBuilder;
import org.bouncycastle.asn1.x500.style.BCStyle;
import org.bouncycastle.asn1.x509.AuthorityKeyIdentifier;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.asn1.x509.SubjectKeyIdentifier;
import org.bouncycastle.cert.CertIOException;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.openssl.PEMKeyPair;
import org.bouncycastle.openssl.PEMParser;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.util.IPAddress;

/** Makes CAs, and issues certificates by them. */
public final class Certificates {
    private static final Duration CA_LIFE = Duration.ofDays(25 * 365);
    private static final Duration LIFE = Duration.ofDays(90);
    // Nothing renews it by itself.
    private static final Duration CLIENT_LIFE = Duration.ofDays(730);
    // Newer Javas accept eight certificates from a client, and one is the machine's own.
    private static final int MAX_LINKS = 7;
    // Clocks differ.
    private static final Duration BACKDATED = Duration.ofHours(1);
    // Nothing renews a CA that was made while its founder's clock was ahead.
    private static final Duration CA_BACKDATED = Duration.ofDays(10 * 365);
    private static final int SERIAL_BITS = 127;
    private static final int MAX_COMMON_NAME = 64;

    private Certificates() {}

    /**
     * A new CA of the cluster's own.
     *
     * @param before the one that it replaces. That one vouches for it for 90 days, so that clients
     *     go on until they have the new one.
     */
    public static Authority newAuthority(UUID clusterId, Optional<Authority> before, Instant now) {
        KeyPair key = Pem.newKey();
        X500Name name =
                name(
                        "Mirach CA " + Trust.idOf(Sha256.ofKey(key.getPublic())),
                        clusterId.toString());
        return newAuthority(name, key, before, now);
    }

    /**
     * As {@link #newAuthority}. While an older CA vouches for {@code old}, the new one keeps its
     * name: see {@link #namesakes}.
     */
    public static Authority nextAuthority(UUID clusterId, Authority old, Instant now) {
        return isImported(old) || shown(old, now).isEmpty()
                ? newAuthority(clusterId, Optional.of(old), now)
                : newAuthority(Signer.of(old).name(), Pem.newKey(), Optional.of(old), now);
    }

    private static Authority newAuthority(
            X500Name name, KeyPair key, Optional<Authority> before, Instant now) {
        List<X509Certificate> chain = new ArrayList<>();
        before.ifPresent(
                old -> {
                    chain.add(authority(name, key.getPublic(), Signer.of(old), now, LIFE));
                    shown(old, now).stream().limit(MAX_LINKS - 1).forEach(chain::add);
                });
        Signer itself = new Signer(name, key.getPublic(), key.getPrivate());
        return new Authority(
                Pem.of(
                        authority(
                                name,
                                key.getPublic(),
                                itself,
                                now.minus(CA_BACKDATED),
                                CA_LIFE.plus(CA_BACKDATED))),
                Pem.of(chain),
                Pem.of(key.getPrivate()),
                Optional.empty());
    }

    /** What follows a certificate that is issued now. */
    private static List<X509Certificate> shown(Authority authority, Instant now) {
        return Pem.certificates(authority.chain()).stream()
                .takeWhile(link -> link.getNotAfter().toInstant().isAfter(now))
                .toList();
    }

    /**
     * The links that have the name of the cluster's own CA. GnuTLS, which NBD clients use, looks
     * for a trusted CA only under the two names in a chain's last certificate. So a gateway shows
     * no more than these.
     */
    private static List<X509Certificate> namesakes(Authority authority, Instant now) {
        X509Certificate issuing = Pem.certificates(authority.certificates()).get(0);
        return shown(authority, now).stream()
                .takeWhile(
                        link ->
                                link.getSubjectX500Principal()
                                        .equals(issuing.getSubjectX500Principal()))
                .toList();
    }

    private static boolean isImported(Authority authority) {
        return authority.chain().equals(authority.certificates());
    }

    /** The next CA with one more step of the {@link Lineage}. */
    public static Authority succeeding(UUID clusterId, Authority old, Authority next) {
        List<String> steps = new ArrayList<>(old.lineage().orElse(List.of()));
        if (!keyOf(old).equals(keyOf(next))) {
            steps.add(Lineage.step(clusterId, privateKey(old.privateKey()), keyOf(next)));
        }
        return new Authority(
                next.certificates(),
                next.chain(),
                next.privateKey(),
                Optional.of(
                        steps.stream()
                                .skip(Math.max(0, steps.size() - Lineage.MAX_STEPS))
                                .toList()));
    }

    private static PublicKey keyOf(Authority authority) {
        return Pem.certificates(authority.certificates()).get(0).getPublicKey();
    }

    /** Whom a rotation locks out, for people. */
    public static List<String> warnings(Authority old, Authority next, Instant now) {
        if (keyOf(old).equals(keyOf(next))) {
            return List.of();
        }
        String others =
                next.lineage().isPresent() ? "curl, Prometheus and NBD clients" : "programs";
        if (isImported(next)) {
            String root = others + " need your root at once";
            return next.lineage().isPresent()
                    ? List.of(root)
                    : List.of(
                            root, "other users must log in again, and MIRACH_CA needs the new CA");
        }
        List<X509Certificate> links = shown(next, now);
        List<String> warnings = new ArrayList<>();
        // As many CAs lie below a link as come before it.
        IntStream.range(0, links.size())
                .filter(i -> links.get(i).getBasicConstraints() < i)
                .findFirst()
                .ifPresent(
                        i ->
                                warnings.add(
                                        links.get(i).getSubjectX500Principal().getName()
                                                + " allows no further CA below it: "
                                                + others
                                                + " that rely on it need the new CA at once"));
        int named = namesakes(next, now).size();
        if (named < links.size() && Pem.isOwnAuthority(links.get(named))) {
            warnings.add(
                    "NBD clients that have missed an earlier rotation need the new CA at once");
        }
        if (shown(old, now).size() >= MAX_LINKS) {
            warnings.add(
                    "a handshake carries "
                            + MAX_LINKS
                            + " CAs: "
                            + others
                            + " that know an older one need the new CA at once");
        }
        return warnings;
    }

    /**
     * An issuing CA of the operator's. Fails with INVALID_ARGUMENT if it could not issue, or if
     * clients would reject what it issues.
     */
    public static Authority imported(String certificates, String privateKey, Instant now) {
        try {
            List<X509Certificate> chain = Pem.certificates(certificates);
            if (chain.isEmpty() || chain.get(0).getBasicConstraints() < 0) {
                throw new IllegalArgumentException(
                        "the first certificate must be that of a CA, in PEM");
            }
            for (int i = 0; i < chain.size(); i++) {
                chain.get(i).checkValidity(Date.from(now));
                if (i > 0) {
                    chain.get(i - 1).verify(chain.get(i).getPublicKey());
                }
            }
            Authority authority =
                    new Authority(
                            Pem.of(chain),
                            Pem.of(chain),
                            Pem.of(privateKey(privateKey)),
                            Optional.empty());
            List<X509Certificate> trial =
                    Pem.certificates(
                            issue(
                                    authority,
                                    new UUID(0, 0),
                                    Grant.ofNode("trial"),
                                    Pem.newKey().getPublic(),
                                    List.of(),
                                    now));
            trial.get(0).verify(chain.get(0).getPublicKey());
            StrictChain.require(trial, now);
            return authority;
        } catch (GeneralSecurityException e) {
            throw unfit(
                    "a certificate is not valid now, is out of order, or is not for that key", e);
        } catch (IllegalArgumentException | IllegalStateException e) {
            throw unfit(e.getMessage(), e);
        }
    }

    private static MirachException unfit(String why, Exception cause) {
        return new MirachException(
                ErrorCode.INVALID_ARGUMENT, "this CA cannot be used: " + why, cause);
    }

    /** In any of the forms that openssl writes without a password. */
    private static PrivateKey privateKey(String pem) {
        try (PEMParser parser = new PEMParser(new StringReader(pem.replace("\uFEFF", "")))) {
            for (Object read = parser.readObject(); read != null; read = parser.readObject()) {
                Object info = read instanceof PEMKeyPair pair ? pair.getPrivateKeyInfo() : read;
                if (info instanceof PrivateKeyInfo key) {
                    boolean rsa =
                            key.getPrivateKeyAlgorithm()
                                    .getAlgorithm()
                                    .equals(PKCSObjectIdentifiers.rsaEncryption);
                    return KeyFactory.getInstance(rsa ? "RSA" : "EC")
                            .generatePrivate(new PKCS8EncodedKeySpec(key.getEncoded()));
                }
            }
        } catch (IOException | GeneralSecurityException e) {
            throw new IllegalArgumentException("the key is damaged, or neither RSA nor EC", e);
        }
        throw new IllegalArgumentException("the key must be in PEM, without a password");
    }

    /** A machine's certificate and what follows it in a handshake, in PEM. */
    public static String issue(
            Authority authority,
            UUID clusterId,
            Grant grant,
            PublicKey key,
            List<String> hosts,
            Instant now) {
        return issue(authority, clusterId, grant, key, hosts, now, Duration.ZERO);
    }

    /**
     * @param doubt how much later than {@code now} it may be; the certificate is good either way
     */
    static String issue(
            Authority authority,
            UUID clusterId,
            Grant grant,
            PublicKey key,
            List<String> hosts,
            Instant now,
            Duration doubt) {
        List<GeneralName> names = new ArrayList<>();
        names.add(
                new GeneralName(
                        GeneralName.uniformResourceIdentifier,
                        "mirach://" + clusterId + "/" + grant.role().word() + "/" + grant.name()));
        hosts.stream()
                .distinct()
                .map(
                        host ->
                                new GeneralName(
                                        IPAddress.isValid(host)
                                                ? GeneralName.iPAddress
                                                : GeneralName.dNSName,
                                        host))
                .forEach(names::add);
        if (grant.role() == Role.NODE) {
            for (String step : authority.lineage().orElse(List.of())) {
                names.add(new GeneralName(GeneralName.uniformResourceIdentifier, step));
            }
        }
        // No host name there: clients that find none among the other names would take it for one.
        X500Name subject = name(grant.role().word() + " " + grant.name(), clusterId.toString());
        X509Certificate issued =
                sign(
                        subject,
                        key,
                        Signer.of(authority),
                        now,
                        doubt.plus(grant.role() == Role.CLIENT ? CLIENT_LIFE : LIFE),
                        builder ->
                                builder.addExtension(
                                                Extension.basicConstraints,
                                                true,
                                                new BasicConstraints(false))

                                        // Not critical: QEMU would ask for key encipherment then.
                                        .addExtension(
                                                Extension.keyUsage,
                                                false,
                                                new KeyUsage(KeyUsage.digitalSignature))
                                        .addExtension(
                                                Extension.extendedKeyUsage,
                                                false,
                                                new ExtendedKeyUsage(
                                                        new KeyPurposeId[] {
                                                            KeyPurposeId.id_kp_serverAuth,
                                                            KeyPurposeId.id_kp_clientAuth
                                                        }))
                                        .addExtension(
                                                Extension.subjectAlternativeName,
                                                false,
                                                new GeneralNames(
                                                        names.toArray(GeneralName[]::new))));
        boolean forGnuTls = grant.role() == Role.GATEWAY && !isImported(authority);
        return Pem.of(issued)
                + Pem.of(forGnuTls ? namesakes(authority, now) : shown(authority, now));
    }

    /** Carries a node's key in handshakes until a CA has signed for it. In PEM. */
    public static String selfSigned(String node, KeyPair key, Instant now) {
        X500Name name = name("node " + node, "not certified");
        return Pem.of(
                sign(
                        name,
                        key.getPublic(),
                        new Signer(name, key.getPublic(), key.getPrivate()),
                        now,
                        LIFE,
                        builder -> {}));
    }

    private record Signer(X500Name name, SubjectKeyIdentifier keyId, PrivateKey key) {
        Signer(X500Name name, PublicKey publicKey, PrivateKey key) {
            this(name, idOf(publicKey), key);
        }

        static Signer of(Authority authority) {
            X509Certificate issuing = Pem.certificates(authority.certificates()).get(0);
            byte[] ownId = issuing.getExtensionValue(Extension.subjectKeyIdentifier.getId());
            return new Signer(
                    X500Name.getInstance(issuing.getSubjectX500Principal().getEncoded()),
                    ownId == null
                            ? idOf(issuing.getPublicKey())
                            : SubjectKeyIdentifier.getInstance(
                                    ASN1OctetString.getInstance(ownId).getOctets()),
                    privateKey(authority.privateKey()));
        }
    }

    private interface Extensions {
        void addTo(X509v3CertificateBuilder builder) throws CertIOException;
    }

    private static X509Certificate authority(
            X500Name name, PublicKey key, Signer signer, Instant now, Duration life) {
        return sign(
                name,
                key,
                signer,
                now,
                life,
                builder ->
                        builder.addExtension(
                                        Extension.basicConstraints,
                                        true,
                                        new BasicConstraints(true))
                                .addExtension(
                                        Extension.keyUsage,
                                        true,
                                        new KeyUsage(KeyUsage.keyCertSign)));
    }

    private static X509Certificate sign(
            X500Name subject,
            PublicKey key,
            Signer signer,
            Instant now,
            Duration life,
            Extensions extensions) {
        X509v3CertificateBuilder builder =
                new JcaX509v3CertificateBuilder(
                        signer.name(),
                        new BigInteger(SERIAL_BITS, new SecureRandom()).add(BigInteger.ONE),
                        Date.from(now.minus(BACKDATED)),
                        Date.from(now.plus(life)),
                        subject,
                        key);
        try {
            extensions.addTo(builder);
            builder.addExtension(Extension.subjectKeyIdentifier, false, idOf(key))
                    .addExtension(
                            Extension.authorityKeyIdentifier,
                            false,
                            new AuthorityKeyIdentifier(signer.keyId().getKeyIdentifier()));
            String algorithm = Lineage.algorithm(signer.key());
            return new JcaX509CertificateConverter()
                    .getCertificate(
                            builder.build(
                                    new JcaContentSignerBuilder(algorithm).build(signer.key())));
        } catch (CertIOException | OperatorCreationException | GeneralSecurityException e) {
            throw new IllegalStateException("cannot sign a certificate", e);
        }
    }

    private static SubjectKeyIdentifier idOf(PublicKey key) {
        return new SubjectKeyIdentifier(HexFormat.of().parseHex(Sha256.ofKey(key), 0, 40));
    }

    private static X500Name name(String common, String unit) {
        return new X500NameBuilder()
                .addRDN(BCStyle.OU, unit)
                .addRDN(BCStyle.CN, common.substring(0, Math.min(MAX_COMMON_NAME, common.length())))
                .build();
    }
}
