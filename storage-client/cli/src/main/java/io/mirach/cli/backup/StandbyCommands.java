package io.mirach.cli.backup;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.CloneRequest;
import io.mirach.admin.VolumeAdminCalls;
import io.mirach.admin.backup.BackupCalls;
import io.mirach.admin.backup.BackupClient;
import io.mirach.admin.backup.BackupPaths;
import io.mirach.admin.backup.ChoiceView;
import io.mirach.admin.backup.StandbyRequest;
import io.mirach.admin.backup.StandbyView;
import io.mirach.cli.ChangeCommand;
import io.mirach.cli.PoolName;
import io.mirach.cli.ReadCommand;
import io.mirach.cli.Table;
import io.mirach.cli.Wording;
import io.mirach.model.Volume;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mirach standby}. */
@Command(
        name = "standby",
        description = {
            "Manage disaster recovery (DR) volumes and failover.",
            "A standby continuously restores another cluster's backups, so that"
                    + " you can fail over to it."
        },
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {
            StandbyCommands.Create.class,
            StandbyCommands.Ls.class,
            HandOverCommands.Promote.class,
            HandOverCommands.Demote.class,
            StandbyCommands.Clone.class,
            StandbyCommands.Stop.class
        })
final class StandbyCommands {
    static String names(StandbyView standby) {
        return standby.volumes().stream()
                .map(StandbyView.Member::volume)
                .collect(Collectors.joining(", "));
    }

    static void printHeld(List<StandbyView.Member> members, PrintWriter out) {
        for (StandbyView.Member member : members) {
            member.holds()
                    .ifPresent(
                            held ->
                                    out.println(
                                            member.volume()
                                                    + " holds backup "
                                                    + held.number()
                                                    + " of "
                                                    + Wording.moment(held.takenAtMs())));
        }
    }

    static StandbyView.Held held(StandbyView.Member member) {
        return member.holds()
                .orElseThrow(
                        () ->
                                new MirachException(
                                                ErrorCode.VOLUME_NOT_READY,
                                                "standby "
                                                        + member.volume()
                                                        + " holds no complete backup yet")
                                        .withRemedy("mirach standby ls"));
    }

    private static StandbyView find(BackupClient client, String volume) {
        return client.standbys().stream()
                .filter(
                        standby ->
                                standby.volumes().stream()
                                        .anyMatch(member -> member.volume().equals(volume)))
                .findFirst()
                .orElseThrow(
                        () ->
                                new MirachException(
                                                ErrorCode.NO_SUCH_BACKUP,
                                                "volume " + volume + " is no standby")
                                        .withRemedy("mirach standby ls"));
    }

    /** A command for a standby. It asks for its id first. */
    abstract static class OfStandby extends ChangeCommand {
        private static final Duration OPENING_LIMIT = Duration.ofMinutes(2);

        @Parameters(index = "0", paramLabel = "VOLUME", description = "Any volume of the standby.")
        String volume = "";

        @Override
        protected List<AdminCall> requests() {
            Arguments.name(volume);
            return List.of(AdminCall.get(BackupPaths.STANDBYS));
        }

        final StandbyView standby(AdminClient client) {
            return find(new BackupClient(client), volume);
        }

        final void awaitOpen(BackupClient client, StandbyView standby) throws InterruptedException {
            await(
                    () -> client.standbys().stream().noneMatch(other -> other.id() == standby.id()),
                    names(standby));
        }

        final void await(Supplier<Boolean> usable, String volumes) throws InterruptedException {
            if (!progress()
                    .watch(
                            usable,
                            holds -> holds,
                            holds -> "waiting until " + volumes + " can be used",
                            OPENING_LIMIT)) {
                throw timedOut(volumes + " could not be used", OPENING_LIMIT);
            }
        }
    }

    @Command(
            name = "create",
            description = {
                "Create a standby of a volume and its consistency group.",
                "Waits until the new volumes hold a complete backup. They cannot be"
                        + " attached until they are promoted."
            },
            footer = {
                "",
                "Examples:",
                "  mirach standby create paris/db-data",
                "  mirach standby create paris/db-data --fail-back    at the site that was lost"
            })
    static final class Create extends ChangeCommand {
        @Parameters(paramLabel = "STORE/VOLUME", description = BackupSource.HELP)
        String source = "";

        @Option(
                names = "--prefix",
                paramLabel = "TEXT",
                description = "A prefix for the new volumes' names.")
        Optional<String> prefix = Optional.empty();

        @Option(
                names = "--project",
                paramLabel = "PROJECT",
                description = "The new volumes' project. Default: as in the backups.")
        Optional<String> project = Optional.empty();

        @Option(
                names = "--pool",
                paramLabel = "POOL",
                converter = PoolName.class,
                description = "The new volumes' pool. Default: as in the backups.")
        Optional<String> pool = Optional.empty();

        @Option(
                names = "--unencrypted",
                description =
                        "Allow a plaintext copy of a volume that was in an encrypted project.")
        boolean unencrypted;

        @Option(
                names = "--fail-back",
                description =
                        "Overwrite this cluster's earlier copies of the volumes. Snapshots"
                                + " preserve their previous content.")
        boolean failBack;

        @Option(
                names = "--match-names",
                description =
                        "With --fail-back: also overwrite volumes of the same names that are not known to be such copies.")
        boolean matchNames;

        @Option(
                names = "--no-wait",
                description = "Start the operation and return without waiting for it.")
        boolean noWait;

        private StandbyRequest body() {
            BackupSource meant = BackupSource.parse(source);
            Arguments.require(
                    meant.store().isPresent(),
                    "name a store and a volume",
                    "mirach standby create STORE/" + source);
            return Arguments.checked(
                    () ->
                            new StandbyRequest(
                                    meant.store().orElseThrow(),
                                    meant.name(),
                                    prefix,
                                    project,
                                    pool,
                                    failBack,
                                    matchNames,
                                    unencrypted));
        }

        @Override
        protected List<AdminCall> requests() {
            return List.of(BackupCalls.createStandby(body()));
        }

        @Override
        protected String check(AdminClient client) {
            ChoiceView choice =
                    new BackupClient(client)
                            .choice(
                                    body().store(),
                                    body().source(),
                                    Optional.empty(),
                                    Optional.empty(),
                                    failBack);
            BackupWording.warn(choice, spec.commandLine().getErr());
            return "follow "
                    + source
                    + (failBack ? " with the volumes that are here" : " with new volumes")
                    + ", starting with "
                    + BackupWording.of(choice);
        }

        @Override
        protected void change(AdminClient client, PrintWriter out) throws InterruptedException {
            BackupClient backups = new BackupClient(client);
            StandbyView made = backups.createStandby(body());
            out.println("standby " + names(made) + " follows " + source);
            for (ChoiceView choice : made.choices()) {
                BackupWording.warn(choice, spec.commandLine().getErr());
                out.println("starting with " + BackupWording.of(choice));
            }
            out.flush();
            if (noWait) {
                return;
            }
            leaves("the standby goes on; see 'mirach standby ls'");
            StandbyView filled =
                    new JobWatch(spec, backups)
                            .await(
                                    "filling " + names(made),
                                    () -> find(backups, made.volumes().get(0).volume()),
                                    now ->
                                            now.volumes().stream()
                                                    .allMatch(member -> member.holds().isPresent()),
                                    now -> new JobWatch.Standing(now.progress(), now.problem()));
            printHeld(filled.volumes(), out);
        }
    }

    @Command(
            name = "ls",
            description = "List the standbys and their recovery points.",
            footer = {"", "Example:", "  mirach standby ls"})
    static final class Ls extends ReadCommand<List<StandbyView>> {
        @Override
        protected AdminCall request() {
            return AdminCall.get(BackupPaths.STANDBYS);
        }

        @Override
        protected List<StandbyView> fetch(AdminClient client) {
            return new BackupClient(client).standbys();
        }

        @Override
        protected void print(List<StandbyView> standbys, PrintWriter out) {
            Table table = new Table("VOLUMES", "STORE", "STATE", "HOLDS", ">AGE", "PROGRESS");
            for (StandbyView standby : standbys) {
                Optional<StandbyView.Held> holds = standby.volumes().get(0).holds();
                table.row(
                        names(standby),
                        standby.store(),
                        standby.late() && standby.state() == StandbyView.State.FOLLOWING
                                ? "LATE"
                                : standby.state().name(),
                        holds.map(
                                        held ->
                                                Wording.moment(held.takenAtMs())
                                                        + (held.last() ? " (final)" : ""))
                                .orElse("nothing yet"),
                        holds.map(held -> BackupWording.age(held.takenAtMs(), nowMs())).orElse(""),
                        standby.progress().map(BackupWording::of).orElse(""));
            }
            table.print(out, "");
            standbys.forEach(
                    standby -> BackupWording.print(names(standby), standby.problem(), out));
        }
    }

    @Command(
            name = "clone",
            aliases = "test",
            description = {
                "Clone a standby's volumes for a DR test.",
                "The standby continues to apply new backups."
            },
            footer = {
                "",
                "Example:",
                "  mirach standby clone db-data    makes drill-db-data and drill-db-log"
            })
    static final class Clone extends OfStandby {
        @Option(
                names = "--prefix",
                paramLabel = "TEXT",
                description = "A prefix for the clones' names. Default: drill-.")
        String prefix = "drill-";

        /** By their parents' names. */
        private Map<String, CloneRequest> clones(StandbyView standby) {
            Map<String, CloneRequest> clones = new LinkedHashMap<>();
            for (StandbyView.Member member : standby.volumes()) {
                clones.put(
                        member.volume(),
                        CloneRequest.of(
                                Arguments.name(prefix + member.volume()),
                                Optional.of(held(member).snapshot()),
                                Optional.empty()));
            }
            return clones;
        }

        @Override
        protected List<AdminCall> changes(AdminClient client) {
            return clones(standby(client)).entrySet().stream()
                    .map(each -> VolumeAdminCalls.cloneVolume(each.getKey(), each.getValue()))
                    .toList();
        }

        @Override
        protected String check(AdminClient client) {
            return "make the clones "
                    + clones(standby(client)).values().stream()
                            .map(CloneRequest::name)
                            .collect(Collectors.joining(", "));
        }

        @Override
        protected void change(AdminClient client, PrintWriter out) throws InterruptedException {
            StandbyView standby = standby(client);
            Map<String, CloneRequest> clones = clones(standby);
            String taken = Wording.moment(held(standby.volumes().get(0)).takenAtMs());
            try {
                clones.forEach(
                        (parent, clone) -> {
                            client.cloneVolume(parent, clone);
                            out.println(
                                    "cloned "
                                            + parent
                                            + " of "
                                            + taken
                                            + " as volume "
                                            + clone.name());
                        });
            } catch (MirachException e) {
                throw e.code() == ErrorCode.NO_SUCH_SNAPSHOT
                        ? e.withRemedy(
                                "the standby has just moved on: remove the clones above, and repeat this")
                        : e;
            }
            for (CloneRequest clone : clones.values()) {
                await(
                        () -> client.volume(clone.name()).state() != Volume.State.CREATING,
                        clone.name());
            }
        }
    }

    @Command(
            name = "stop",
            description = {
                "Stop a standby without failing over.",
                "Its volumes become ordinary volumes without backups. Volumes that do"
                        + " not yet hold a complete backup are deleted."
            },
            footer = {"", "Example:", "  mirach standby stop db-data"})
    static final class Stop extends OfStandby {
        @Option(names = "--yes", description = "Do not ask for confirmation.")
        boolean yes;

        @Override
        protected List<AdminCall> changes(AdminClient client) {
            return List.of(BackupCalls.stopStandby(standby(client).id()));
        }

        @Override
        protected String check(AdminClient client) {
            return "stop standby " + names(standby(client));
        }

        @Override
        protected void change(AdminClient client, PrintWriter out) throws InterruptedException {
            BackupClient backups = new BackupClient(client);
            StandbyView standby = standby(client);
            if (!yes) {
                confirm("Standby " + names(standby) + " will no longer follow its source.", volume);
            }
            backups.stopStandby(standby.id());
            awaitOpen(backups, standby);
            out.println("standby " + names(standby) + " is stopped");
            if (standby.state() == StandbyView.State.SUSPENDED) {
                out.println(
                        "its volumes may hold a partially applied backup: fail back to them, or see 'mirach volume show "
                                + volume
                                + "'");
            }
        }
    }
}
