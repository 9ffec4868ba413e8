package io.mirach.server.metadata.trust;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mirach.tls.Pem;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.spec.X509EncodedKeySpec;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.regex.Pattern;
import javax.crypto.Cipher;
import javax.crypto.KeyAgreement;
import javax.crypto.Mac;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.NullMarked;

/**
 * Encrypts the secrets that the meta group keeps, as {@code sealed:KEY-ID:BASE64}. The cipher is
 * AES-256-GCM, and its nonce an HMAC of the text. So equal secrets are equal when sealed, and apply
 * compares them without the key. Immutable.
 */
@NullMarked
public final class SealingKey {
    private static final String PREFIX = "sealed:";
    private static final Pattern SEALED = Pattern.compile(PREFIX + "[0-9a-f]{16}:[A-Za-z0-9+/=]+");
    private static final String HMAC = "HmacSHA256";
    private static final int KEY_BYTES = 32;
    private static final int ID_BYTES = 8;
    private static final int NONCE_BYTES = 12;
    private static final int TAG_BITS = 128;

    private final byte[] key;
    private final String id;

    private SealingKey(byte[] key) {
        this.key = key;
        this.id = HexFormat.of().formatHex(derived("id"), 0, ID_BYTES);
    }

    public static SealingKey random() {
        byte[] key = new byte[KEY_BYTES];
        new SecureRandom().nextBytes(key);
        return new SealingKey(key);
    }

    public String id() {
        return id;
    }

    public static boolean isSealed(String stored) {
        return SEALED.matcher(stored).matches();
    }

    public static boolean isSealedBy(String keyId, String stored) {
        return stored.startsWith(PREFIX + keyId + ":");
    }

    public String seal(String secret) {
        return PREFIX + id + ":" + encrypt(secret.getBytes(UTF_8));
    }

    /** Fails with IllegalStateException unless this key has sealed exactly that. */
    public String open(String sealed) {
        return new String(decrypt(sealed.substring(sealed.lastIndexOf(':') + 1)), UTF_8);
    }

    /** This key, encrypted to a node's by ECDH with a key that is used once. */
    public String copyFor(PublicKey node) {
        KeyPair once = Pem.newKey();
        return Base64.getEncoder().encodeToString(once.getPublic().getEncoded())
                + ":"
                + agreed(once.getPrivate(), node, once.getPublic()).encrypt(key);
    }

    /** Fails with IllegalStateException unless the copy is for that node. */
    public static SealingKey ofCopy(String copy, PrivateKey node) {
        String[] parts = copy.split(":", 2);
        try {
            PublicKey once =
                    KeyFactory.getInstance("EC")
                            .generatePublic(
                                    new X509EncodedKeySpec(Base64.getDecoder().decode(parts[0])));
            return new SealingKey(agreed(node, once, once).decrypt(parts[1]));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("the copy of the sealing key is damaged", e);
        }
    }

    private static SealingKey agreed(PrivateKey own, PublicKey other, PublicKey once) {
        try {
            KeyAgreement agreement = KeyAgreement.getInstance("ECDH");
            agreement.init(own);
            agreement.doPhase(other, true);
            return new SealingKey(hmac(once.getEncoded(), agreement.generateSecret()));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("a node's key is not on the curve P-256", e);
        }
    }

    private String encrypt(byte[] plain) {
        byte[] nonce = Arrays.copyOf(hmac(derived("nonce"), plain), NONCE_BYTES);
        byte[] text = crypt(Cipher.ENCRYPT_MODE, nonce, plain);
        byte[] both = Arrays.copyOf(nonce, NONCE_BYTES + text.length);
        System.arraycopy(text, 0, both, NONCE_BYTES, text.length);
        return Base64.getEncoder().encodeToString(both);
    }

    private byte[] decrypt(String encrypted) {
        byte[] both = Base64.getDecoder().decode(encrypted);
        return crypt(
                Cipher.DECRYPT_MODE,
                Arrays.copyOf(both, NONCE_BYTES),
                Arrays.copyOfRange(both, NONCE_BYTES, both.length));
    }

    private byte[] crypt(int mode, byte[] nonce, byte[] input) {
        try {
            Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
            cipher.init(
                    mode,
                    new SecretKeySpec(derived("cipher"), "AES"),
                    new GCMParameterSpec(TAG_BITS, nonce));
            return cipher.doFinal(input);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("a sealed secret is damaged, or has another key", e);
        }
    }

    private byte[] derived(String purpose) {
        return hmac(key, ("Mirach sealing key: " + purpose).getBytes(UTF_8));
    }

    private static byte[] hmac(byte[] key, byte[] message) {
        try {
            Mac mac = Mac.getInstance(HMAC);
            mac.init(new SecretKeySpec(key, HMAC));
            return mac.doFinal(message);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("every Java has " + HMAC, e);
        }
    }
}
