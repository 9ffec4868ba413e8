package io.mirach.tls;

import java.io.ByteArrayInputStream;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECPrivateKey;
import java.security.spec.ECGenParameterSpec;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.X509EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Keys and certificates as text. What cannot be read fails with IllegalArgumentException. */
public final class Pem {
    private static final Pattern BLOCK =
            Pattern.compile("-----BEGIN ([A-Z ]+)-----([A-Za-z0-9+/=\\s]*+)-----END \\1-----");
    // PKCS #8 around an ECPrivateKey of RFC 5915, in DER. For one curve all lengths are fixed.
    private static final String P256_BEFORE_SECRET =
            "308187020100301306072a8648ce3d020106082a8648ce3d030107046d306b0201010420";
    private static final String P256_BEFORE_POINT = "a144034200";
    private static final int POINT_BYTES = 65;
    private static final byte[] NEWLINE = {'\n'};

    private Pem() {}

    /** A new key of the one kind that Mirach makes: P-256. */
    public static KeyPair newKey() {
        try {
            KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
            generator.initialize(new ECGenParameterSpec("secp256r1"));
            return generator.generateKeyPair();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("every Java has P-256", e);
        }
    }

    public static String of(PrivateKey key) {
        return block("PRIVATE KEY", key.getEncoded());
    }

    /**
     * Both halves of a {@link #newKey}, the private one as openssl writes it: GnuTLS cannot read
     * the JDK's form.
     */
    public static String of(KeyPair key) {
        byte[] encoded = key.getPublic().getEncoded();
        String secret = "%064x".formatted(((ECPrivateKey) key.getPrivate()).getS());
        String point =
                HexFormat.of().formatHex(encoded, encoded.length - POINT_BYTES, encoded.length);
        return block(
                        "PRIVATE KEY",
                        HexFormat.of()
                                .parseHex(P256_BEFORE_SECRET + secret + P256_BEFORE_POINT + point))
                + of(key.getPublic());
    }

    public static String of(PublicKey key) {
        return block("PUBLIC KEY", key.getEncoded());
    }

    public static String of(X509Certificate certificate) {
        try {
            return block("CERTIFICATE", certificate.getEncoded());
        } catch (CertificateException e) {
            throw new IllegalStateException("cannot write a certificate", e);
        }
    }

    public static String of(List<X509Certificate> certificates) {
        return certificates.stream().map(Pem::of).collect(Collectors.joining());
    }

    private static String block(String label, byte[] content) {
        return "-----BEGIN "
                + label
                + "-----\n"
                + Base64.getMimeEncoder(64, NEWLINE).encodeToString(content)
                + "\n-----END "
                + label
                + "-----\n";
    }

    /** All that the text has, in their order; perhaps none. */
    public static List<X509Certificate> certificates(String text) {
        List<X509Certificate> found = new ArrayList<>();
        try {
            for (byte[] content : blocks("CERTIFICATE", text)) {
                found.add(
                        (X509Certificate)
                                CertificateFactory.getInstance("X.509")
                                        .generateCertificate(new ByteArrayInputStream(content)));
            }
        } catch (CertificateException e) {
            throw new IllegalArgumentException("a certificate is damaged", e);
        }
        return List.copyOf(found);
    }

    /** Whether it names a CA that a cluster has made itself. This proves nothing. */
    public static boolean isOwnAuthority(X509Certificate certificate) {
        return certificate.getSubjectX500Principal().getName().startsWith("CN=Mirach CA ");
    }

    /** Names cannot tell: a CA may keep its name when it changes its key. */
    public static boolean isSignedBy(X509Certificate certificate, PublicKey issuer) {
        try {
            certificate.verify(issuer);
            return true;
        } catch (GeneralSecurityException another) {
            return false;
        }
    }

    /** One of P-256, as {@link #newKey} makes them. */
    public static PrivateKey privateKey(String text) {
        return privateKey(text, "EC");
    }

    public static PrivateKey privateKey(String text, String algorithm) {
        try {
            return KeyFactory.getInstance(algorithm)
                    .generatePrivate(new PKCS8EncodedKeySpec(one("PRIVATE KEY", text)));
        } catch (GeneralSecurityException e) {
            throw new IllegalArgumentException("the private key is damaged", e);
        }
    }

    /** One on an elliptic curve. */
    public static PublicKey publicKey(String text) {
        return publicKey(text, "EC");
    }

    public static PublicKey publicKey(String text, String algorithm) {
        try {
            return KeyFactory.getInstance(algorithm)
                    .generatePublic(new X509EncodedKeySpec(one("PUBLIC KEY", text)));
        } catch (GeneralSecurityException e) {
            throw new IllegalArgumentException("the public key is damaged", e);
        }
    }

    private static byte[] one(String label, String text) {
        return blocks(label, text).stream()
                .findFirst()
                .orElseThrow(
                        () -> new IllegalArgumentException("there is no " + label + " in PEM"));
    }

    private static List<byte[]> blocks(String label, String text) {
        return BLOCK.matcher(text)
                .results()
                .filter(block -> block.group(1).equals(label))
                .map(block -> Base64.getMimeDecoder().decode(block.group(2)))
                .toList();
    }
}
