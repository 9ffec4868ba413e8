package io.mirach.cli.backup;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.Routes;
import io.mirach.admin.VolumeView;
import io.mirach.admin.backup.BackupCalls;
import io.mirach.admin.backup.BackupClient;
import io.mirach.admin.backup.BackupPaths;
import io.mirach.admin.backup.BackupRestoreRequest;
import io.mirach.admin.backup.ChainView;
import io.mirach.admin.backup.RestoreView;
import io.mirach.admin.backup.StoredChainView;
import io.mirach.admin.pool.PoolClient;
import io.mirach.cli.ByteSize;
import io.mirach.cli.ChangeCommand;
import io.mirach.cli.ExitCode;
import io.mirach.cli.Moment;
import io.mirach.cli.PoolName;
import io.mirach.cli.Wording;
import io.mirach.model.Volume;
import io.mirach.model.backup.Backup;
import io.mirach.model.backup.BackupId;
import io.mirach.model.backup.Problem;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mirach backup restore}. */
@Command(
        name = "restore",
        description = {
            "Restore a backup to a new volume or a file.",
            "The backup may come from any cluster. The volume becomes usable once it is complete and its checksum is verified."
        },
        sortOptions = false,
        footer = {
            "",
            "Examples:",
            "  mirach backup restore paris/vm1",
            "  mirach backup restore paris/db-data --at 2h db-look",
            "  mirach backup restore --all --from paris",
            "  mirach backup restore vm1 --from /mnt/backups --keys DIR --file vm1.raw"
        })
final class BackupRestoreCommand extends ChangeCommand {
    @Parameters(index = "0", arity = "0..1", paramLabel = Source.LABEL, description = Source.HELP)
    Optional<String> source = Optional.empty();

    @Parameters(
            index = "1",
            arity = "0..1",
            paramLabel = "NEW",
            description = "The new volume's name. Default: as in the backup.")
    Optional<String> name = Optional.empty();

    @Option(
            names = "--from",
            paramLabel = "STORE",
            description = "The store's name. With --file, an address needs no cluster.")
    Optional<String> from = Optional.empty();

    @Option(
            names = "--at",
            paramLabel = "TIME",
            description =
                    "Restore the newest backup taken at or before this time: 15m means 15 minutes ago, and 2027-01-31T18:00 is in UTC.")
    Optional<String> at = Optional.empty();

    @Option(
            names = "--number",
            paramLabel = "N",
            description = "Restore the backup with this number.")
    Optional<Long> number = Optional.empty();

    @Option(
            names = "--project",
            paramLabel = "PROJECT",
            description = "The new volume's project. Default: as in the backup.")
    Optional<String> project = Optional.empty();

    @Option(
            names = "--pool",
            paramLabel = "POOL",
            converter = PoolName.class,
            description = "The new volume's pool. Default: as in the backup.")
    Optional<String> pool = Optional.empty();

    @Option(
            names = "--all",
            description = "Restore all volumes under their own names. Safe to retry.")
    boolean all;

    @Option(names = "--no-wait", description = "Do not wait; see 'mirach backup restores'.")
    boolean noWait;

    @Option(
            names = "--file",
            paramLabel = "FILE",
            description = "Write a sparse raw image instead, reading the store directly.")
    Optional<Path> file = Optional.empty();

    @Option(names = "--keys", paramLabel = "DIR", description = DirectStore.KEYS_HELP)
    Optional<Path> keys = Optional.empty();

    @Option(names = "--force", description = "Replace the file if it exists.")
    boolean force;

    // Read once, so that all volumes are of the same time.
    private Optional<Long> atMs = Optional.empty();

    @Override
    public Integer call() throws InterruptedException {
        atMs = at.map(text -> Moment.of(() -> spec).pastMs("--at", text));
        Arguments.require(
                at.isEmpty() || number.isEmpty(),
                "--at and --number both name a backup",
                "leave one of them out");
        if (all) {
            Arguments.require(
                    from.isPresent() && source.isEmpty() && number.isEmpty() && file.isEmpty(),
                    "--all takes a store, and no volume, --number or --file",
                    "mirach backup restore --all --from STORE");
        } else {
            Arguments.require(
                    source.isPresent() && source().store().isPresent(),
                    "name a store and a volume",
                    "mirach backup restore STORE/VOLUME; see 'mirach backup ls'");
        }
        if (file.isPresent()) {
            toFile(file.get());
            return ExitCode.OK.number();
        }
        Arguments.require(
                keys.isEmpty() && !force && !Arguments.isAddress(store()),
                "--keys, --force and a store's address are for --file",
                "add --file FILE; or name a store of 'mirach backup-store ls'");
        return super.call();
    }

    private Source source() {
        return Source.parse(source.orElseThrow()).from(from);
    }

    private String store() {
        return from.or(() -> source().store()).orElseThrow();
    }

    private void toFile(Path target) throws InterruptedException {
        Arguments.require(
                name.isEmpty() && project.isEmpty() && pool.isEmpty() && !noWait && !api.curl,
                "--file makes no volume",
                "leave out NEW, --project, --pool, --no-wait and --curl");
        FileRestore restore = new FileRestore(spec, target, force);
        String address =
                Arguments.isAddress(store())
                        ? store()
                        : StoreCommands.named(new BackupClient(api.client()), store()).address();
        try (DirectStore store = DirectStore.open(spec, address, keys)) {
            Backup backup = store.catalog().find(source().name(), atMs, number, Set.of());
            if (!namesChain(backup.id())) {
                tellChoice(
                        source().name(),
                        backup.id(),
                        store.chains().stream().filter(source()::means).map(StoredChainView::id));
            }
            String what =
                    "backup %s of %s to %s, %s"
                            .formatted(
                                    backup.id().number(),
                                    Wording.moment(backup.takenAtMs()),
                                    target,
                                    ByteSize.format(backup.volume().sizeBytes()));
            PrintWriter out = spec.commandLine().getOut();
            out.println(
                    dryRun
                            ? "would restore " + what + "; nothing is changed (--dry-run)"
                            : "restored " + what + restore.write(store, backup));
            out.flush();
        }
    }

    private BackupRestoreRequest body(String volume) {
        return Arguments.checked(
                () -> new BackupRestoreRequest(store(), volume, atMs, number, name, project, pool));
    }

    @Override
    protected List<AdminCall> requests() {
        return List.of(
                all
                        ? AdminCall.get(
                                Routes.path(BackupPaths.STORED_CHAINS, Arguments.name(store())))
                        : BackupCalls.restore(body(source().name())));
    }

    /**
     * The newest backups of each name's chains, without those that were first backed up after the
     * time asked for.
     */
    private Map<String, List<Backup>> volumesOf(List<StoredChainView> chains) {
        return chains.stream()
                .flatMap(chain -> chain.newest().stream())
                .filter(backup -> backup.terms().begunAtMs() <= atMs.orElse(Long.MAX_VALUE))
                .collect(
                        Collectors.groupingBy(
                                backup -> backup.volume().name(),
                                TreeMap::new,
                                Collectors.toList()));
    }

    /** A name costs a look at every chain of the store, so an only chain goes by its id. */
    private BackupRestoreRequest body(List<Backup> chains, Map<UUID, Long> setsAtMs) {
        Backup first = chains.get(0);
        return new BackupRestoreRequest(
                store(),
                chains.size() == 1 ? first.id().chain().toString() : first.volume().name(),
                atMs.or(
                        () ->
                                chains.stream()
                                        .flatMap(
                                                each ->
                                                        Stream.ofNullable(
                                                                setsAtMs.get(each.id().chain())))
                                        .findFirst()),
                number,
                name,
                project,
                pool);
    }

    /**
     * The source may still make backups. So the time of a set's first restore holds for its other
     * members: those that still name it too.
     */
    private static void pinSet(
            RestoreView restore, Map<UUID, Backup> newest, Map<UUID, Long> setsAtMs) {
        UUID chain = restore.backup().chain();
        Stream.ofNullable(newest.get(chain))
                .flatMap(own -> own.others().stream())
                .flatMap(other -> Stream.ofNullable(newest.get(other.chain())))
                .filter(other -> other.others().stream().anyMatch(id -> id.chain().equals(chain)))
                .forEach(other -> setsAtMs.putIfAbsent(other.id().chain(), restore.takenAtMs()));
    }

    @Override
    protected void checkForOldCluster(AdminClient admin) {
        pool.ifPresent(new PoolClient(admin)::one);
        BackupClient client = new BackupClient(admin);
        if (all) {
            return;
        }
        Source meant = source();
        if (client.chains().stream().noneMatch(meant::means)) {
            List<StoredChainView> stored = client.storedChains(store());
            if (stored.stream().noneMatch(meant::means)) {
                throw BackupListCommand.notFound(meant, stored);
            }
        }
        String target = name.orElse(meant.name());
        if (admin.volumes().stream()
                .anyMatch(
                        volume ->
                                volume.name().equals(target)
                                        && volume.state() != Volume.State.DELETING)) {
            throw new MirachException(
                    ErrorCode.VOLUME_EXISTS, "there is a volume '" + target + "' already");
        }
    }

    @Override
    protected List<AdminCall> changes(AdminClient client) {
        if (!all) {
            return requests();
        }
        List<StoredChainView> chains = new BackupClient(client).storedChains(store());
        for (StoredChainView chain : chains) {
            if (chain.problem().isPresent()) {
                throw JobWatch.failure("cannot read chain " + chain.id(), chain.problem().get());
            }
        }
        Map<String, List<Backup>> volumes = volumesOf(chains);
        if (volumes.isEmpty()) {
            throw BackupListCommand.noneIn(store());
        }
        volumes.keySet().removeAll(earlier(client).keySet());
        return volumes.values().stream().map(v -> BackupCalls.restore(body(v, Map.of()))).toList();
    }

    @Override
    protected String check(AdminClient admin) {
        if (all) {
            return "restore from "
                    + store()
                    + ": "
                    + String.join(
                            ", ",
                            volumesOf(new BackupClient(admin).storedChains(store())).keySet());
        }
        return "restore " + source() + name.map(its -> " as volume " + its).orElse("");
    }

    @Override
    protected void change(AdminClient admin, PrintWriter out) throws InterruptedException {
        leaves("what was ordered goes on; see 'mirach backup restores'");
        if (all) {
            restoreAll(admin, out);
        } else {
            BackupClient client = new BackupClient(admin);
            List<ChainView> chains = client.chains();
            RestoreView ordered = client.restore(body(source().name()));
            if (!namesChain(ordered.backup())) {
                tellChoice(
                        source().name(),
                        ordered.backup(),
                        histories(client, chains, ordered.backup().chain()));
            }
            finish(client, ordered, out);
        }
    }

    private boolean namesChain(BackupId backup) {
        return backup.chain().toString().equals(source().name());
    }

    /** Only the store knows another cluster's chains. Tenants never restore from those. */
    private Stream<UUID> histories(BackupClient client, List<ChainView> own, UUID chosen) {
        if (own.stream().anyMatch(chain -> chain.id().equals(chosen))) {
            return own.stream()
                    .filter(source()::means)
                    .filter(BackupRestoreCommand::mayHaveBackups)
                    .map(ChainView::id);
        }
        try {
            return client.storedChains(store()).stream()
                    .filter(source()::means)
                    .map(StoredChainView::id);
        } catch (MirachException e) {
            // The restore is running, so the command must not fail.
            progress().tell("note: cannot check the store for other histories: " + e.getMessage());
            return Stream.empty();
        }
    }

    /** A recovered meta group may have missed all backups of a chain. */
    private static boolean mayHaveBackups(ChainView chain) {
        return chain.backups() > 0 || chain.state() == ChainView.State.ENDED;
    }

    /** The chains of one name are separate histories, such as before and after a recovery. */
    private void tellChoice(String volume, BackupId chosen, Stream<UUID> candidates) {
        List<String> others =
                candidates.filter(id -> !id.equals(chosen.chain())).map(UUID::toString).toList();
        if (!others.isEmpty()) {
            PrintWriter err = spec.commandLine().getErr();
            err.printf(
                    "note: this is backup %s of chain %s. To restore another history of '%s', name its chain: %s%n",
                    chosen.number(), chosen.chain(), volume, String.join(", ", others));
            err.flush();
        }
    }

    /** One volume that fails does not hold up the others. */
    private void restoreAll(AdminClient admin, PrintWriter out) throws InterruptedException {
        BackupClient client = new BackupClient(admin);
        List<StoredChainView> chains = client.storedChains(store());
        Map<String, MirachException> failures = new LinkedHashMap<>();
        for (StoredChainView chain : chains) {
            chain.problem()
                    .ifPresent(
                            problem ->
                                    failures.put(
                                            "chain " + chain.id(),
                                            JobWatch.failure("it cannot be read", problem)));
        }
        Map<String, RestoreView> earlier = earlier(admin);
        List<RestoreView> ordered = new ArrayList<>();
        Map<String, List<Backup>> volumes = volumesOf(chains);
        Map<UUID, Backup> newest =
                volumes.values().stream()
                        .map(
                                own ->
                                        Collections.max(
                                                own, Comparator.comparingLong(Backup::takenAtMs)))
                        .collect(Collectors.toMap(each -> each.id().chain(), each -> each));
        Map<UUID, Long> setsAtMs = new HashMap<>();
        earlier.values().forEach(restore -> pinSet(restore, newest, setsAtMs));
        volumes.forEach(
                (volume, own) -> {
                    try {
                        RestoreView restore =
                                earlier.computeIfAbsent(
                                        volume, its -> client.restore(body(own, setsAtMs)));
                        pinSet(restore, newest, setsAtMs);
                        ordered.add(restore);
                        tellChoice(
                                volume,
                                restore.backup(),
                                own.stream().map(each -> each.id().chain()));
                    } catch (MirachException e) {
                        failures.put(volume, ofOneVolume(e));
                    }
                });
        for (RestoreView restore : ordered) {
            try {
                finish(client, restore, out);
            } catch (MirachException e) {
                failures.put(restore.volume(), ofOneVolume(e));
            }
        }
        failures.forEach(
                (what, e) -> progress().tell(what + ": " + e.code() + ": " + e.getMessage()));
        if (!failures.isEmpty()) {
            MirachException first = failures.values().iterator().next();
            throw new MirachException(
                            first.code(),
                            "not restored: " + String.join(", ", failures.keySet()),
                            first)
                    .withRemedy(first.remedy());
        }
        if (ordered.isEmpty()) {
            throw BackupListCommand.noneIn(store());
        }
    }

    /** Throws what all further volumes would meet, too. */
    private static MirachException ofOneVolume(MirachException e) {
        if (e.code() == ErrorCode.NO_BACKUP_WORKER || e.code() == ErrorCode.UNREACHABLE) {
            throw e;
        }
        return e;
    }

    /** What an earlier run has ordered, by the names of the volumes that are still there. */
    private Map<String, RestoreView> earlier(AdminClient admin) {
        Set<Long> present =
                admin.volumes().stream()
                        .filter(volume -> volume.state() != Volume.State.DELETING)
                        .map(VolumeView::id)
                        .collect(Collectors.toSet());
        Map<String, RestoreView> earlier = new HashMap<>();
        for (RestoreView restore : new BackupClient(admin).restores()) {
            if (restore.store().equals(store())
                    && present.contains(restore.id())
                    && restore.takenAtMs() <= atMs.orElse(Long.MAX_VALUE)) {
                earlier.put(restore.volume(), restore);
            }
        }
        return earlier;
    }

    private void finish(BackupClient client, RestoreView ordered, PrintWriter out)
            throws InterruptedException {
        RestoreView last =
                noWait
                        ? ordered
                        : new JobWatch(spec, client)
                                .await(
                                        "restoring " + ordered.volume(),
                                        () -> client.restore(ordered.id()),
                                        now -> now.state() != RestoreView.State.RUNNING,
                                        now ->
                                                new JobWatch.Standing(
                                                        now.progress(), now.problem()));
        if (last.state() == RestoreView.State.FAILED) {
            throw JobWatch.failure(
                    "the restore of " + last.volume() + " failed, and left no volume",
                    last.problem()
                            .orElse(
                                    new Problem(
                                            ErrorCode.CONFLICT.name(), "it was cancelled", "")));
        }
        out.println(
                "%s backup %s of %s as volume %s"
                        .formatted(
                                last.state() == RestoreView.State.DONE ? "restored" : "restoring",
                                last.backup().number(),
                                Wording.moment(last.takenAtMs()),
                                last.volume()));
        out.flush();
    }
}
