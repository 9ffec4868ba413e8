package io.mirach.server.security;

import io.mirach.tls.RecoveryKey;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.interfaces.RSAPublicKey;
import java.security.spec.RSAKeyGenParameterSpec;
import java.security.spec.RSAPublicKeySpec;

/** Recovery keys without a private half, which a cluster never sees. */
public final class RecoveryKeys {
    private RecoveryKeys() {}

    public static RecoveryKey publicHalf(long number) {
        BigInteger modulus = BigInteger.valueOf(2 * number + 1).setBit(RecoveryKey.BITS - 1);
        try {
            return new RecoveryKey(
                    (RSAPublicKey)
                            KeyFactory.getInstance("RSA")
                                    .generatePublic(
                                            new RSAPublicKeySpec(
                                                    modulus, RSAKeyGenParameterSpec.F4)));
        } catch (GeneralSecurityException e) {
            throw new AssertionError(e);
        }
    }
}
