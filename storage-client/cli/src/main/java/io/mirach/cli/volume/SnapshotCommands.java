package io.mirach.cli.volume;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.CreateSnapshotRequest;
import io.mirach.admin.CreateSnapshotSetRequest;
import io.mirach.admin.Routes;
import io.mirach.admin.SnapshotView;
import io.mirach.admin.VolumeAdminCalls;
import io.mirach.cli.ByteSize;
import io.mirach.cli.ChangeCommand;
import io.mirach.cli.ListCommand;
import io.mirach.cli.MirachCommand;
import io.mirach.cli.Table;
import io.mirach.cli.Wording;
import io.mirach.model.Snapshot;
import io.mirach.model.SnapshotName;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mirach snapshot}. */
@Command(
        name = "snapshot",
        description = "Create, schedule and roll back point-in-time snapshots.",
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {
            SnapshotCommands.Create.class,
            SnapshotCommands.Ls.class,
            SnapshotDiffCommand.class,
            SnapshotRollbackCommand.class,
            SnapshotScheduleCommand.class,
            SnapshotProtectCommand.class,
            SnapshotCommands.Rm.class
        })
public final class SnapshotCommands {
    private static final Duration CREATE_LIMIT = Duration.ofSeconds(90);
    static final String FORM = "VOLUME@NAME";

    /** Refuses what no snapshot can be named before anything is sent. */
    static SnapshotName parsed(String text) {
        return SnapshotName.parse(text)
                .orElseThrow(
                        () ->
                                new MirachException(
                                                ErrorCode.INVALID_ARGUMENT,
                                                "'" + text + "' does not name a snapshot")
                                        .withRemedy(
                                                "write "
                                                        + FORM
                                                        + ", each 1 to 63 of a-z 0-9 . _ - that"
                                                        + " begin with a letter or digit"));
    }

    @Command(
            name = "create",
            description = {
                "Take a snapshot of a volume, even while it is in use.",
                "A snapshot copies no data, and takes no space until the volume is"
                        + " written to. It is crash-consistent: it contains every write"
                        + " acknowledged before the command, and no write without those that"
                        + " preceded it. You can read it as the NBD export VOLUME@NAME.",
                "Several volumes form a consistency group: their snapshots show the"
                        + " same instant, and preserve the order of dependent writes across the"
                        + " volumes. Either all snapshots are taken, or none."
            },
            footer = {
                "",
                "Examples:",
                "  mirach snapshot create vm1@before-upgrade",
                "  mirach snapshot create db-data@nightly db-log@nightly",
                "  qemu-img convert nbd://HOST:10809/vm1@before-upgrade -O qcow2 vm1.qcow2"
            })
    static final class Create extends ChangeCommand {
        @Parameters(
                paramLabel = FORM,
                arity = "1..*",
                description = "The volumes, each with a name for its snapshot.")
        List<String> names;

        private List<SnapshotName> snapshots() {
            List<SnapshotName> snapshots = names.stream().map(SnapshotCommands::parsed).toList();
            Set<String> volumes = new HashSet<>();
            for (SnapshotName snapshot : snapshots) {
                if (!volumes.add(snapshot.volume())) {
                    throw new MirachException(
                                    ErrorCode.INVALID_ARGUMENT,
                                    "volume " + snapshot.volume() + " is named twice")
                            .withRemedy("name each volume once: all snapshots are of one instant");
                }
            }
            if (snapshots.size() > CreateSnapshotSetRequest.MAX_VOLUMES) {
                throw new MirachException(
                                ErrorCode.INVALID_ARGUMENT,
                                snapshots.size() + " volumes are too many for one instant")
                        .withRemedy(
                                "name at most "
                                        + CreateSnapshotSetRequest.MAX_VOLUMES
                                        + " in one command");
            }
            return snapshots;
        }

        @Override
        protected List<AdminCall> requests() {
            List<SnapshotName> snapshots = snapshots();
            SnapshotName first = snapshots.get(0);
            return List.of(
                    snapshots.size() > 1
                            ? VolumeAdminCalls.createSnapshots(new CreateSnapshotSetRequest(names))
                            : VolumeAdminCalls.createSnapshot(
                                    first.volume(), new CreateSnapshotRequest(first.name())));
        }

        @Override
        protected String check(AdminClient client) {
            return "take snapshot "
                    + String.join(", ", names)
                    + (names.size() > 1 ? " at one instant" : "");
        }

        @Override
        protected void change(AdminClient client, PrintWriter out) throws InterruptedException {
            List<SnapshotName> snapshots = snapshots();
            SnapshotName first = snapshots.get(0);
            List<SnapshotView> taken =
                    snapshots.size() > 1
                            ? client.createSnapshots(new CreateSnapshotSetRequest(names))
                            : List.of(
                                    client.createSnapshot(
                                            first.volume(),
                                            new CreateSnapshotRequest(first.name())));
            // Those of one instant are ready together.
            if (isBeingTaken(taken)) {
                taken =
                        progress()
                                .watch(
                                        () -> List.of(client.snapshot(first)),
                                        views -> !isBeingTaken(views),
                                        views ->
                                                "waiting for the placement groups of "
                                                        + snapshots.stream()
                                                                .map(SnapshotName::volume)
                                                                .collect(Collectors.joining(", ")),
                                        CREATE_LIMIT);
            }
            if (isBeingTaken(taken)) {
                throw timedOut("snapshot " + first + " was not ready", CREATE_LIMIT);
            }
            snapshots.forEach(snapshot -> out.println("took snapshot " + snapshot));
        }

        private static boolean isBeingTaken(List<SnapshotView> snapshots) {
            return snapshots.stream().anyMatch(s -> s.state() == Snapshot.State.SEALING);
        }
    }

    @Command(
            name = "ls",
            description = "List snapshots, oldest first.",
            footer = {"", "Examples:", "  mirach snapshot ls vm1", "  mirach snapshot ls -o json"})
    static final class Ls extends ListCommand<SnapshotView> {
        @Parameters(
                paramLabel = "VOLUME",
                arity = "0..1",
                description = "The volume's name. Default: all volumes.")
        String volume = "";

        @Override
        protected AdminCall request() {
            return AdminCall.get(
                    volume.isEmpty()
                            ? Routes.SNAPSHOTS
                            : Routes.path(
                                    Routes.VOLUME_SNAPSHOTS, VolumeCommands.checkedName(volume)));
        }

        @Override
        protected Stream<List<SnapshotView>> pages(AdminClient client) {
            return volume.isEmpty()
                    ? client.snapshotPages()
                    : Stream.of(client.snapshots(VolumeCommands.checkedName(volume)));
        }

        @Override
        protected Table table(List<SnapshotView> snapshots) {
            List<String> headings =
                    new ArrayList<>(
                            List.of(
                                    "VOLUME",
                                    "NAME",
                                    ">SIZE",
                                    "STATE",
                                    "CREATED",
                                    "PROTECTED",
                                    "CLONES"));
            boolean scheduled = snapshots.stream().anyMatch(SnapshotView::scheduled);
            if (scheduled) {
                headings.add("BY");
            }
            boolean together = snapshots.stream().anyMatch(s -> s.set().isPresent());
            if (together) {
                headings.add("SET");
            }
            Table table = new Table(headings.toArray(String[]::new));
            for (SnapshotView s : snapshots) {
                List<Object> cells =
                        new ArrayList<>(
                                List.of(
                                        s.volume(),
                                        s.name(),
                                        ByteSize.format(s.sizeBytes()),
                                        s.state(),
                                        Wording.moment(s.createdAtMs()),
                                        protectedFor(s),
                                        String.join(" ", s.clones())));
                if (scheduled) {
                    cells.add(s.scheduled() ? "schedule" : "user");
                }
                if (together) {
                    cells.add(s.set().map(String::valueOf).orElse(""));
                }
                table.row(cells.toArray());
            }
            return table;
        }

        private String protectedFor(SnapshotView s) {
            long now = MirachCommand.contextOf(spec).clock().currentTimeMs();
            if (s.protection().isLocked(now)) {
                return "until " + Wording.moment(s.protection().lockedUntilMs());
            }
            return s.protection().untilTakenAway() ? "yes" : "";
        }
    }

    @Command(
            name = "rm",
            description = {
                "Delete snapshots permanently.",
                "The volumes and their other snapshots are not affected. The names"
                        + " can be reused immediately, and the space is reclaimed in the"
                        + " background. The command fails with HAS_CLONES while a clone depends"
                        + " on a snapshot, and with SNAPSHOT_PROTECTED while a snapshot is"
                        + " protected."
            },
            footer = {
                "",
                "Examples:",
                "  mirach snapshot rm vm1@before-upgrade",
                "  mirach snapshot rm vm1@monday vm1@tuesday --dry-run"
            })
    static final class Rm extends ChangeCommand {
        @Parameters(paramLabel = FORM, arity = "1..*", description = "The snapshots.")
        List<String> names;

        @Option(
                names = "--deferred",
                description =
                        "Delete snapshots even if they have clones. Their blocks are kept"
                                + " while clones need them.")
        boolean deferred;

        @Option(names = "--yes", description = "Do not ask for confirmation at a terminal.")
        boolean yes;

        private List<SnapshotName> snapshots() {
            return names.stream().map(SnapshotCommands::parsed).toList();
        }

        @Override
        protected List<AdminCall> requests() {
            return snapshots().stream()
                    .map(name -> VolumeAdminCalls.deleteSnapshot(name, deferred))
                    .toList();
        }

        @Override
        protected String check(AdminClient client) {
            return "delete snapshot " + String.join(", ", names);
        }

        @Override
        protected void change(AdminClient client, PrintWriter out) {
            confirmLoss(client, yes);
            for (SnapshotName name : snapshots()) {
                if (deferred) {
                    client.deleteSnapshotDeferred(name);
                } else {
                    client.deleteSnapshot(name);
                }
                out.println("deleted snapshot " + name);
                out.flush();
            }
        }
    }
}
