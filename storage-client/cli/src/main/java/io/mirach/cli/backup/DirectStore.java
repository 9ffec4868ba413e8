package io.mirach.cli.backup;

import io.mirach.admin.backup.StoredChainView;
import io.mirach.backup.BackupSettings;
import io.mirach.backup.chain.Catalog;
import io.mirach.backup.store.ObjectStore;
import io.mirach.backup.store.StoreIdentity;
import io.mirach.cli.MirachCommand;
import io.mirach.key.KeyWrapper;
import io.mirach.protocol.MirachException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import picocli.CommandLine.Model.CommandSpec;

/** A backup store that this process reads itself, with the user's keys and credentials. */
record DirectStore(ObjectStore objects, KeyWrapper keys) implements AutoCloseable {
    static final String KEYS_HELP =
            "The directory of key files, for use without a cluster. S3 credentials come from"
                    + " the AWS_* environment variables, and Vault's from VAULT_*.";

    static DirectStore open(CommandSpec spec, String address, Optional<Path> keyFolder) {
        BackupSettings settings =
                BackupSettings.ofEnvironment(
                        keyFolder.map(Path::toAbsolutePath),
                        MirachCommand.contextOf(spec).environment());
        KeyWrapper keys = settings.keys();
        Consumer<String> warn = warnings(spec.commandLine().getErr());
        ObjectStore objects =
                settings.openDirectly(
                        address.contains("://")
                                ? address
                                : Path.of(address).toAbsolutePath().normalize().toString(),
                        warn);
        try {
            StoreIdentity.requireReadable(objects, Optional.empty()).ifPresent(warn);
        } catch (MirachException e) {
            objects.close();
            throw e;
        }
        return new DirectStore(objects, keys);
    }

    static Consumer<String> warnings(PrintWriter err) {
        return message -> {
            err.println("warning: " + message);
            err.flush();
        };
    }

    Catalog catalog() {
        return new Catalog(objects, keys);
    }

    List<StoredChainView> chains() {
        return catalog().chains(Optional.empty(), Integer.MAX_VALUE);
    }

    @Override
    public void close() {
        objects.close();
    }
}
