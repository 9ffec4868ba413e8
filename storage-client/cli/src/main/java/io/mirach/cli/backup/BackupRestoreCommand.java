package io.mirach.cli.backup;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.Routes;
import io.mirach.admin.backup.BackupCalls;
import io.mirach.admin.backup.BackupClient;
import io.mirach.admin.backup.BackupPaths;
import io.mirach.admin.backup.BackupRestoreRequest;
import io.mirach.admin.backup.ChainView;
import io.mirach.admin.backup.ChoiceView;
import io.mirach.admin.backup.RestoreView;
import io.mirach.admin.backup.work.Chosen;
import io.mirach.cli.ByteSize;
import io.mirach.cli.ChangeCommand;
import io.mirach.cli.Moment;
import io.mirach.cli.PoolName;
import io.mirach.cli.Wording;
import io.mirach.command.ExitCode;
import io.mirach.model.backup.Backup;
import io.mirach.model.backup.BackupId;
import io.mirach.model.backup.BackupPolicy;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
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
            "  mirach backup restore --all --from paris --skip-deleted --tag namespace=shop",
            "  mirach backup restore vm1 --from /mnt/backups --keys DIR --file vm1.raw"
        })
final class BackupRestoreCommand extends ChangeCommand {
    @Parameters(
            index = "0",
            arity = "0..1",
            paramLabel = BackupSource.LABEL,
            description = BackupSource.HELP)
    Optional<String> source = Optional.empty();

    @Parameters(
            index = "1",
            arity = "0..1",
            paramLabel = "NEW",
            description = "The new volume's name. Default: VOLUME, or as in the chain's backup.")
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
            names = "--unencrypted",
            description = "Allow a plaintext copy of a volume that was in an encrypted project.")
    boolean unencrypted;

    @Option(
            names = "--alone",
            description =
                    "Allow another instant than the other volumes of its consistency group have.")
    boolean alone;

    @Option(
            names = "--all",
            description = "Restore all volumes under their own names. Safe to retry.")
    boolean all;

    @Option(
            names = "--skip-deleted",
            description =
                    "With --all: leave out the volumes that the store records as deleted. With --at, only those deleted by then.")
    boolean skipDeleted;

    @Option(
            names = "--tag",
            paramLabel = "KEY[=VALUE]",
            description =
                    "With --all: only volumes whose newest backup has this tag. If repeated, all must match.")
    List<String> tags = new ArrayList<>();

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

    private Optional<RestorePlan> plan = Optional.empty();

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
            Arguments.checked(() -> tags.stream().map(BackupPolicy::checkTag).toList());
        } else {
            Arguments.require(
                    !skipDeleted && tags.isEmpty(),
                    "--skip-deleted and --tag are for --all",
                    "mirach backup restore --all --from STORE");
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

    private BackupSource source() {
        return BackupSource.parse(source.orElseThrow()).from(from);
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
            Chosen chosen =
                    store.catalog()
                            .choose(source().name(), atMs, number, Set.of(), Optional.empty());
            Backup backup = chosen.backup();
            if (!Arguments.isAddress(store())) {
                requireNotRenamed(backup.id().chain());
            }
            warn(chosen.view());
            if (!alone) {
                requireInstant(backup, at);
            }
            String what =
                    "backup %s of %s to %s, %s%s"
                            .formatted(
                                    backup.id().number(),
                                    Wording.moment(backup.takenAtMs()),
                                    target,
                                    ByteSize.format(backup.volume().sizeBytes()),
                                    BackupWording.origin(chosen.view()));
            if (backup.volume().encrypted().isPresent() && !unencrypted) {
                throw new MirachException(
                                ErrorCode.CONFLICT,
                                "volume "
                                        + backup.volume().name()
                                        + " was encrypted, and the file would not be")
                        .withRemedy("add --unencrypted, and protect the file yourself");
            }
            PrintWriter out = spec.commandLine().getOut();
            out.println(
                    dryRun
                            ? "would restore " + what + "; nothing is changed (--dry-run)"
                            : "restored " + what + restore.write(store, backup));
            out.flush();
        }
    }

    /** Nothing remembers the instant of the group's other files, so each command must name it. */
    static void requireInstant(Backup backup, Optional<String> at) {
        if (!backup.others().isEmpty() && at.filter(Moment::isDate).isEmpty()) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            "volume "
                                    + backup.volume().name()
                                    + " belongs to a consistency group, whose volumes need one instant")
                    .withRemedy(
                            "restore each with --at "
                                    + Instant.ofEpochMilli(backup.takenAtMs())
                                    + "; if they are not used together, add --alone");
        }
    }

    /** The cluster knows of renames that have not reached the store. */
    private void requireNotRenamed(UUID chosen) {
        for (ChainView chain : new BackupClient(api.client()).chains()) {
            if (chain.id().equals(chosen) && !source().means(chain)) {
                throw new MirachException(
                                ErrorCode.CONFLICT,
                                "the store has chain %s as '%s', but that volume was renamed to %s"
                                        .formatted(chosen, source().name(), chain.volume()))
                        .withRemedy("give a chain's id; see 'mirach backup ls'");
            }
        }
    }

    private BackupRestoreRequest body(String volume) {
        return Arguments.checked(
                () ->
                        new BackupRestoreRequest(
                                store(),
                                volume,
                                atMs,
                                number,
                                name,
                                project,
                                pool,
                                unencrypted,
                                alone));
    }

    @Override
    protected List<AdminCall> requests() {
        return List.of(
                all
                        ? AdminCall.get(
                                Routes.path(BackupPaths.STORED_CHAINS, Arguments.name(store())))
                        : BackupCalls.restore(body(source().name())));
    }

    private RestorePlan plan(AdminClient admin) {
        plan = plan.or(() -> Optional.of(new RestorePlan(admin, store(), atMs, skipDeleted, tags)));
        return plan.orElseThrow();
    }

    private BackupRestoreRequest exactly(String volume, ChoiceView choice) {
        BackupId backup = choice.backup();
        return new BackupRestoreRequest(
                store(),
                backup.chain().toString(),
                Optional.empty(),
                Optional.of(backup.number()),
                Optional.of(volume),
                project,
                pool,
                unencrypted,
                alone);
    }

    private void warn(ChoiceView choice) {
        BackupWording.warn(choice, spec.commandLine().getErr());
    }

    private void warn(RestorePlan planned) {
        planned.deleted.forEach(
                volume -> progress().tell(volume + ": skipped, since it was deleted"));
        planned.keyless.forEach(
                volume -> progress().tell(volume + ": skipped, since Cinder has deleted its key"));
        planned.choices.values().forEach(this::warn);
        planned.warnings.forEach(warning -> progress().tell("warning: " + warning));
    }

    @Override
    protected List<AdminCall> changes(AdminClient client) {
        if (!all) {
            return requests();
        }
        RestorePlan planned = plan(client);
        requireNoFailure(planned);
        return planned.choices.entrySet().stream()
                .filter(each -> !planned.earlier.containsKey(each.getKey()))
                .map(each -> BackupCalls.restore(exactly(each.getKey(), each.getValue())))
                .toList();
    }

    @Override
    protected String check(AdminClient admin) {
        if (all) {
            RestorePlan planned = plan(admin);
            warn(planned);
            planned.choices.forEach(
                    (volume, choice) -> progress().tell(volume + ": " + BackupWording.of(choice)));
            return "restore from " + store() + ": " + String.join(", ", planned.choices.keySet());
        }
        ChoiceView choice =
                new BackupClient(admin).choice(store(), source().name(), atMs, number, false);
        warn(choice);
        return "restore "
                + source()
                + name.map(its -> " as volume " + its).orElse("")
                + ": "
                + BackupWording.of(choice);
    }

    @Override
    protected void change(AdminClient admin, PrintWriter out) throws InterruptedException {
        leaves("the requested restores continue; see 'mirach backup restores'");
        BackupClient client = new BackupClient(admin);
        if (all) {
            restoreAll(client, plan(admin), out);
        } else {
            RestoreView ordered = client.restore(body(source().name()));
            ordered.choice().ifPresent(this::warn);
            finish(client, ordered, out);
        }
    }

    private void restoreAll(BackupClient client, RestorePlan planned, PrintWriter out)
            throws InterruptedException {
        warn(planned);
        Map<String, RestoreView> ordered = new TreeMap<>(planned.earlier);
        for (var each : planned.newestFirst()) {
            BackupRestoreRequest request = exactly(each.getKey(), each.getValue());
            planned.attempt(
                    each.getKey(),
                    () -> ordered.computeIfAbsent(each.getKey(), its -> client.restore(request)));
        }
        for (RestoreView restore : ordered.values()) {
            try {
                finish(client, restore, out);
            } catch (MirachException e) {
                planned.fail(restore.volume(), e);
            }
        }
        requireNoFailure(planned);
    }

    private void requireNoFailure(RestorePlan planned) {
        Map<String, MirachException> failures = planned.failures;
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
    }

    private void finish(BackupClient client, RestoreView ordered, PrintWriter out)
            throws InterruptedException {
        RestoreView last =
                noWait
                        ? JobWatch.unlessFailed(ordered)
                        : new JobWatch(spec, client).restore(ordered);
        out.println(
                "%s backup %s of %s as volume %s%s"
                        .formatted(
                                last.state() == RestoreView.State.DONE ? "restored" : "restoring",
                                last.backup().number(),
                                Wording.moment(last.takenAtMs()),
                                last.volume(),
                                ordered.choice()
                                        .map(BackupWording::origin)
                                        .orElse(", from chain " + last.backup().chain())));
        out.flush();
    }
}
