package io.mirach.cli.backup;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.backup.BackupClient;
import io.mirach.admin.backup.BackupPaths;
import io.mirach.admin.backup.StoredKeyView;
import io.mirach.backup.chain.StoreKeys;
import io.mirach.cli.ReadCommand;
import io.mirach.cli.Table;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mirach key usage}. */
@Command(
        name = "usage",
        description = {
            "List the key version that each chain in a backup store needs.",
            "This covers the backups of all clusters. With a store's address, it needs no cluster."
        },
        footer = {
            "",
            "Examples:",
            "  mirach key usage paris",
            "  mirach key usage /mnt/backups --keys /media/safe"
        })
final class KeyUsageCommand extends ReadCommand<List<StoredKeyView>> {
    @Parameters(paramLabel = "STORE", description = "The backup store's name, or its address.")
    String store = "";

    @Option(names = "--keys", paramLabel = "DIR", description = DirectStore.KEYS_HELP)
    Optional<Path> keys = Optional.empty();

    private boolean isAddress() {
        return Arguments.isAddress(store);
    }

    @Override
    protected AdminCall request() {
        if (isAddress()) {
            return AdminCall.get(BackupPaths.STORES);
        }
        Arguments.require(
                keys.isEmpty(),
                "--keys needs a store's address",
                "give the address, or omit --keys to use the workers' keys");
        return AdminCall.get(BackupPaths.filled(BackupPaths.STORED_KEYS, Arguments.name(store)));
    }

    @Override
    protected Optional<Supplier<List<StoredKeyView>>> withoutCluster() {
        return isAddress() ? Optional.of(this::read) : Optional.empty();
    }

    private List<StoredKeyView> read() {
        try (DirectStore direct = DirectStore.open(spec, store, keys)) {
            return new StoreKeys(direct.objects(), direct.keys())
                    .list(Optional.empty(), Integer.MAX_VALUE);
        }
    }

    @Override
    protected List<StoredKeyView> fetch(AdminClient client) {
        return new BackupClient(client).storedKeys(store);
    }

    @Override
    protected void print(List<StoredKeyView> chains, PrintWriter out) {
        Table table = new Table("CHAIN", "VOLUME", ">BACKUPS", "KEY", "VERSION", "STATE");
        Set<String> notes = new TreeSet<>();
        for (StoredKeyView chain : chains) {
            String key = chain.key().orElse("?");
            String version = chain.version().orElse("?");
            String state = "current";
            if (chain.problem().isPresent()) {
                state = "unknown";
                notes.add(chain.problem().get().message());
            } else if (chain.behind()) {
                state = "behind";
                notes.add("keep version " + version + " of key " + key + ": backups need it");
            }
            table.row(
                    chain.chain(),
                    chain.volume().orElse("?"),
                    chain.backups(),
                    key,
                    version,
                    state);
        }
        table.print(out, "");
        notes.forEach(out::println);
    }
}
