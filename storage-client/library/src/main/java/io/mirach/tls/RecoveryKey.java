package io.mirach.tls;

import io.mirach.model.trust.Sha256;
import io.mirach.model.trust.Trust;
import java.security.GeneralSecurityException;
import java.security.Key;
import java.security.interfaces.RSAPublicKey;
import java.security.spec.MGF1ParameterSpec;
import java.util.regex.Pattern;
import javax.crypto.Cipher;
import javax.crypto.spec.OAEPParameterSpec;
import javax.crypto.spec.PSource;
import org.jspecify.annotations.NullMarked;

/** The public half of the key that opens all encrypted disks of a cluster. */
@NullMarked
public record RecoveryKey(RSAPublicKey key) {
    public static final int BITS = 4096;

    /** What {@link #id} returns. */
    public static final Pattern ID = Pattern.compile("[0-9a-f]{16}");

    public RecoveryKey {
        if (key.getModulus().bitLength() != BITS) {
            throw new IllegalArgumentException("a recovery key has " + BITS + " bits");
        }
    }

    /** Fails with IllegalArgumentException unless the text has a public RSA key in PEM. */
    public static RecoveryKey parse(String pem) {
        return new RecoveryKey((RSAPublicKey) Pem.publicKey(pem, "RSA"));
    }

    public String pem() {
        return Pem.of(key);
    }

    /** What people call it by. */
    public String id() {
        return Trust.idOf(Sha256.ofKey(key));
    }

    /** Encrypts a disk's key. */
    public byte[] wrap(byte[] diskKey) {
        try {
            return oaep(Cipher.ENCRYPT_MODE, key).doFinal(diskKey);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("cannot encrypt with RSA-OAEP", e);
        }
    }

    /** With SHA-256 for both digests, as in openssl. Java's default for the mask is SHA-1. */
    public static Cipher oaep(int mode, Key key) throws GeneralSecurityException {
        Cipher cipher = Cipher.getInstance("RSA/ECB/OAEPPadding");
        cipher.init(
                mode,
                key,
                new OAEPParameterSpec(
                        "SHA-256", "MGF1", MGF1ParameterSpec.SHA256, PSource.PSpecified.DEFAULT));
        return cipher;
    }
}
