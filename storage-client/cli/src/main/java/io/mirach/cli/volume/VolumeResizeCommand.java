package io.mirach.cli.volume;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.ResizeRequest;
import io.mirach.admin.VolumeAdminCalls;
import io.mirach.admin.VolumeView;
import io.mirach.cli.ByteSize;
import io.mirach.cli.ChangeCommand;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mirach volume resize}. */
@Command(
        name = "resize",
        description = {
            "Grow a volume online, or shrink a detached one.",
            "A host that has the volume mapped sees the new size immediately. NBD"
                    + " cannot notify connected clients; see docs/hypervisors.md.",
            "Shrinking discards the data beyond the new size. Snapshots keep"
                    + " their size and content."
        },
        sortOptions = false,
        footer = {
            "",
            "Examples:",
            "  mirach volume resize vm1 20GiB",
            "  mirach volume resize vm1 +5G",
            "  mirach volume resize vm1 20GiB --reconnect",
            "  mirach volume resize vm1 5GiB --shrink"
        })
final class VolumeResizeCommand extends ChangeCommand {
    // A smaller volume is cut at some hundred MiB per second at least.
    private static final Duration LIMIT = Duration.ofMinutes(30);

    @Parameters(index = "0", paramLabel = "VOLUME", description = "The volume's name.")
    String name;

    @Parameters(
            index = "1",
            paramLabel = "SIZE",
            description =
                    "The new size in binary units, such as 20GiB, or the amount to add, such as +5G.")
    String size;

    @Option(
            names = "--reconnect",
            description =
                    "Make gateways close the volume's NBD connections after completing"
                            + " pending requests. Use this for clients that reconnect automatically,"
                            + " such as QEMU with reconnect-delay. Other clients get I/O errors.")
    boolean reconnect;

    @Option(
            names = "--shrink",
            description = "Allow a smaller size, and discard the data beyond it.")
    boolean shrink;

    @Option(names = "--yes", description = "Do not ask for confirmation at a terminal.")
    boolean yes;

    /** Read once, so that a relative size means the same in every step and retry. */
    private OptionalLong sizeBeforeBytes = OptionalLong.empty();

    private long newSizeBytes() {
        if (!size.startsWith("+")) {
            return ByteSize.parse("SIZE", size);
        }
        long moreBytes = ByteSize.parse("SIZE", size.substring(1));
        // With --shrink, the request could undo a concurrent, larger resize.
        if (shrink) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT, "a size with + cannot shrink a volume")
                    .withRemedy("leave out --shrink, or give the new size itself");
        }
        if (sizeBeforeBytes.isEmpty()) {
            sizeBeforeBytes = OptionalLong.of(api.client().forOneTask().volume(name).sizeBytes());
        }
        if (moreBytes > Long.MAX_VALUE - sizeBeforeBytes.getAsLong()) {
            throw new IllegalArgumentException("SIZE: '" + size + "' is too large");
        }
        return sizeBeforeBytes.getAsLong() + moreBytes;
    }

    private ResizeRequest body() {
        VolumeCommands.checkedName(name);
        try {
            return new ResizeRequest(newSizeBytes(), shrink, reconnect);
        } catch (IllegalArgumentException e) {
            throw new MirachException(ErrorCode.INVALID_ARGUMENT, e.getMessage(), e)
                    .withRemedy("name a size in whole MiB or GiB, as in 20GiB");
        }
    }

    @Override
    protected List<AdminCall> requests() {
        return List.of(VolumeAdminCalls.resize(name, body()));
    }

    @Override
    protected String check(AdminClient client) {
        ResizeRequest body = body();
        VolumeView now = client.volume(name);
        return "resize volume "
                + name
                + " from "
                + ByteSize.format(now.sizeBytes())
                + " to "
                + ByteSize.format(body.sizeBytes());
    }

    @Override
    protected void change(AdminClient client, PrintWriter out) throws InterruptedException {
        if (shrink) {
            confirmLoss(client, yes);
        }
        VolumeView resized = client.resizeVolume(name, body());
        if (resized.resizingToBytes().isPresent()) {
            resized =
                    progress()
                            .watch(
                                    () -> client.volume(name),
                                    v -> v.resizingToBytes().isEmpty(),
                                    v -> "waiting for the placement groups of " + name,
                                    LIMIT);
        }
        if (resized.resizingToBytes().isPresent()) {
            throw timedOut("volume " + name + " did not have its new size", LIMIT);
        }
        out.println("volume " + name + " has " + ByteSize.format(resized.sizeBytes()));
    }
}
