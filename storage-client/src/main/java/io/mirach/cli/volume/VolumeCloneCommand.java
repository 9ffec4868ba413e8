package io.mirach.cli.volume;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.CloneRequest;
import io.mirach.admin.VolumeAdminCalls;
import io.mirach.admin.VolumeView;
import io.mirach.cli.ByteSize;
import io.mirach.cli.ChangeCommand;
import io.mirach.cli.MirachCommand;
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
            "Make a volume that begins as another one was at a snapshot, or as it is now.",
            "It copies nothing, takes no time whatever the size, and can be written to at once. The"
                    + " parent goes on for itself; as long as the clone reads from it, neither it nor the"
                    + " snapshot can be deleted: see 'mirach volume flatten'."
        },
        sortOptions = false,
        footer = {
            "",
            "Examples:",
            "  mirach volume clone golden@v1 vm1",
            "  mirach volume clone golden@v1 vm2 --size 100GiB",
            "  mirach volume clone vm1 vm1-test                as vm1 is now, also while it is used",
            "  mirach volume clone vm1 vm1-look --at 15m       as it was then, by a snapshot"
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
                    "With a volume only: as the newest snapshot not from after then. 15m is so long"
                            + " ago, 2027-01-31T18:00 is in UTC.")
    Optional<String> at = Optional.empty();

    @Option(
            names = {"-s", "--size"},
            paramLabel = "SIZE",
            description =
                    "Of the new volume, if it shall be larger: e.g. 100GiB. The rest is zeroes.")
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
            long now = MirachCommand.contextOf(spec).clock().currentTimeMs();
            parent = TimeTravel.choose(client, parent, "--at", at.get(), now).toString();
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
    protected void checkForOldCluster(AdminClient client) {
        CloneRequest body = body();
        long parentBytes =
                snapshot()
                        .map(s -> client.snapshot(s).sizeBytes())
                        .orElseGet(() -> client.volume(volume()).sizeBytes());
        if (body.sizeBytes().filter(bytes -> bytes < parentBytes).isPresent()) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT,
                            "a clone cannot be smaller than its parent, "
                                    + ByteSize.format(parentBytes))
                    .withRemedy("leave --size out to take the parent's");
        }
        if (client.volumes().stream()
                .anyMatch(v -> v.name().equals(name) && v.state() != Volume.State.DELETING)) {
            throw new MirachException(
                    ErrorCode.VOLUME_EXISTS, "there is a volume '" + name + "' already");
        }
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
