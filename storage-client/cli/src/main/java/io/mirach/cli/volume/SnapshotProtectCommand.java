package io.mirach.cli.volume;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.ProtectSnapshotRequest;
import io.mirach.admin.SnapshotView;
import io.mirach.admin.VolumeAdminCalls;
import io.mirach.cli.ChangeCommand;
import io.mirach.cli.Moment;
import io.mirach.cli.TimeSpan;
import io.mirach.cli.Wording;
import io.mirach.model.SnapshotName;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.PrintWriter;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mirach snapshot protect}. */
@Command(
        name = "protect",
        description = {
            "Protect a snapshot from deletion, even together with its volume.",
            "Without a date, the protection lasts until --off. With a date, the"
                    + " snapshot is locked: until then, not even an administrator can delete"
                    + " or unprotect it, and the lock can only be extended. After that date,"
                    + " the snapshot can be deleted like any other."
        },
        sortOptions = false,
        footer = {
            "",
            "Examples:",
            "  mirach snapshot protect golden@v1",
            "  mirach snapshot protect vm1@audit --until 2027-01-31",
            "  mirach snapshot protect vm1@audit --for 30d",
            "  mirach snapshot protect golden@v1 --off"
        })
final class SnapshotProtectCommand extends ChangeCommand {
    @Parameters(paramLabel = SnapshotCommands.FORM, description = "The snapshot.")
    String name;

    @Option(
            names = "--until",
            paramLabel = "DATE",
            description =
                    "Lock the snapshot until this date, such as 2027-01-31 or"
                            + " 2027-01-31T18:00+01:00. A date without an offset is in UTC.")
    Optional<String> until = Optional.empty();

    @Option(
            names = "--for",
            paramLabel = "TIME",
            description = "Lock the snapshot for this long from now, such as 12h or 30d.")
    Optional<String> time = Optional.empty();

    @Option(names = "--off", description = "Remove the protection.")
    boolean off;

    private final Moment moments = Moment.of(() -> spec);

    private ProtectSnapshotRequest body() {
        if ((off ? 1 : 0) + (until.isPresent() ? 1 : 0) + (time.isPresent() ? 1 : 0) > 1) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT,
                            "--until, --for and --off exclude each other")
                    .withRemedy("give one of them, or none: then it is protected until --off");
        }
        return new ProtectSnapshotRequest(
                !off,
                until.map(text -> moments.dateMs("--until", text)),
                time.map(text -> TimeSpan.parse("--for", text).toMillis()));
    }

    @Override
    protected List<AdminCall> requests() {
        return List.of(VolumeAdminCalls.protectSnapshot(SnapshotCommands.parsed(name), body()));
    }

    @Override
    protected String check(AdminClient client) {
        SnapshotName snapshot = SnapshotCommands.parsed(name);
        return off ? "protect " + snapshot + " no longer" : "protect snapshot " + snapshot;
    }

    @Override
    protected void change(AdminClient client, PrintWriter out) {
        SnapshotName snapshot = SnapshotCommands.parsed(name);
        ProtectSnapshotRequest body = body();
        SnapshotView view = client.protectSnapshot(snapshot, body);
        if (off) {
            out.println("snapshot " + snapshot + " is protected no longer");
        } else if (body.untilMs().isPresent() || body.forMs().isPresent()) {
            out.println(
                    "snapshot "
                            + snapshot
                            + " is locked until "
                            + Wording.moment(view.protection().lockedUntilMs()));
        } else {
            out.println("snapshot " + snapshot + " is protected");
        }
    }
}
