package io.mirach.ops.install;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.tls.Pem;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PublicKey;
import java.security.Signature;

/** The public key of whoever signs packages. */
record ReleaseKey(PublicKey key) {
    private static final String ALGORITHM = "Ed25519";
    private static final int MAX_FILE_BYTES = 65_536;

    /** Fails with INVALID_ARGUMENT. */
    static ReleaseKey read(Path file) {
        try (InputStream in = Files.newInputStream(file)) {
            // Without its zeroes, UTF-16 reads as ASCII.
            String text =
                    new String(in.readNBytes(MAX_FILE_BYTES), StandardCharsets.ISO_8859_1)
                            .replace("\0", "");
            return new ReleaseKey(Pem.publicKey(text, ALGORITHM));
        } catch (IOException | IllegalArgumentException e) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT,
                            e instanceof IOException
                                    ? "cannot read " + file
                                    : file + " holds no public Ed25519 key in PEM",
                            e)
                    .withRemedy(
                            "name the file that 'openssl pkey -pubout' made of the signing key");
        }
    }

    boolean hasSigned(byte[] content, byte[] signature) {
        try {
            Signature check = Signature.getInstance(ALGORITHM);
            check.initVerify(key);
            check.update(content);
            return check.verify(signature);
        } catch (GeneralSecurityException malformed) {
            return false;
        }
    }
}
