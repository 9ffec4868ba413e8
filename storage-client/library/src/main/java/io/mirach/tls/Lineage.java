package io.mirach.tls;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.Key;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.interfaces.RSAKey;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.X509EncodedKeySpec;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * How a program that knows an earlier CA of a cluster recognises the present one. At a rotation the
 * old CA signs the key of the new one. A node's certificate has these steps among its names, as
 * {@code mirach://CLUSTER/lineage/KEY.SIGNATURE}, the oldest first.
 *
 * <p>Certificates cannot do this: a handshake has one short chain, and the chain of an operator's
 * CA must lead to the operator's root.
 */
public final class Lineage {
    /** Each takes 0.3 KB of a handshake, and 1.5 KB with large RSA keys. Java accepts 32 KB. */
    public static final int MAX_STEPS = 12;

    private static final Pattern NAME =
            Pattern.compile("mirach://[^/]+/lineage/([\\w-]+)\\.([\\w-]+)");
    private static final byte[] PURPOSE =
            "Mirach: the next CA\n".getBytes(StandardCharsets.US_ASCII);

    private Lineage() {}

    /** The name that says that {@code next} follows the CA with the key {@code old}. */
    public static String step(UUID clusterId, PrivateKey old, PublicKey next) {
        try {
            Signature signature = Signature.getInstance(algorithm(old));
            signature.initSign(old);
            signature.update(PURPOSE);
            signature.update(next.getEncoded());
            Base64.Encoder text = Base64.getUrlEncoder().withoutPadding();
            return "mirach://"
                    + clusterId
                    + "/lineage/"
                    + text.encodeToString(next.getEncoded())
                    + "."
                    + text.encodeToString(signature.sign());
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("cannot sign with the CA's key", e);
        }
    }

    /** The last key to which the steps among these names lead; {@code known} if none does. */
    static PublicKey follow(PublicKey known, List<String> names) {
        PublicKey reached = known;
        for (String name : names) {
            Matcher step = NAME.matcher(name);
            if (step.matches()) {
                reached = next(reached, step).orElse(reached);
            }
        }
        return reached;
    }

    private static Optional<PublicKey> next(PublicKey old, Matcher step) {
        try {
            byte[] key = Base64.getUrlDecoder().decode(step.group(1));
            Signature signature = Signature.getInstance(algorithm(old));
            signature.initVerify(old);
            signature.update(PURPOSE);
            signature.update(key);
            return signature.verify(Base64.getUrlDecoder().decode(step.group(2)))
                    ? Optional.of(decode(key))
                    : Optional.empty();
        } catch (GeneralSecurityException | IllegalArgumentException signedByAnother) {
            return Optional.empty();
        }
    }

    private static PublicKey decode(byte[] key) throws GeneralSecurityException {
        try {
            return KeyFactory.getInstance("EC").generatePublic(new X509EncodedKeySpec(key));
        } catch (InvalidKeySpecException notOnACurve) {
            return KeyFactory.getInstance("RSA").generatePublic(new X509EncodedKeySpec(key));
        }
    }

    /** How a CA with this key signs. */
    public static String algorithm(Key key) {
        return key instanceof RSAKey ? "SHA256withRSA" : "SHA256withECDSA";
    }
}
