package io.mirach.backup;

import io.mirach.backup.store.DirectoryStore;
import io.mirach.backup.store.HttpProxy;
import io.mirach.backup.store.ObjectStore;
import io.mirach.backup.store.PatientStore;
import io.mirach.backup.store.S3Address;
import io.mirach.backup.store.S3Login;
import io.mirach.backup.store.S3Store;
import io.mirach.config.CaFile;
import io.mirach.config.ConfigFile;
import io.mirach.key.KeyFiles;
import io.mirach.key.KeyHolder;
import io.mirach.key.KeyVersion;
import io.mirach.key.KeyWrapper;
import io.mirach.key.TransitKeys;
import io.mirach.key.TransitService;
import io.mirach.key.TransitSettings;
import io.mirach.model.backup.WrappedKey;
import io.mirach.os.Deadline;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.tls.PrivateFiles;
import java.io.IOException;
import java.net.URI;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * How this process reaches backup stores and wrapping keys. Files with secrets are read at each
 * use, so they may be replaced at any time. Thread-safe.
 */
public final class BackupSettings {
    private static final Logger LOG = LoggerFactory.getLogger(BackupSettings.class);

    /** The section {@code backups} of a gateway's configuration. */
    public record Content(
            @Nullable String keys,
            @Nullable TransitSettings transit,
            @Nullable Map<String, Store> stores) {}

    /** The way into an S3 store. */
    public record Store(
            @Nullable String credentialsFile,
            @Nullable String region,
            @Nullable String ca,
            @Nullable String proxy,
            @Nullable String proxyFile) {}

    private record Access(
            Supplier<S3Login> login,
            Optional<String> region,
            Optional<TrustManager> trust,
            Function<URI, Optional<HttpProxy>> proxy) {
        Access {
            if (!region.stream().allMatch(name -> name.matches("[A-Za-z0-9][A-Za-z0-9-]{0,62}"))) {
                throw new MirachException(
                        ErrorCode.INVALID_CONFIG, "a store's region is a name such as eu-west-3");
            }
        }
    }

    private final Function<String, Access> stores;
    private final Supplier<KeyHolder> files;
    private final Supplier<KeyHolder> transit;

    private BackupSettings(
            Function<String, Access> stores,
            Supplier<KeyHolder> files,
            Supplier<KeyHolder> transit) {
        this.stores = stores;
        this.files = files;
        this.transit = transit;
    }

    /** A worker's. Fails as {@link ConfigFile#read} expects, and makes no request. */
    public static BackupSettings of(Content content) {
        Map<String, Access> stores = new HashMap<>();
        if (content.stores() != null) {
            content.stores()
                    .forEach(
                            (name, store) ->
                                    stores.put(name, access("backups.stores." + name, store)));
        }
        Optional<KeyHolder> files = path("backups.keys", content.keys()).map(KeyFiles::new);
        Optional<KeyHolder> transit =
                Optional.ofNullable(content.transit())
                        .map(written -> written.keys("backups.transit"));
        return new BackupSettings(
                name ->
                        Optional.ofNullable(stores.get(name))
                                .orElseThrow(
                                        () ->
                                                unset(
                                                        ErrorCode.STORE_FAILED,
                                                        "credentials for store " + name,
                                                        "backups.stores."
                                                                + name
                                                                + ".credentials-file")),
                () ->
                        files.orElseThrow(
                                () ->
                                        unset(
                                                ErrorCode.KEY_UNAVAILABLE,
                                                "folder of keys",
                                                "backups.keys")),
                () ->
                        transit.orElseThrow(
                                () ->
                                        unset(
                                                ErrorCode.KEY_UNAVAILABLE,
                                                "key service",
                                                "backups.transit")));
    }

    private static MirachException unset(ErrorCode code, String what, String key) {
        return new MirachException(code, "the backup worker has no " + what)
                .withRemedy("set " + key + " in each worker's configuration, and restart it");
    }

    private static Access access(String key, Store store) {
        Path file =
                requiredPath(
                        key + ".credentials-file",
                        ConfigFile.required(key, store).credentialsFile());
        return new Access(
                () -> S3Login.parse(secret(file, ErrorCode.STORE_FAILED), file.toString()),
                Optional.ofNullable(store.region()),
                path(key + ".ca", store.ca()).map(CaFile::read),
                proxy(key, store));
    }

    private static Function<URI, Optional<HttpProxy>> proxy(String key, Store store) {
        Optional<Path> file = path(key + ".proxy-file", store.proxyFile());
        if (store.proxy() == null) {
            return endpoint ->
                    file.isPresent()
                            ? HttpProxy.ofSetting(
                                    file.get().toString(),
                                    secret(file.get(), ErrorCode.STORE_FAILED))
                            : HttpProxy.ofEnvironment(System.getenv(), endpoint);
        }
        if (file.isPresent()) {
            throw new MirachException(
                    ErrorCode.INVALID_CONFIG, key + " has both proxy and proxy-file");
        }
        Optional<HttpProxy> proxy = HttpProxy.ofSetting(key + ".proxy", store.proxy());
        return endpoint -> proxy;
    }

    private static Path requiredPath(String key, @Nullable String text) {
        return ConfigFile.path(key, ConfigFile.required(key, text));
    }

    private static Optional<Path> path(String key, @Nullable String text) {
        return Optional.ofNullable(text).map(written -> ConfigFile.path(key, written));
    }

    /**
     * A command's, from the variables of AWS's and Vault's own tools. Each is read only if needed.
     */
    public static BackupSettings ofEnvironment(Optional<Path> keyFolder, Map<String, String> env) {
        Optional<KeyHolder> files = keyFolder.map(KeyFiles::new);
        return new BackupSettings(
                name -> {
                    S3Login login = S3Login.of(env, "the environment");
                    return new Access(
                            () -> login,
                            variable(env, "AWS_REGION")
                                    .or(() -> variable(env, "AWS_DEFAULT_REGION")),
                            variable(env, "AWS_CA_BUNDLE").map(Path::of).map(CaFile::read),
                            endpoint ->
                                    variable(env, HttpProxy.VARIABLE)
                                            .map(
                                                    text ->
                                                            HttpProxy.ofSetting(
                                                                    HttpProxy.VARIABLE, text))
                                            .orElseGet(
                                                    () -> HttpProxy.ofEnvironment(env, endpoint)));
                },
                () ->
                        files.orElseThrow(
                                () ->
                                        new MirachException(
                                                        ErrorCode.KEY_UNAVAILABLE,
                                                        "the key is a file, and no folder of keys is given")
                                                .withRemedy(
                                                        "name the folder of the key file with --keys FOLDER")),
                () -> transitOf(env));
    }

    /** From the variables of Vault's own tools. */
    public static TransitKeys transitOf(Map<String, String> env) {
        Optional<String> address = variable(env, "VAULT_ADDR");
        Optional<String> token = variable(env, "VAULT_TOKEN");
        if (address.isEmpty() || token.isEmpty()) {
            throw new MirachException(
                            ErrorCode.KEY_UNAVAILABLE, "this needs a login to the key service")
                    .withRemedy("set VAULT_ADDR and VAULT_TOKEN");
        }
        try {
            return new TransitKeys(
                    new TransitService(
                            address.get(),
                            variable(env, "VAULT_TRANSIT_MOUNT").orElse(TransitKeys.KIND),
                            variable(env, "VAULT_NAMESPACE"),
                            token::get,
                            variable(env, "VAULT_CACERT").map(Path::of).map(CaFile::read)));
        } catch (IllegalArgumentException wrong) {
            throw new MirachException(ErrorCode.INVALID_CONFIG, wrong.getMessage(), wrong)
                    .withRemedy("check VAULT_ADDR, VAULT_TRANSIT_MOUNT and VAULT_NAMESPACE");
        }
    }

    private static Optional<String> variable(Map<String, String> env, String name) {
        return Optional.ofNullable(env.get(name)).filter(value -> !value.isBlank());
    }

    private static String secret(Path file, ErrorCode code) {
        try {
            return PrivateFiles.readSecret(file)
                    .orElseThrow(() -> new NoSuchFileException(file.toString()));
        } catch (IOException failure) {
            throw new MirachException(
                            code, "cannot read credentials: " + Deadline.why(failure), failure)
                    .withRemedy("put them into " + file + ", for the worker's user alone");
        } catch (MirachException open) {
            throw new MirachException(code, open.getMessage(), open).withRemedy(open.remedy());
        }
    }

    /**
     * Makes no request. Keep the store for further use: it limits the requests that hang. A
     * malformed address fails with INVALID_ARGUMENT.
     */
    public ObjectStore open(String storeName, String address) {
        ObjectStore store = connect(storeName, address);
        return store instanceof S3Store ? PatientStore.ofWorker(store, LOG::warn) : store;
    }

    /** The same for a command without a cluster, which also waits out outages and says so. */
    public ObjectStore openDirectly(String address, Consumer<String> messages) {
        return PatientStore.ofCommand(connect("store", address), messages);
    }

    private ObjectStore connect(String storeName, String address) {
        if (address.startsWith("/")) {
            return new DirectoryStore(Path.of(address));
        }
        S3Address place = S3Address.parse(address);
        Access access = stores.apply(storeName);
        return new S3Store(
                place,
                access.login(),
                access.region(),
                access.trust(),
                access.proxy().apply(place.endpoint()));
    }

    /** For the key officer: the holder of a key, or of a kind of keys. */
    public KeyHolder holder(String keyOrKind) {
        return keyOrKind.startsWith(KeyFiles.KIND) ? files.get() : transit.get();
    }

    /** For keys of both kinds. */
    public KeyWrapper keys() {
        return new KeyWrapper() {
            @Override
            public WrappedKey wrap(String key, byte[] plain) {
                return holder(key).wrap(key, plain);
            }

            @Override
            public WrappedKey wrapLike(WrappedKey sample, byte[] plain) {
                return holder(sample.key()).wrapLike(sample, plain);
            }

            @Override
            public KeyVersion versionOf(WrappedKey wrapped) {
                return holder(wrapped.key()).versionOf(wrapped);
            }

            @Override
            public byte[] unwrap(WrappedKey wrapped) {
                return holder(wrapped.key()).unwrap(wrapped);
            }

            @Override
            public Optional<String> absence(String key) {
                return holder(key).absence(key);
            }
        };
    }
}
