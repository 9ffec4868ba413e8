package io.mirach.model;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.Base64;
import java.util.regex.Pattern;
import java.util.zip.CRC32;

/**
 * A DH-HMAC-CHAP secret, as {@code nvme gen-dhchap-key} prints it. No message ever quotes it.
 *
 * @param text {@code DHHC-1:0H:BASE64:}, where the encoded key is followed by its CRC-32
 */
public record ChapSecret(String text) {
    private static final Pattern FORM =
            Pattern.compile(
                    "DHHC-1:0[0-3]:[A-Za-z0-9+/]{48}([A-Za-z0-9+/]{22}==|[A-Za-z0-9+/]{43}=)?:");

    public ChapSecret {
        if (!FORM.matcher(text).matches() || !text.substring(10).equals(encode(keyOf(text)))) {
            throw new IllegalArgumentException(
                    "not a valid DH-HMAC-CHAP secret; create one with 'nvme gen-dhchap-key'");
        }
    }

    public static ChapSecret random() {
        byte[] key = new byte[32];
        new SecureRandom().nextBytes(key);
        return new ChapSecret("DHHC-1:00:" + encode(key));
    }

    private static String encode(byte[] key) {
        CRC32 crc = new CRC32();
        crc.update(key);
        ByteBuffer bytes = ByteBuffer.allocate(key.length + 4).order(ByteOrder.LITTLE_ENDIAN);
        return Base64.getEncoder()
                        .encodeToString(bytes.put(key).putInt((int) crc.getValue()).array())
                + ":";
    }

    private static byte[] keyOf(String text) {
        byte[] bytes = Base64.getDecoder().decode(text.substring(10, text.length() - 1));
        return Arrays.copyOf(bytes, bytes.length - 4);
    }

    public byte[] key() {
        return keyOf(text);
    }

    /** NVMe's number of the hash that binds the key to its owner's NQN; 0 for none. */
    public int hashId() {
        return text.charAt(8) - '0';
    }

    @Override
    public String toString() {
        return "(secret)";
    }
}
