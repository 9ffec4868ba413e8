package io.mirach.nvme;

import io.mirach.model.ChapSecret;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.Arrays;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/** The hash functions of DH-HMAC-CHAP. */
enum ChapHash {
    SHA256(1, 32),
    SHA384(2, 48),
    SHA512(3, 64);

    /** NVMe's number. */
    final int id;

    final int bytes;

    ChapHash(int id, int bytes) {
        this.id = id;
        this.bytes = bytes;
    }

    /** The key with which the owner of that NQN proves a secret. */
    static byte[] keyOf(ChapSecret secret, String nqn) {
        return secret.hashId() == 0
                ? secret.key()
                : values()[secret.hashId() - 1].hmac(
                        secret.key(), (nqn + "NVMe-over-Fabrics").getBytes(StandardCharsets.UTF_8));
    }

    byte[] digest(byte[] message) {
        try {
            return MessageDigest.getInstance("SHA-" + 8 * bytes).digest(message);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this Java lacks " + this, e);
        }
    }

    byte[] hmac(byte[] key, byte[]... parts) {
        try {
            Mac mac = Mac.getInstance("Hmac" + this);
            mac.init(new SecretKeySpec(key, mac.getAlgorithm()));
            Arrays.stream(parts).forEach(mac::update);
            return mac.doFinal();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this Java lacks HMAC with " + this, e);
        }
    }
}
