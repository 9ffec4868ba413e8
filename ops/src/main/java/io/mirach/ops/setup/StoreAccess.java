package io.mirach.ops.setup;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.mirach.admin.backup.AddStoreRequest;
import io.mirach.backup.BackupSettings;
import io.mirach.backup.store.HttpProxy;
import io.mirach.backup.store.ObjectStore;
import io.mirach.backup.store.S3Address;
import io.mirach.backup.store.S3Login;
import io.mirach.config.ConfigText;
import io.mirach.model.backup.BackupStore;
import io.mirach.model.trust.Sha256;
import io.mirach.ops.disk.NodeHost;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.tls.Pem;
import io.mirach.tls.PrivateFiles;
import java.io.Console;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Gives the backup worker access to a store: credentials for a bucket, or the right to write to a
 * directory.
 */
record StoreAccess(Service worker, String address, String defaultName) {
    private static final String ACCESS_KEY = "AWS_ACCESS_KEY_ID";
    private static final String SECRET_KEY = "AWS_SECRET_ACCESS_KEY";
    // The unit has its own /tmp, where backups would seem to succeed and then vanish.
    private static final List<String> HIDDEN =
            List.of("/home", "/root", "/run/user", "/tmp", "/var/tmp", "/dev");

    /** Fails with INVALID_ARGUMENT. */
    static StoreAccess of(Service worker, String address, boolean trial) throws IOException {
        if (!address.startsWith("/")) {
            return new StoreAccess(
                    worker, address.replaceFirst("/+$", ""), S3Address.parse(address).bucket());
        }
        if (!Files.isDirectory(Path.of(address))) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT, "there is no directory " + address)
                    .withRemedy("mount or create it first");
        }
        Path real = Path.of(address).toRealPath();
        if (!real.toString().matches("/[^\\p{Cntrl}\"\\\\%]+")
                || HIDDEN.stream().map(worker.machine().host()::file).anyMatch(real::startsWith)) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT,
                            "systemd cannot give the worker access to " + real)
                    .withRemedy(
                            "use a directory below /mnt or /srv, without quotes, backslashes or percent signs in its path");
        }
        worker.machine().requireLasting(real, trial);
        return new StoreAccess(worker, real.toString(), String.valueOf(real.getFileName()));
    }

    boolean isDirectory() {
        return address.startsWith("/");
    }

    /** Fails if the name belongs to another store, whose credentials must not be replaced. */
    AddStoreRequest request(Optional<String> wanted, List<BackupStore> known) {
        String name =
                wanted.or(
                                () ->
                                        known.stream()
                                                .filter(store -> store.address().equals(address))
                                                .map(BackupStore::name)
                                                .findFirst())
                        .orElse(defaultName);
        if (known.stream()
                .anyMatch(store -> store.name().equals(name) && !store.address().equals(address))) {
            throw new MirachException(
                            ErrorCode.CONFLICT, "the backup store " + name + " has another address")
                    .withRemedy("choose a name for this store with --name");
        }
        try {
            return new AddStoreRequest(name, address);
        } catch (IllegalArgumentException e) {
            throw new MirachException(ErrorCode.INVALID_ARGUMENT, String.valueOf(e.getMessage()), e)
                    .withRemedy("choose a name for this store with --name");
        }
    }

    void allowDirectory(String store) throws IOException, InterruptedException {
        NodeHost host = worker.machine().host();
        Path directory = Path.of(address);
        try (Stream<Path> entries = Files.list(directory)) {
            if (entries.allMatch(entry -> entry.endsWith("lost+found"))) {
                host.giveToNode(directory);
            }
        } catch (FileSystemException refused) {
            // NFS may refuse root and still admit the worker, whose test of the store decides.
            worker.machine().tell("warning: cannot change the owner of " + refused.getMessage());
        }
        // The name follows the path, so a file that exists is either right or the operator's.
        Path dropIn =
                host.file(
                        "/etc/systemd/system/"
                                + worker.unit()
                                + ".service.d/"
                                + store
                                + "-"
                                + Sha256.ofText(address).substring(0, 8)
                                + ".conf");
        if (!Files.exists(dropIn)) {
            worker.write(dropIn, "[Service]\nReadWritePaths=\"-" + address + "\"\n");
        }
        host.run("systemctl", "daemon-reload");
    }

    /**
     * Tries the credentials first, so that wrong ones never replace those that work.
     *
     * @param entry the store's part of the worker's settings, which this fills in
     */
    void saveCredentials(String store, ObjectNode entry) throws IOException, InterruptedException {
        Machine machine = worker.machine();
        Path directory = machine.host().file("/etc/mirach/credentials");
        Path file = directory.resolve(store);
        Map<String, String> variables = new HashMap<>(machine.context().environment());
        variables.values().removeIf(String::isBlank);
        S3Login login =
                login(
                        variables,
                        entry.has("credentials-file")
                                ? PrivateFiles.readSecret(file)
                                : Optional.empty());
        Map<String, String> secrets =
                new TreeMap<>(Map.of(ACCESS_KEY, login.accessKey(), SECRET_KEY, login.secretKey()));
        login.sessionToken().ifPresent(token -> secrets.put("AWS_SESSION_TOKEN", token));
        String region =
                variables.getOrDefault(
                        "AWS_REGION",
                        variables.getOrDefault(
                                "AWS_DEFAULT_REGION", entry.path("region").asText()));
        String authority = variables.getOrDefault("AWS_CA_BUNDLE", entry.path("ca").asText());

        Map<String, String> trial = new HashMap<>(secrets);
        trial.putAll(Map.of("AWS_REGION", region, "AWS_CA_BUNDLE", authority));
        Path proxyFile = directory.resolve(store + "@proxy");
        Optional<String> proxy =
                proxy(
                        variables,
                        entry.has("proxy-file")
                                ? PrivateFiles.readSecret(proxyFile)
                                : Optional.empty());
        proxy.ifPresent(url -> trial.put(HttpProxy.VARIABLE, url));
        machine.tell("trying the credentials");
        try (ObjectStore objects =
                BackupSettings.ofEnvironment(Optional.empty(), trial).open(store, address)) {
            objects.list("probe/");
        }
        if (login.sessionToken().isPresent()) {
            machine.tell(
                    "warning: these credentials are temporary; replace "
                            + file
                            + " before they expire");
        }

        machine.makePrivate(directory);
        PrivateFiles.replace(
                file,
                secrets.entrySet().stream()
                        .map(each -> each.getKey() + "=\"" + each.getValue() + "\"\n")
                        .collect(Collectors.joining()));
        entry.put("credentials-file", file.toString());
        if (proxy.isPresent()) {
            PrivateFiles.replace(proxyFile, proxy.get().strip() + "\n");
            entry.put("proxy-file", proxyFile.toString());
        }
        if (!region.isEmpty()) {
            entry.put("region", region);
        }
        if (!authority.isEmpty()) {
            // The service may be unable to read the original, which may also hold a private key.
            Path copy = machine.host().file("/etc/mirach/store-" + store + ".ca.pem");
            worker.write(
                    copy,
                    Pem.certificates(ConfigText.read(Path.of(authority))).stream()
                            .map(Pem::of)
                            .collect(Collectors.joining()));
            entry.put("ca", copy.toString());
        }
    }

    /** The worker's service does not inherit this command's variables. */
    private Optional<String> proxy(Map<String, String> variables, Optional<String> saved) {
        return Optional.ofNullable(variables.get(HttpProxy.VARIABLE))
                .or(() -> saved)
                .or(
                        () ->
                                HttpProxy.ofEnvironment(
                                                variables, S3Address.parse(address).endpoint())
                                        .map(HttpProxy::secretUrl));
    }

    private S3Login login(Map<String, String> variables, Optional<String> saved) {
        if (variables.containsKey(ACCESS_KEY) || variables.containsKey(SECRET_KEY)) {
            return S3Login.of(variables, "the environment");
        }
        if (saved.isPresent()) {
            return S3Login.parse(saved.get(), "the worker's credentials file");
        }
        Console console = System.console();
        if (console == null || !worker.machine().context().terminal()) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT,
                            "there are no credentials for S3, and no terminal to ask for them")
                    .withRemedy("set " + ACCESS_KEY + " and " + SECRET_KEY);
        }
        String access = Objects.requireNonNullElse(console.readLine("S3 access key ID: "), "");
        char[] secret =
                Objects.requireNonNullElse(
                        console.readPassword("S3 secret access key: "), new char[0]);
        return S3Login.of(
                Map.of(ACCESS_KEY, access.strip(), SECRET_KEY, new String(secret).strip()),
                "the input");
    }
}
