package io.mirach.cli.backup;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.backup.BackupCalls;
import io.mirach.admin.backup.BackupClient;
import io.mirach.admin.backup.BackupPaths;
import io.mirach.admin.backup.BackupView;
import io.mirach.admin.backup.ChainView;
import io.mirach.cli.ChangeCommand;
import io.mirach.model.backup.BackupId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.PrintWriter;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mirach backup}. */
@Command(
        name = "backup",
        description = "Schedule and restore encrypted, off-cluster backups.",
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {
            BackupScheduleCommand.class,
            PolicyCommands.class,
            BackupCommands.Now.class,
            BackupListCommand.class,
            BackupRestoreCommand.class,
            RestoreCommands.Ls.class,
            RestoreCommands.Cancel.class,
            BackupCommands.Verify.class,
            BackupCommands.SweepNow.class,
            BackupCommands.Rm.class
        })
final class BackupCommands {
    /** A command for chains that this cluster has made. It asks for their ids first. */
    abstract static class OfChains extends ChangeCommand {
        @Parameters(paramLabel = BackupSource.LABEL, description = BackupSource.HELP)
        String source = "";

        final BackupSource source() {
            return BackupSource.parse(source);
        }

        @Override
        protected List<AdminCall> requests() {
            source();
            return List.of(AdminCall.get(BackupPaths.CHAINS));
        }
    }

    /** That of a number, else the newest. */
    private static BackupView backup(BackupClient client, ChainView chain, Optional<Long> number) {
        Optional<BackupView> found =
                number.isEmpty()
                        ? chain.newest()
                        : client.backups(chain.id()).stream()
                                .filter(backup -> backup.number() == number.get())
                                .findFirst();
        return found.orElseThrow(
                () ->
                        new MirachException(
                                        ErrorCode.NO_SUCH_BACKUP,
                                        BackupSource.of(chain)
                                                + " has no backup "
                                                + number.map(String::valueOf).orElse("yet"))
                                .withRemedy("mirach backup ls " + BackupSource.of(chain)));
    }

    @Command(
            name = "create",
            description = {
                "Back up a volume now, with the other volumes of its schedule.",
                "The retention rule with the shortest interval determines how long"
                        + " the backup is kept and whether it is locked."
            },
            footer = {"", "Example:", "  mirach backup create vm1"})
    static final class Now extends OfChains {
        @Option(
                names = "--no-wait",
                description = "Start the operation and return without waiting for it.")
        boolean noWait;

        @Override
        protected List<AdminCall> changes(AdminClient client) {
            return source().scheduled(new BackupClient(client).chains()).stream()
                    .map(chain -> BackupCalls.backUp(chain.id()))
                    .toList();
        }

        @Override
        protected String check(AdminClient client) {
            return "back up "
                    + source().scheduled(new BackupClient(client).chains()).stream()
                            .map(BackupSource::of)
                            .collect(Collectors.joining(", "));
        }

        @Override
        protected void change(AdminClient client, PrintWriter out) throws InterruptedException {
            BackupClient backups = new BackupClient(client);
            List<ChainView> ordered =
                    source().scheduled(backups.chains()).stream()
                            .map(chain -> backups.backUp(chain.id()))
                            .toList();
            leaves("the backup goes on; see 'mirach backup ls'");
            for (ChainView chain : ordered) {
                out.println(
                        noWait
                                ? "requested a backup of " + BackupSource.of(chain)
                                : new JobWatch(spec, backups).backup(chain, chain.lastNumber()));
            }
        }
    }

    @Command(
            name = "verify",
            description = {
                "Verify a backup's checksums.",
                "A backup worker reads the entire backup. The next backup uploads any"
                        + " damaged data again."
            },
            footer = {
                "",
                "Examples:",
                "  mirach backup verify vm1",
                "  mirach backup verify paris/vm1 --number 12"
            })
    static final class Verify extends OfChains {
        @Option(
                names = "--number",
                paramLabel = "N",
                description = "The backup's number. Default: the newest backup.")
        Optional<Long> number = Optional.empty();

        @Option(
                names = "--no-wait",
                description = "Start the operation and return without waiting for it.")
        boolean noWait;

        @Override
        protected List<AdminCall> changes(AdminClient client) {
            BackupClient backups = new BackupClient(client);
            ChainView chain = source().one(backups, BackupSource::hasSchedule);
            return List.of(
                    BackupCalls.verify(
                            new BackupId(chain.id(), backup(backups, chain, number).number())));
        }

        @Override
        protected String check(AdminClient client) {
            BackupClient backups = new BackupClient(client);
            ChainView chain = source().one(backups, BackupSource::hasSchedule);
            return "verify backup "
                    + backup(backups, chain, number).number()
                    + " of "
                    + BackupSource.of(chain);
        }

        @Override
        protected void change(AdminClient client, PrintWriter out) throws InterruptedException {
            BackupClient backups = new BackupClient(client);
            ChainView chain = source().one(backups, BackupSource::hasSchedule);
            BackupView before = backup(backups, chain, number);
            String what = "backup " + before.number() + " of " + BackupSource.of(chain);
            backups.verify(new BackupId(chain.id(), before.number()));
            if (noWait) {
                out.println("requested the verification of " + what);
                return;
            }
            Supplier<BackupView> current =
                    () -> backup(backups, chain, Optional.of(before.number()));
            new JobWatch(spec, backups)
                    .upkeep(
                            "verifying",
                            chain,
                            now -> current.get().verifiedAtMs() != before.verifiedAtMs());
            if (current.get().damaged()) {
                throw new MirachException(ErrorCode.BACKUP_DAMAGED, what + " is damaged")
                        .withRemedy(
                                BackupSource.hasSchedule(chain)
                                        ? "take a sound one: mirach backup create "
                                                + BackupSource.of(chain)
                                        : "look for a sound one: mirach backup ls "
                                                + BackupSource.of(chain));
            }
            out.println(what + " is sound");
        }
    }

    @Command(
            name = "prune",
            description = {
                "Run a backup store's daily garbage collection now.",
                "One run marks the objects that no backup needs, and the next run"
                        + " deletes them. If another cluster is still reading an expired backup,"
                        + " its reads then fail."
            },
            footer = {"", "Example:", "  mirach backup prune vm1"})
    static final class SweepNow extends OfChains {
        @Option(
                names = "--no-wait",
                description = "Start the operation and return without waiting for it.")
        boolean noWait;

        @Override
        protected List<AdminCall> changes(AdminClient client) {
            return source().chains(new BackupClient(client)).stream()
                    .filter(chain -> chain.state() != ChainView.State.REMOVING)
                    .map(chain -> BackupCalls.sweep(chain.id()))
                    .toList();
        }

        @Override
        protected String check(AdminClient client) {
            return "prune " + source;
        }

        @Override
        protected void change(AdminClient client, PrintWriter out) throws InterruptedException {
            BackupClient backups = new BackupClient(client);
            for (ChainView chain : source().chains(backups)) {
                String what = "chain " + chain.id() + " of " + BackupSource.of(chain);
                if (chain.state() == ChainView.State.REMOVING) {
                    out.println(what + " is being removed");
                    continue;
                }
                backups.sweep(chain.id());
                if (!noWait) {
                    new JobWatch(spec, backups).upkeep("pruning", chain, now -> !now.upkeep());
                }
                out.println((noWait ? "requested pruning of " : "pruned ") + what);
            }
        }
    }

    @Command(
            name = "rm",
            description = "Delete one backup, or all backups of a chain that has ended.",
            footer = {
                "",
                "Examples:",
                "  mirach backup rm paris/vm1 --number 12",
                "  mirach backup rm paris/old-vm --all"
            })
    static final class Rm extends OfChains {
        @Option(
                names = "--number",
                paramLabel = "N",
                description = "Delete the backup with this number.")
        Optional<Long> number = Optional.empty();

        @Option(
                names = "--all",
                description =
                        "Delete the chain with all its backups. It must have ended, so that"
                                + " it gets no new backups.")
        boolean all;

        @Option(names = "--yes", description = "Do not ask for confirmation.")
        boolean yes;

        @Override
        protected List<AdminCall> requests() {
            Arguments.require(
                    all == number.isEmpty(),
                    "give either --number or --all",
                    "see the numbers with 'mirach backup ls " + source() + "'");
            return super.requests();
        }

        private ChainView chain(BackupClient client) {
            ChainView chain =
                    source().one(
                                    client,
                                    its ->
                                            all
                                                    ? its.state() == ChainView.State.ENDED
                                                    : its.state() != ChainView.State.REMOVING);
            if (all && BackupSource.hasSchedule(chain)) {
                throw new MirachException(
                                ErrorCode.CONFLICT,
                                BackupSource.of(chain) + " still has a schedule")
                        .withRemedy(
                                "mirach backup schedule "
                                        + chain.volume()
                                        + " --to "
                                        + chain.store()
                                        + " --off");
            }
            return chain;
        }

        private String what(BackupClient client, ChainView chain) {
            return (all
                            ? "all backups (" + chain.backups() + ") in chain " + chain.id()
                            : "backup " + backup(client, chain, number).number())
                    + " of "
                    + BackupSource.of(chain);
        }

        @Override
        protected List<AdminCall> changes(AdminClient client) {
            BackupClient backups = new BackupClient(client);
            ChainView chain = chain(backups);
            return List.of(
                    all
                            ? BackupCalls.removeChain(chain.id())
                            : BackupCalls.remove(
                                    new BackupId(
                                            chain.id(), backup(backups, chain, number).number())));
        }

        @Override
        protected String check(AdminClient client) {
            BackupClient backups = new BackupClient(client);
            return "delete " + what(backups, chain(backups));
        }

        @Override
        protected void change(AdminClient client, PrintWriter out) {
            BackupClient backups = new BackupClient(client);
            ChainView chain = chain(backups);
            String what = what(backups, chain);
            if (!yes) {
                confirm("This deletes " + what + " permanently.", chain.volume());
            }
            if (all) {
                backups.removeChain(chain.id());
                out.println("a worker deletes " + what + ", as soon as locks allow");
            } else {
                backups.remove(new BackupId(chain.id(), number.orElseThrow()));
                out.println("deleted " + what + "; two prunes free its space");
            }
        }
    }
}
