package io.mirach.cli.backup;

import com.fasterxml.jackson.annotation.JsonValue;
import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.Routes;
import io.mirach.admin.backup.BackupClient;
import io.mirach.admin.backup.BackupPaths;
import io.mirach.admin.backup.BackupView;
import io.mirach.admin.backup.ChainView;
import io.mirach.admin.backup.StoredChainView;
import io.mirach.admin.backup.UnprotectedView;
import io.mirach.cli.ByteSize;
import io.mirach.cli.ReadCommand;
import io.mirach.cli.Table;
import io.mirach.cli.Wording;
import io.mirach.model.backup.Backup;
import io.mirach.model.backup.ChainRecord;
import io.mirach.model.backup.Problem;
import io.mirach.model.backup.SavedVolume;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mirach backup ls}. */
@Command(
        name = "ls",
        description = {
            "List the backup chains, or the backups of a volume.",
            "A chain is a series of backups of one volume in one store."
        },
        footer = {
            "",
            "Examples:",
            "  mirach backup ls",
            "  mirach backup ls vm1",
            "  mirach backup ls --missing",
            "  mirach backup ls --from paris                         also those of other clusters",
            "  mirach backup ls vm1 --from /mnt/backups --keys DIR   without a cluster"
        })
final class BackupListCommand extends ReadCommand<BackupListCommand.Shown> {
    /** JSON has the rows alone. */
    record Shown(@JsonValue List<?> rows, Consumer<PrintWriter> printer) {}

    /** A backup, and where it is. */
    record Listed(String store, UUID chain, BackupView backup) {}

    @Parameters(paramLabel = BackupSource.LABEL, arity = "0..1", description = BackupSource.HELP)
    Optional<String> source = Optional.empty();

    @Option(
            names = "--from",
            paramLabel = "STORE",
            description =
                    "List the contents of this store. With an address instead of a name,"
                            + " no cluster is needed.")
    Optional<String> from = Optional.empty();

    @Option(names = "--keys", paramLabel = "DIR", description = DirectStore.KEYS_HELP)
    Optional<Path> keys = Optional.empty();

    @Option(names = "--missing", description = "List the volumes that have no backups.")
    boolean missing;

    private Optional<BackupSource> source() {
        return source.map(text -> BackupSource.parse(text).from(from));
    }

    private Optional<String> store() {
        return source().flatMap(BackupSource::store).or(() -> from);
    }

    @Override
    protected AdminCall request() {
        Arguments.require(
                !missing || (source.isEmpty() && from.isEmpty()),
                "--missing is for all volumes and stores",
                "mirach backup ls --missing");
        Arguments.require(
                keys.isEmpty() || store().filter(Arguments::isAddress).isPresent(),
                "--keys is for a store that is read without a cluster",
                "give its address: --from ADDRESS");
        return AdminCall.get(
                from.filter(store -> !Arguments.isAddress(store))
                        .map(store -> Routes.path(BackupPaths.STORED_CHAINS, Arguments.name(store)))
                        .orElse(missing ? BackupPaths.UNPROTECTED : BackupPaths.CHAINS));
    }

    @Override
    protected Optional<Supplier<Shown>> withoutCluster() {
        return store().filter(Arguments::isAddress)
                .map(
                        address ->
                                () -> {
                                    try (DirectStore store =
                                            DirectStore.open(spec, address, keys)) {
                                        return stored(
                                                address, store.chains(), store.catalog()::backups);
                                    }
                                });
    }

    @Override
    protected Shown fetch(AdminClient admin) {
        BackupClient client = new BackupClient(admin);
        if (missing) {
            return shown(client.unprotected(), BackupListCommand::printMissing);
        }
        Optional<BackupSource> meant = source();
        if (from.isPresent()
                || (store().isPresent()
                        && client.chains().stream().noneMatch(meant.orElseThrow()::means))) {
            String store = Arguments.name(store().orElseThrow());
            return stored(
                    store, client.storedChains(store), chain -> client.storedBackups(store, chain));
        }
        if (meant.isEmpty()) {
            return shown(
                    client.chains().stream()
                            .sorted(
                                    Comparator.comparing(ChainView::volume)
                                            .thenComparing(ChainView::begunAtMs))
                            .toList(),
                    this::printChains);
        }
        List<Listed> rows = new ArrayList<>();
        List<ChainView> chains = meant.get().chains(client);
        for (ChainView chain : chains) {
            client.backups(chain.id())
                    .forEach(backup -> rows.add(new Listed(chain.store(), chain.id(), backup)));
        }
        return new Shown(
                rows,
                out -> {
                    printBackups(rows, out);
                    chains.forEach(chain -> BackupWording.printGrace(chain, out));
                });
    }

    private Shown stored(
            String store, List<StoredChainView> chains, Function<UUID, List<BackupView>> backups) {
        if (source.isEmpty()) {
            return shown(
                    chains.stream()
                            .sorted(Comparator.comparing(chain -> chain.volumeName().orElse("")))
                            .toList(),
                    BackupListCommand::printStored);
        }
        BackupSource meant = source().orElseThrow();
        List<Listed> rows = new ArrayList<>();
        for (StoredChainView chain : chains.stream().filter(meant::means).toList()) {
            backups.apply(chain.id())
                    .forEach(backup -> rows.add(new Listed(store, chain.id(), backup)));
        }
        if (rows.isEmpty()) {
            throw notFound(meant, chains);
        }
        PrintWriter err = spec.commandLine().getErr();
        chains.stream()
                .filter(chain -> chain.volumeName().isEmpty())
                .forEach(chain -> BackupWording.print("chain " + chain.id(), chain.problem(), err));
        err.flush();
        rows.sort(Comparator.comparingLong(row -> row.backup().takenAtMs()));
        return shown(rows, BackupListCommand::printBackups);
    }

    private static MirachException notFound(BackupSource meant, List<StoredChainView> chains) {
        return new MirachException(
                        ErrorCode.NO_SUCH_BACKUP,
                        "found no backup of "
                                + meant
                                + (chains.stream().anyMatch(chain -> chain.problem().isPresent())
                                        ? ", but some chains cannot be read"
                                        : ""))
                .withRemedy("mirach backup ls --from " + meant.store().orElse("STORE"));
    }

    private static <T> Shown shown(List<T> rows, BiConsumer<List<T>, PrintWriter> printer) {
        return new Shown(rows, out -> printer.accept(rows, out));
    }

    @Override
    protected void print(Shown shown, PrintWriter out) {
        shown.printer().accept(out);
    }

    private void printChains(List<ChainView> chains, PrintWriter out) {
        Table table =
                new Table("VOLUME", "STORE", "STATE", ">BACKUPS", ">AGE", "CHAIN", "SCHEDULE");
        for (ChainView chain : chains) {
            table.row(
                    chain.volume(),
                    chain.store(),
                    state(chain),
                    chain.backups(),
                    chain.newest()
                            .map(newest -> BackupWording.age(newest.takenAtMs(), nowMs()))
                            .orElse(""),
                    chain.id(),
                    BackupWording.of(chain.rules())
                            + BackupWording.expiry(chain)
                            + (chain.policies().isEmpty()
                                    ? ""
                                    : "; policy " + String.join(", ", chain.policies()))
                            + (chain.together().isEmpty()
                                    ? ""
                                    : "; with " + String.join(", ", chain.together())));
        }
        table.print(out, "");
        for (ChainView chain : chains) {
            chain.progress()
                    .ifPresent(
                            job ->
                                    out.println(
                                            "backing up "
                                                    + BackupSource.of(chain)
                                                    + ": "
                                                    + BackupWording.of(job)));
            chain.upkeepProgress()
                    .ifPresent(
                            job ->
                                    out.println(
                                            "upkeep of "
                                                    + BackupSource.of(chain)
                                                    + ": "
                                                    + BackupWording.of(job)));
            BackupWording.printGrace(chain, out);
            BackupWording.print(
                    BackupSource.of(chain), chain.problem().or(chain::upkeepProblem), out);
        }
    }

    private static String state(ChainView chain) {
        if (chain.state() == ChainView.State.SCHEDULED && chain.successor().isPresent()) {
            return "SPLIT_BRAIN";
        }
        if (chain.newest().filter(BackupView::damaged).isPresent()) {
            return "DAMAGED";
        }
        return (chain.late() ? "LATE" : chain.state().name())
                + (chain.damaged().isEmpty() ? "" : "," + chain.damaged().size() + "_DAMAGED");
    }

    private static void printBackups(List<Listed> rows, PrintWriter out) {
        Table table =
                new Table(
                        ">NUMBER",
                        "TAKEN",
                        ">SIZE",
                        ">DATA",
                        ">ADDED",
                        "LOCKED UNTIL",
                        "VERIFIED",
                        "STORE",
                        "CHAIN");
        for (Listed row : rows) {
            BackupView backup = row.backup();
            table.row(
                    backup.number(),
                    BackupWording.momentIfAny(backup.takenAtMs()),
                    ByteSize.format(backup.sizeBytes()),
                    ByteSize.format(backup.dataBytes()),
                    ByteSize.format(backup.addedBytes()),
                    BackupWording.momentIfAny(backup.lockedUntilMs()),
                    backup.damaged() ? "DAMAGED" : BackupWording.momentIfAny(backup.verifiedAtMs()),
                    row.store(),
                    row.chain());
        }
        table.print(out, "");
    }

    private static void printStored(List<StoredChainView> chains, PrintWriter out) {
        Table table =
                new Table("VOLUME", "PROJECT", ">SIZE", ">BACKUPS", "NEWEST", "CHAIN", "NOTE");
        for (StoredChainView chain : chains) {
            Optional<SavedVolume> volume = chain.newest().map(Backup::volume);
            table.row(
                    chain.volumeName().orElse("?"),
                    volume.map(its -> its.labels().project()).orElse(""),
                    volume.map(its -> ByteSize.format(its.sizeBytes())).orElse(""),
                    chain.backups(),
                    chain.newest().map(Backup::takenAtMs).map(Wording::moment).orElse(""),
                    chain.id(),
                    chain.record().map(BackupListCommand::note).orElse(""));
        }
        table.print(out, "");
        chains.forEach(chain -> BackupWording.print("chain " + chain.id(), chain.problem(), out));
    }

    private static String note(ChainRecord record) {
        List<String> notes = new ArrayList<>();
        if (!record.status().named()) {
            notes.add("deleted");
        } else if (record.status().end().isPresent()) {
            notes.add("ended");
        }
        record.formerNames().stream()
                .reduce((older, newer) -> newer)
                .ifPresent(former -> notes.add("formerly " + former.name()));
        return String.join(", ", notes);
    }

    private static void printMissing(List<UnprotectedView> volumes, PrintWriter out) {
        Table table = new Table("VOLUME", "PROJECT", ">SIZE", "WHY");
        volumes.forEach(
                volume ->
                        table.row(
                                volume.volume(),
                                volume.project(),
                                ByteSize.format(volume.sizeBytes()),
                                volume.problem()
                                        .map(Problem::message)
                                        .orElse(
                                                volume.scheduled()
                                                        ? "awaits its first backup"
                                                        : "no schedule")));
        table.print(out, "");
    }

    static MirachException noneIn(String store) {
        return new MirachException(ErrorCode.NO_SUCH_BACKUP, "found no backup in " + store)
                .withRemedy("mirach backup ls --from " + store);
    }
}
