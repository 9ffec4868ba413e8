package io.mirach.cli.volume;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.Routes;
import io.mirach.admin.SpaceView;
import io.mirach.cli.ByteSize;
import io.mirach.cli.MirachCommand;
import io.mirach.cli.ReadCommand;
import io.mirach.cli.Table;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;
import java.util.function.ToLongFunction;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code mirach volume du}. */
@Command(
        name = "du",
        description = {
            "Show the space used by volumes, snapshots, clones and pending deletions.",
            "Every stored block is counted once. SNAPSHOTS is data that is no"
                    + " longer in the volume itself; for one snapshot, it is the space that"
                    + " deleting it would free. CLONES is the data that clones read from the"
                    + " volume."
        },
        footer = {"", "Examples:", "  mirach volume du", "  mirach volume du vm1 -o json"})
final class VolumeDuCommand extends ReadCommand<SpaceView> {
    private static final Duration LOOK_AGAIN = Duration.ofMillis(500);
    private static final int MAX_LOOKS = 60;

    @Parameters(
            paramLabel = "VOLUME",
            arity = "0..1",
            description = "The volume's name. Default: all volumes.")
    String volume = "";

    @Override
    protected AdminCall request() {
        return AdminCall.get(Routes.SPACE);
    }

    /** Nodes count when they are asked, which may take longer than a call. */
    @Override
    protected SpaceView fetch(AdminClient client) throws InterruptedException {
        SpaceView space = look(client);
        for (int looks = 1; !space.complete() && looks < MAX_LOOKS; looks++) {
            MirachCommand.contextOf(spec).clock().pause(LOOK_AGAIN);
            space = look(client);
        }
        if (volume.isEmpty()) {
            return space;
        }
        String name = VolumeCommands.checkedName(volume);
        List<SpaceView.OfVolume> only =
                space.volumes().stream()
                        .filter(v -> v.name().equals(name) && !v.trashed())
                        .toList();
        if (only.isEmpty()) {
            throw new MirachException(
                    ErrorCode.NO_SUCH_VOLUME, "there is no volume '" + name + "'");
        }
        return new SpaceView(space.complete(), only, space.removingBytes(), space.disks());
    }

    private SpaceView look(AdminClient client) {
        return volume.isEmpty() ? client.space() : client.space(VolumeCommands.checkedName(volume));
    }

    @Override
    protected void print(SpaceView space, PrintWriter out) {
        if (!volume.isEmpty()) {
            print(space.volumes().get(0), out);
        } else {
            printAll(space, out);
        }
        if (!space.complete()) {
            out.println();
            out.println("warning: not all placement groups could be counted; see 'mirach pg ls'");
        }
    }

    private static void print(SpaceView.OfVolume v, PrintWriter out) {
        Table table = new Table("WHAT", ">SPACE");
        table.row("the volume as it is now", ByteSize.format(v.headBytes()));
        v.snapshots().forEach(s -> table.row("only in @" + s.name(), ByteSize.format(s.bytes())));
        table.row("in several snapshots", ByteSize.format(v.sharedBytes()));
        table.row("read by clones", ByteSize.format(v.cloneBytes()));
        table.row("waiting to be removed", ByteSize.format(v.removingBytes()));
        table.row("total", ByteSize.format(v.totalBytes()));
        table.print(out, "");
    }

    private static void printAll(SpaceView space, PrintWriter out) {
        Table table = new Table("VOLUME", ">NOW", ">SNAPSHOTS", ">CLONES", ">REMOVING", ">TOTAL");
        for (SpaceView.OfVolume v : space.volumes()) {
            row(
                    table,
                    v.trashed() ? v.name() + " (trash)" : v.name(),
                    v.headBytes(),
                    v.snapshotBytes() + v.sharedBytes(),
                    v.cloneBytes(),
                    v.removingBytes());
        }
        if (space.removingBytes() > 0) {
            row(table, "(deleted)", 0, 0, 0, space.removingBytes());
        }
        row(
                table,
                "total",
                sum(space, SpaceView.OfVolume::headBytes),
                sum(space, v -> v.snapshotBytes() + v.sharedBytes()),
                sum(space, SpaceView.OfVolume::cloneBytes),
                sum(space, SpaceView.OfVolume::removingBytes) + space.removingBytes());
        table.print(out, "");
        out.println();
        SpaceView.Disks disks = space.disks();
        Table sum = new Table("ON THE DISKS", ">SPACE");
        sum.row("blocks, on all their nodes", ByteSize.format(disks.blockBytes()));
        sum.row("logs", ByteSize.format(disks.logBytes()));
        sum.row(
                "replaced blocks to be collected, indexes",
                (disks.otherBytes() < 0 ? "-" : "")
                        + ByteSize.format(Math.abs(disks.otherBytes())));
        sum.row("used", ByteSize.format(disks.usedBytes()));
        sum.print(out, "");
    }

    private static long sum(SpaceView space, ToLongFunction<SpaceView.OfVolume> bytes) {
        return space.volumes().stream().mapToLong(bytes).sum();
    }

    private static void row(
            Table table, String name, long now, long snapshots, long clones, long removing) {
        table.row(
                name,
                ByteSize.format(now),
                ByteSize.format(snapshots),
                ByteSize.format(clones),
                ByteSize.format(removing),
                ByteSize.format(now + snapshots + clones + removing));
    }
}
