package io.mirach.tls;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.Signature;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.HexFormat;

/**
 * A certificate that only carries a key, since TLS shows no key without one. Nodes read nothing
 * else of it. The JDK cannot write certificates, so this is the DER of RFC 5280, 4.1, by hand.
 */
final class SelfSigned {
    private static final int INTEGER = 0x02;
    private static final int BIT_STRING = 0x03;
    private static final int UTF8_STRING = 0x0c;
    private static final int UTC_TIME = 0x17;
    private static final int GENERALIZED_TIME = 0x18;
    private static final int SEQUENCE = 0x30;
    private static final int SET = 0x31;
    private static final String OID_COMMON_NAME = "0603550403";
    private static final String OID_ECDSA_WITH_SHA256 = "06082a8648ce3d040302";

    private SelfSigned() {}

    static X509Certificate of(KeyPair key) {
        HexFormat hex = HexFormat.of();
        byte[] algorithm = der(SEQUENCE, hex.parseHex(OID_ECDSA_WITH_SHA256));
        byte[] commonName =
                der(SEQUENCE, hex.parseHex(OID_COMMON_NAME), text(UTF8_STRING, "not joined"));
        byte[] name = der(SEQUENCE, der(SET, commonName));
        byte[] always =
                der(
                        SEQUENCE,
                        text(UTC_TIME, "700101000000Z"),
                        text(GENERALIZED_TIME, "99991231235959Z"));
        byte[] serial = der(INTEGER, new byte[] {1});
        byte[] signed =
                der(SEQUENCE, serial, algorithm, name, always, name, key.getPublic().getEncoded());
        try {
            Signature signer = Signature.getInstance("SHA256withECDSA");
            signer.initSign(key.getPrivate());
            signer.update(signed);
            byte[] whole =
                    der(SEQUENCE, signed, algorithm, der(BIT_STRING, new byte[1], signer.sign()));
            return (X509Certificate)
                    CertificateFactory.getInstance("X.509")
                            .generateCertificate(new ByteArrayInputStream(whole));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("cannot sign a certificate", e);
        }
    }

    private static byte[] text(int tag, String text) {
        return der(tag, text.getBytes(StandardCharsets.UTF_8));
    }

    /** Of less than 64 KiB. */
    private static byte[] der(int tag, byte[]... parts) {
        ByteArrayOutputStream content = new ByteArrayOutputStream();
        for (byte[] part : parts) {
            content.writeBytes(part);
        }
        ByteArrayOutputStream value = new ByteArrayOutputStream();
        value.write(tag);
        if (content.size() > 0xff) {
            value.write(0x82);
            value.write(content.size() >> 8);
        } else if (content.size() > 0x7f) {
            value.write(0x81);
        }
        value.write(content.size());
        value.writeBytes(content.toByteArray());
        return value.toByteArray();
    }
}
