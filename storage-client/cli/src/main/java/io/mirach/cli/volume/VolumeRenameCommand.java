package io.mirach.cli.volume;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.RenameRequest;
import io.mirach.admin.VolumeAdminCalls;
import io.mirach.cli.ChangeCommand;
import java.io.PrintWriter;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code mirach volume rename}. */
@Command(
        name = "rename",
        description = {
            "Rename a volume. Its snapshots and clones are kept.",
            "The command fails with VOLUME_IN_USE while the volume is attached,"
                    + " because NBD clients address it by name."
        },
        footer = {"", "Example:", "  mirach volume rename vm1 web1"})
final class VolumeRenameCommand extends ChangeCommand {
    @Parameters(index = "0", paramLabel = "VOLUME", description = "The volume's current name.")
    String name;

    @Parameters(index = "1", paramLabel = "NAME", description = "The volume's new name.")
    String newName;

    private RenameRequest body() {
        return new RenameRequest(VolumeCommands.checkedName(newName));
    }

    @Override
    protected List<AdminCall> requests() {
        return List.of(VolumeAdminCalls.rename(VolumeCommands.checkedName(name), body()));
    }

    @Override
    protected String check(AdminClient client) {
        return "rename volume " + name + " to " + newName;
    }

    @Override
    protected void change(AdminClient client, PrintWriter out) {
        out.println("renamed volume " + name + " to " + client.renameVolume(name, body()).name());
    }
}
