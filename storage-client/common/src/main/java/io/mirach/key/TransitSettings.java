package io.mirach.key;

import io.mirach.config.CaFile;
import io.mirach.config.ConfigFile;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A key service, as a node's or a backup worker's configuration names it. */
public record TransitSettings(
        @Nullable String address,
        @Nullable String mount,
        @Nullable String tokenFile,
        @Nullable String ca,
        @Nullable String namespace) {
    /**
     * Fails as {@link ConfigFile#read} expects, and makes no request.
     *
     * @param section of the configuration file, for messages
     */
    public KeyHolder keys(String section) {
        String tokenKey = section + ".token-file";
        Path token = ConfigFile.path(tokenKey, ConfigFile.required(tokenKey, tokenFile));
        return new TransitKeys(
                new TransitService(
                        ConfigFile.required(section + ".address", address),
                        Objects.requireNonNullElse(mount, TransitKeys.KIND),
                        Optional.ofNullable(namespace),
                        new TokenFile(token)::read,
                        Optional.ofNullable(ca)
                                .map(file -> CaFile.read(ConfigFile.path(section + ".ca", file)))));
    }
}
