package io.mirach.server.security;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.tls.Pem;
import java.security.GeneralSecurityException;
import java.security.cert.CertPathValidator;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertificateFactory;
import java.security.cert.CertificateParsingException;
import java.security.cert.PKIXParameters;
import java.security.cert.TrustAnchor;
import java.security.cert.X509Certificate;
import java.security.interfaces.RSAKey;
import java.time.Instant;
import java.util.Arrays;
import java.util.Date;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.ASN1OctetString;
import org.bouncycastle.asn1.x509.AuthorityKeyIdentifier;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.SubjectKeyIdentifier;
import org.jspecify.annotations.NullMarked;

/**
 * What strict clients demand of an imported CA: QEMU 11, and OpenSSL with X509_V_FLAG_X509_STRICT
 * at security level 2, which is the default of Python 3.13. The rules hold for every CA of the
 * chain, because a client may trust only the root.
 *
 * <p>Only requests are checked. A CA that a cluster has already stored stays in use.
 */
@NullMarked
final class StrictChain {
    private static final int CERTIFICATE_SIGNING = 5;
    private static final int MIN_RSA_BITS = 2048;
    private static final String RECIPE = "docs/security.md has an example";

    private StrictChain() {}

    /**
     * Fails with INVALID_ARGUMENT and a remedy.
     *
     * @param issued a certificate and its CAs, each of which has signed the one before it
     */
    static void require(List<X509Certificate> issued, Instant now) throws GeneralSecurityException {
        X509Certificate root = issued.get(issued.size() - 1);
        if (!root.getSubjectX500Principal().equals(root.getIssuerX500Principal())
                || !Pem.isSignedBy(root, root.getPublicKey())) {
            throw refusal(
                    "the chain does not end with a self-signed root, which QEMU needs",
                    "append the certificate of "
                            + root.getIssuerX500Principal().getName()
                            + ", and those above it");
        }
        for (int i = 1; i < issued.size(); i++) {
            requireExtensions(issued.get(i));
            requireStrongKey(issued.get(i));
            if (i + 1 < issued.size()) {
                requireLink(issued.get(i), issued.get(i + 1));
            }
        }
        requireValidPath(issued, root, now);
    }

    private static void requireExtensions(X509Certificate ca) throws CertificateParsingException {
        if (ca.getBasicConstraints() < 0 || !isCritical(ca, Extension.basicConstraints)) {
            throw lacks(ca, "critical basic constraints", "basicConstraints=critical,CA:true");
        }
        if (ca.getKeyUsage() == null || !ca.getKeyUsage()[CERTIFICATE_SIGNING]) {
            throw lacks(ca, "the key usage keyCertSign", "keyUsage=critical,keyCertSign");
        }
        if (value(ca, Extension.subjectKeyIdentifier).isEmpty()
                || isCritical(ca, Extension.subjectKeyIdentifier)) {
            throw lacks(ca, "a non-critical subject key identifier", "subjectKeyIdentifier=hash");
        }
        if (isCritical(ca, Extension.authorityKeyIdentifier)) {
            throw lacksAuthorityKeyId(ca);
        }
        List<String> purposes = ca.getExtendedKeyUsage();
        if (purposes != null && !purposes.contains(KeyPurposeId.id_kp_serverAuth.getId())) {
            throw lacks(
                    ca,
                    "the extended key usage serverAuth",
                    "extendedKeyUsage=serverAuth,clientAuth");
        }
    }

    private static void requireStrongKey(X509Certificate ca) {
        if (ca.getPublicKey() instanceof RSAKey key
                && key.getModulus().bitLength() < MIN_RSA_BITS) {
            throw refusal(
                    nameOf(ca) + " has an RSA key of fewer than " + MIN_RSA_BITS + " bits",
                    "use a CA with a longer key; " + RECIPE);
        }
    }

    private static void requireLink(X509Certificate ca, X509Certificate issuer) {
        if (ca.getSigAlgName().matches("(SHA1|MD.)with.*")) {
            throw refusal(
                    nameOf(ca) + " has a weak signature, " + ca.getSigAlgName(),
                    "reissue it with SHA-256");
        }
        AuthorityKeyIdentifier named =
                value(ca, Extension.authorityKeyIdentifier)
                        .map(AuthorityKeyIdentifier::getInstance)
                        .orElseThrow(() -> lacksAuthorityKeyId(ca));
        boolean otherKey =
                named.getKeyIdentifierOctets() != null
                        && value(issuer, Extension.subjectKeyIdentifier)
                                .map(id -> SubjectKeyIdentifier.getInstance(id).getKeyIdentifier())
                                .filter(id -> !Arrays.equals(id, named.getKeyIdentifierOctets()))
                                .isPresent();
        boolean otherSerial =
                named.getAuthorityCertSerialNumber() != null
                        && !named.getAuthorityCertSerialNumber().equals(issuer.getSerialNumber());
        if (otherKey || otherSerial) {
            throw lacksAuthorityKeyId(ca);
        }
    }

    /**
     * Checks names, path lengths and unknown critical extensions. The root is part of the path,
     * because Java ignores the constraints of a trust anchor.
     */
    private static void requireValidPath(
            List<X509Certificate> issued, X509Certificate root, Instant now)
            throws GeneralSecurityException {
        PKIXParameters rules = new PKIXParameters(Set.of(new TrustAnchor(root, null)));
        rules.setRevocationEnabled(false);
        rules.setPolicyQualifiersRejected(false);
        rules.setDate(Date.from(now));
        try {
            CertPathValidator.getInstance("PKIX")
                    .validate(
                            CertificateFactory.getInstance("X.509").generateCertPath(issued),
                            rules);
        } catch (CertPathValidatorException e) {
            throw refusal(
                    "clients would reject its certificates: " + e.getMessage(),
                    "check the chain's names, constraints and critical extensions; " + RECIPE);
        }
    }

    private static boolean isCritical(X509Certificate ca, ASN1ObjectIdentifier extension) {
        Set<String> critical = ca.getCriticalExtensionOIDs();
        return critical != null && critical.contains(extension.getId());
    }

    private static Optional<byte[]> value(X509Certificate ca, ASN1ObjectIdentifier extension) {
        return Optional.ofNullable(ca.getExtensionValue(extension.getId()))
                .map(wrapped -> ASN1OctetString.getInstance(wrapped).getOctets());
    }

    private static MirachException lacksAuthorityKeyId(X509Certificate ca) {
        return lacks(
                ca,
                "a non-critical authority key identifier that matches its issuer",
                "authorityKeyIdentifier=keyid");
    }

    private static MirachException lacks(X509Certificate ca, String what, String extension) {
        return refusal(
                nameOf(ca) + " lacks " + what + ", which clients such as Python 3.13 need",
                "reissue it with the extension " + extension + "; " + RECIPE);
    }

    private static String nameOf(X509Certificate ca) {
        return ca.getSubjectX500Principal().getName();
    }

    private static MirachException refusal(String why, String remedy) {
        return new MirachException(ErrorCode.INVALID_ARGUMENT, "this CA cannot be used: " + why)
                .withRemedy(remedy);
    }
}
