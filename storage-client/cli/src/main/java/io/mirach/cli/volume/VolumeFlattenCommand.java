package io.mirach.cli.volume;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.ParentView;
import io.mirach.admin.VolumeAdminCalls;
import io.mirach.admin.VolumeView;
import io.mirach.cli.ByteSize;
import io.mirach.cli.ChangeCommand;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mirach volume flatten}. */
@Command(
        name = "flatten",
        description = {
            "Make a clone independent of its parent.",
            "The shared blocks are copied in the background, and the clone stays"
                    + " usable. If you interrupt the command, flattening continues."
        },
        footer = {
            "",
            "Examples:",
            "  mirach volume flatten vm1",
            "  mirach volume flatten vm1 --no-wait"
        })
final class VolumeFlattenCommand extends ChangeCommand {
    private static final Duration LIMIT = Duration.ofDays(365);

    @Parameters(paramLabel = "VOLUME", description = "The clone.")
    String name;

    @Option(
            names = "--no-wait",
            description = "Start the operation and return without waiting for it.")
    boolean noWait;

    @Override
    protected List<AdminCall> requests() {
        return List.of(VolumeAdminCalls.flatten(VolumeCommands.checkedName(name)));
    }

    @Override
    protected List<AdminCall> changes(AdminClient client) {
        parent(client.volume(name));
        return requests();
    }

    @Override
    protected String check(AdminClient client) {
        return "copy what volume " + name + " reads from " + parent(client.volume(name));
    }

    private ParentView parent(VolumeView volume) {
        return volume.parent()
                .orElseThrow(
                        () ->
                                new MirachException(
                                                ErrorCode.INVALID_ARGUMENT,
                                                "volume " + name + " depends on no other")
                                        .withRemedy("see the clones with 'mirach volume ls'"));
    }

    @Override
    protected void change(AdminClient client, PrintWriter out) throws InterruptedException {
        ParentView parent = parent(client.volume(VolumeCommands.checkedName(name)));
        client.flattenVolume(name);
        if (noWait) {
            out.println("volume " + name + " is being made independent of " + parent);
            return;
        }
        leaves("the copying goes on; 'mirach volume flatten " + name + "' looks on");
        progress()
                .watch(
                        () -> client.volume(name),
                        v -> v.parent().isEmpty(),
                        v -> "copying from " + parent + ": " + name + " has " + stored(v),
                        LIMIT);
        out.println("volume " + name + " depends on " + parent + " no longer");
    }

    private static String stored(VolumeView volume) {
        return volume.allocatedBytes().isPresent()
                ? ByteSize.format(volume.allocatedBytes().getAsLong()) + " of its own"
                : "an unknown part of its own";
    }
}
