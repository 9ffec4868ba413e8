package io.mirach.server.security;

import io.mirach.server.metadata.trust.Authority;
import io.mirach.tls.Pem;
import java.math.BigInteger;
import java.security.KeyPair;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/** A CA of an operator's own PKI, with the certificates above it. */
record OperatorsCa(X500Name name, KeyPair key, String chain) {
    static OperatorsCa root() throws Exception {
        OperatorsCa bare = new OperatorsCa(new X500Name("CN=root"), Pem.newKey(), "");
        return bare.sign(bare.name, bare.key, 1);
    }

    /** All have one name, and may sign no further CA. */
    Authority issuing() throws Exception {
        return issuing(Pem.newKey());
    }

    Authority issuing(KeyPair own) throws Exception {
        return Certificates.imported(
                sign(new X500Name("CN=issuing"), own, 0).chain,
                Pem.of(own.getPrivate()),
                Instant.now());
    }

    private OperatorsCa sign(X500Name subject, KeyPair own, int pathLength) throws Exception {
        Instant now = Instant.now();
        JcaX509ExtensionUtils ids = new JcaX509ExtensionUtils();
        X509v3CertificateBuilder builder =
                new JcaX509v3CertificateBuilder(
                                name,
                                BigInteger.ONE,
                                Date.from(now.minusSeconds(60)),
                                Date.from(now.plus(Duration.ofDays(400))),
                                subject,
                                own.getPublic())
                        .addExtension(
                                Extension.basicConstraints, true, new BasicConstraints(pathLength))
                        .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign))
                        .addExtension(
                                Extension.subjectKeyIdentifier,
                                false,
                                ids.createSubjectKeyIdentifier(own.getPublic()))
                        .addExtension(
                                Extension.authorityKeyIdentifier,
                                false,
                                ids.createAuthorityKeyIdentifier(key.getPublic()));
        X509Certificate signed =
                new JcaX509CertificateConverter()
                        .getCertificate(
                                builder.build(
                                        new JcaContentSignerBuilder("SHA256withECDSA")
                                                .build(key.getPrivate())));
        return new OperatorsCa(subject, own, Pem.of(signed) + chain);
    }
}
