package io.mirach.ops.disk;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.tls.Pem;
import io.mirach.tls.RecoveryKey;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.interfaces.RSAPrivateCrtKey;
import java.security.interfaces.RSAPublicKey;
import java.security.spec.RSAPublicKeySpec;
import java.util.Base64;
import javax.crypto.Cipher;

/** Both halves of a recovery key. The private one is stored only in the administrator's file. */
public final class RecoveryKeyPair {
    private static final int MAX_FILE_BYTES = 1 << 16;

    private final PrivateKey secret;
    private final RecoveryKey publicHalf;

    private RecoveryKeyPair(PrivateKey secret) throws GeneralSecurityException {
        if (!(secret instanceof RSAPrivateCrtKey whole)) {
            throw new IllegalArgumentException("the key lacks its public half");
        }
        this.secret = secret;
        this.publicHalf =
                new RecoveryKey(
                        (RSAPublicKey)
                                KeyFactory.getInstance("RSA")
                                        .generatePublic(
                                                new RSAPublicKeySpec(
                                                        whole.getModulus(),
                                                        whole.getPublicExponent())));
    }

    /** Takes some seconds. */
    static RecoveryKeyPair generate() {
        try {
            KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
            generator.initialize(RecoveryKey.BITS);
            return new RecoveryKeyPair(generator.generateKeyPair().getPrivate());
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("every Java has RSA", e);
        }
    }

    /** Fails with INVALID_ARGUMENT. The file may be a pipe. */
    public static RecoveryKeyPair read(Path file) {
        try (InputStream in = Files.newInputStream(file)) {
            String text = new String(in.readNBytes(MAX_FILE_BYTES), StandardCharsets.UTF_8);
            return new RecoveryKeyPair(Pem.privateKey(text, "RSA"));
        } catch (IOException | GeneralSecurityException | IllegalArgumentException e) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT,
                            "cannot read a recovery key from "
                                    + file
                                    + ": "
                                    + (e instanceof IOException ? e : e.getMessage()),
                            e)
                    .withRemedy("use an intact copy of the file mirach-recovery-ID.pem");
        }
    }

    public RecoveryKey publicHalf() {
        return publicHalf;
    }

    String pem() {
        return Pem.of(secret);
    }

    /** Returns the content of the disk's key file. */
    String unwrap(LuksHeader.Token token) throws IOException {
        try {
            return new String(
                    RecoveryKey.oaep(Cipher.DECRYPT_MODE, secret)
                            .doFinal(Base64.getDecoder().decode(token.wrapped())),
                    StandardCharsets.UTF_8);
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            throw new IOException("the recovery key or the disk's token is damaged", e);
        }
    }
}
