package io.mirach.server.cluster;

import io.mirach.model.trust.Sha256;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.tls.Keyring;
import io.mirach.tls.Pem;
import io.mirach.tls.PrivateFiles;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.PrivateKey;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * The keys that a rekey has taken from this node. One of them may be the last that opens the sealed
 * secrets, so they stay in the state-dir until the new key does. Blocks.
 */
@NullMarked
public final class FormerKeys {
    private static final String PREFIX = "former-key-";

    private FormerKeys() {}

    private static Path fileOf(Keyring keyring, String digest) {
        return keyring.folder().orElseThrow().resolve(PREFIX + digest + ".pem");
    }

    /** Before the present key is replaced. */
    public static void addPresent(Keyring keyring) {
        KeyPair key = keyring.key().orElseThrow();
        try {
            PrivateFiles.replace(fileOf(keyring, Sha256.ofKey(key.getPublic())), Pem.of(key));
        } catch (IOException e) {
            throw unusable(e);
        }
    }

    /** By their digests. */
    public static Map<String, PrivateKey> of(Keyring keyring) {
        Map<String, PrivateKey> keys = new HashMap<>();
        try (DirectoryStream<Path> files =
                Files.newDirectoryStream(keyring.folder().orElseThrow(), PREFIX + "*.pem")) {
            for (Path file : files) {
                PrivateFiles.readSecret(file)
                        .ifPresent(
                                pem ->
                                        keys.put(
                                                Sha256.ofKey(Pem.publicKey(pem)),
                                                Pem.privateKey(pem)));
            }
        } catch (IOException e) {
            throw unusable(e);
        }
        return keys;
    }

    public static void delete(Keyring keyring, String digest) {
        try {
            Files.deleteIfExists(fileOf(keyring, digest));
        } catch (IOException e) {
            throw unusable(e);
        }
    }

    private static MirachException unusable(IOException e) {
        return new MirachException(ErrorCode.INTERNAL, "cannot use the state-dir: " + e, e);
    }
}
