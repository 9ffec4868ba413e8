package io.mirach.cli.volume;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.RollbackRequest;
import io.mirach.admin.VolumeAdminCalls;
import io.mirach.admin.VolumeView;
import io.mirach.cli.ChangeCommand;
import io.mirach.cli.Moment;
import io.mirach.model.SnapshotName;
import java.io.PrintWriter;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mirach snapshot rollback}. */
@Command(
        name = "rollback",
        description = {
            "Roll a volume back to a snapshot.",
            "No data is copied, and all snapshots are kept, including newer ones."
                    + " The volume's current content is lost unless you keep it as a"
                    + " snapshot. The command fails with VOLUME_IN_USE while the volume is"
                    + " attached, because a rollback would corrupt a running guest."
        },
        sortOptions = false,
        footer = {
            "",
            "Examples:",
            "  mirach snapshot rollback vm1@before-upgrade",
            "  mirach snapshot rollback vm1@before-upgrade --keep-as failed-upgrade",
            "  mirach snapshot rollback vm1 --to 15m",
            "  mirach snapshot rollback vm1 --to 2027-01-31T18:00 --dry-run"
        })
final class SnapshotRollbackCommand extends ChangeCommand {
    @Parameters(paramLabel = "VOLUME[@NAME]", description = "The volume and the snapshot.")
    String name;

    @Option(
            names = "--to",
            paramLabel = "TIME",
            description =
                    "Instead of a named snapshot, use the newest one taken at or before"
                            + " this time: 15m means 15 minutes ago, and 2027-01-31T18:00 is in UTC.")
    Optional<String> to = Optional.empty();

    @Option(
            names = "--keep-as",
            paramLabel = "NAME",
            description = "Keep the volume's current content as a snapshot with this name.")
    Optional<String> keepAs = Optional.empty();

    @Option(
            names = "--yes",
            description = "Do not ask for confirmation before discarding the current content.")
    boolean yes;

    private RollbackRequest body() {
        SnapshotName snapshot = SnapshotCommands.parsed(name);
        keepAs.ifPresent(kept -> SnapshotCommands.parsed(snapshot.volume() + "@" + kept));
        return new RollbackRequest(keepAs);
    }

    /** From here on the snapshot is named. */
    private void choose(AdminClient client) {
        if (to.isPresent()) {
            long atMs = Moment.of(() -> spec).pastMs("--to", to.get());
            name = TimeTravel.choose(client, name, atMs).toString();
            to = Optional.empty();
        }
    }

    @Override
    protected List<AdminCall> requests() {
        if (to.isPresent()) {
            return TimeTravel.requests(name);
        }
        return List.of(VolumeAdminCalls.rollBack(SnapshotCommands.parsed(name), body()));
    }

    @Override
    protected boolean dryRunIsReport() {
        return to.isPresent();
    }

    @Override
    protected List<AdminCall> changes(AdminClient client) {
        check(client);
        return requests();
    }

    @Override
    protected String check(AdminClient client) {
        choose(client);
        SnapshotName snapshot = SnapshotCommands.parsed(name);
        client.snapshot(snapshot);
        VolumeView volume = client.volume(snapshot.volume());
        return "make volume "
                + volume.name()
                + " what it was at "
                + snapshot
                + keepAs.map(
                                kept ->
                                        ", and keep what it holds now as "
                                                + volume.name()
                                                + "@"
                                                + kept)
                        .orElse(", and lose what it holds now");
    }

    @Override
    protected void change(AdminClient client, PrintWriter out) {
        choose(client);
        SnapshotName snapshot = SnapshotCommands.parsed(name);
        String what = check(client);
        if (keepAs.isEmpty() && !yes) {
            requireAccepted(client);
            confirm("This will " + what + ".", snapshot.volume());
        }
        client.rollBack(snapshot, body());
        out.println(
                "volume "
                        + snapshot.volume()
                        + " is what it was at "
                        + snapshot
                        + keepAs.map(
                                        kept ->
                                                "; what it was before is "
                                                        + snapshot.volume()
                                                        + "@"
                                                        + kept)
                                .orElse(""));
    }
}
