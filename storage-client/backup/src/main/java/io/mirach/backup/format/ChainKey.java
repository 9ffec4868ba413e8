package io.mirach.backup.format;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.util.HexFormat;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/** The secret from which the keys of a chain's objects are derived. Thread-safe. */
public final class ChainKey {
    private static final String HMAC = "HmacSHA256";

    private final SecretKeySpec secret;

    public ChainKey(byte[] secret) {
        this.secret = new SecretKeySpec(secret, HMAC);
    }

    byte[] derive(byte[] salt, String name) {
        try {
            Mac mac = Mac.getInstance(HMAC);
            mac.init(secret);
            mac.update(salt);
            return mac.doFinal(name.getBytes(StandardCharsets.UTF_8));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("every Java has " + HMAC, e);
        }
    }

    /** 32 hexadecimal digits that identify a text, and reveal nothing of it without the key. */
    public String tag(String text) {
        return HexFormat.of().formatHex(derive(new byte[0], "tag " + text), 0, 16);
    }
}
