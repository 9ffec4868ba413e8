package io.mirach.server;

import io.mirach.key.KeyVersion;
import io.mirach.key.KeyWrapper;
import io.mirach.key.TransitKeys;
import io.mirach.model.backup.WrappedKey;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.Base64;
import java.util.Optional;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/** Unwraps what Vault's transit engine has wrapped, with the exported first version of its key. */
final class ExportedVaultKey implements KeyWrapper {
    private static final int NONCE_BYTES = 12;

    private final SecretKeySpec key;

    ExportedVaultKey(Path base64) throws IOException {
        key = new SecretKeySpec(Base64.getDecoder().decode(Files.readString(base64)), "AES");
    }

    @Override
    public byte[] unwrap(WrappedKey wrapped) {
        byte[] sealed = Base64.getDecoder().decode(wrapped.wrapped().replace("vault:v1:", ""));
        try {
            Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
            cipher.init(
                    Cipher.DECRYPT_MODE, key, new GCMParameterSpec(128, sealed, 0, NONCE_BYTES));
            return cipher.doFinal(sealed, NONCE_BYTES, sealed.length - NONCE_BYTES);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    @Override
    public KeyVersion versionOf(WrappedKey wrapped) {
        return TransitKeys.versionIn(wrapped);
    }

    @Override
    public Optional<String> absence(String name) {
        return Optional.empty();
    }

    @Override
    public WrappedKey wrap(String name, byte[] plain) {
        throw new UnsupportedOperationException();
    }

    @Override
    public WrappedKey wrapLike(WrappedKey sample, byte[] plain) {
        throw new UnsupportedOperationException();
    }
}
