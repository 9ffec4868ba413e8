package io.mirach.cli.volume;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.CloneRequest;
import io.mirach.admin.VolumeAdminCalls;
import io.mirach.admin.VolumeView;
import io.mirach.cli.ByteSize;
import io.mirach.cli.ChangeCommand;
import io.mirach.cli.Moment;
import io.mirach.model.SnapshotName;
import io.mirach.model.Volume;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mirach volume clone}. */
@Command(
        name = "clone",
        description = {
            "Create a copy-on-write clone of a snapshot or a volume.",
            "No data is copied, so the clone is writable immediately, whatever"
                    + " its size. Later writes to the parent do not affect it. While the"
                    + " clone depends on the parent, neither the parent nor the snapshot can"
                    + " be deleted; see 'mirach volume flatten'."
        },
        sortOptions = false,
        footer = {
            "",
            "Examples:",
            "  mirach volume clone golden@v1 vm1",
            "  mirach volume clone golden@v1 vm2 --size 100GiB",
            "  mirach volume clone vm1 vm1-test                now, even while in use",
            "  mirach volume clone vm1 vm1-look --at 15m       from an earlier snapshot"
        })
final class VolumeCloneCommand extends ChangeCommand {
    private static final Duration LIMIT = Duration.ofSeconds(60);

    @Parameters(
            index = "0",
            paramLabel = "VOLUME[@NAME]",
            description = "What to clone: a snapshot, or the volume as it is now.")
    String parent;

    @Parameters(index = "1", paramLabel = "NEW", description = "The new volume's name.")
    String name;

    @Option(
            names = "--at",
            paramLabel = "TIME",
            description =
                    "Instead of a named snapshot, use the newest one taken at or before"
                            + " this time: 15m means 15 minutes ago, and 2027-01-31T18:00 is in UTC.")
    Optional<String> at = Optional.empty();

    @Option(
            names = {"-s", "--size"},
            paramLabel = "SIZE",
            description =
                    "A larger size for the clone, such as 100GiB. The added range reads as zeroes.")
    Optional<String> size = Optional.empty();

    private Optional<SnapshotName> snapshot() {
        return parent.contains("@")
                ? Optional.of(SnapshotCommands.parsed(parent))
                : Optional.empty();
    }

    private String volume() {
        return snapshot()
                .map(SnapshotName::volume)
                .orElseGet(() -> VolumeCommands.checkedName(parent));
    }

    private CloneRequest body() {
        VolumeCommands.checkedName(name);
        try {
            return CloneRequest.of(
                    name,
                    snapshot().map(SnapshotName::name),
                    size.map(text -> ByteSize.parse("--size", text)));
        } catch (IllegalArgumentException e) {
            throw new MirachException(ErrorCode.INVALID_ARGUMENT, e.getMessage(), e)
                    .withRemedy("leave --size out to take the parent's");
        }
    }

    /** From here on the snapshot is named. */
    private void choose(AdminClient client) {
        if (at.isPresent()) {
            long atMs = Moment.of(() -> spec).pastMs("--at", at.get());
            parent = TimeTravel.choose(client, parent, atMs).toString();
            at = Optional.empty();
        }
    }

    @Override
    protected List<AdminCall> requests() {
        if (at.isPresent()) {
            return TimeTravel.requests(parent);
        }
        return List.of(VolumeAdminCalls.cloneVolume(volume(), body()));
    }

    @Override
    protected List<AdminCall> changes(AdminClient client) {
        choose(client);
        return requests();
    }

    @Override
    protected String check(AdminClient client) {
        return "clone " + parent + " as volume " + name;
    }

    @Override
    protected void change(AdminClient client, PrintWriter out) throws InterruptedException {
        choose(client);
        VolumeView clone = client.cloneVolume(volume(), body());
        if (clone.state() == Volume.State.CREATING) {
            clone =
                    progress()
                            .watch(
                                    () -> client.volume(name),
                                    v -> v.state() != Volume.State.CREATING,
                                    v -> "waiting for the placement groups to know " + name,
                                    LIMIT);
        }
        if (clone.state() == Volume.State.CREATING) {
            throw timedOut("volume " + name + " was not ready", LIMIT);
        }
        out.println(
                "cloned "
                        + parent
                        + " as volume "
                        + name
                        + ", "
                        + ByteSize.format(clone.sizeBytes()));
    }
}
