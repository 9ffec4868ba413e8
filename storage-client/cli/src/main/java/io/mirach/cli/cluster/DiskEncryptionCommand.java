package io.mirach.cli.cluster;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.disk.DiskEncryptionCalls;
import io.mirach.admin.disk.DiskEncryptionView;
import io.mirach.cli.ReadCommand;
import io.mirach.cli.Table;
import io.mirach.model.Printable;
import java.io.PrintWriter;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Command;

/** {@code mirach disk encryption}. */
@NullMarked
@Command(
        name = "encryption",
        description = "Show which disks are encrypted, and which recovery key opens each.",
        footer = {"", "Example:", "  mirach disk encryption"})
final class DiskEncryptionCommand extends ReadCommand<DiskEncryptionView> {
    @Override
    protected AdminCall request() {
        return AdminCall.get(DiskEncryptionCalls.PATH);
    }

    @Override
    protected DiskEncryptionView fetch(AdminClient client) {
        return DiskEncryptionCalls.show(client);
    }

    @Override
    protected void print(DiskEncryptionView view, PrintWriter out) {
        out.println(
                Printable.line(
                        view.recoveryKey()
                                .map(id -> "New disks must be encrypted. Recovery key: " + id)
                                .orElse("The cluster does not require encrypted disks.")));
        Table table = new Table("NODE", "PATH", "STATE", "RECOVERY KEY");
        for (DiskEncryptionView.Disk disk : view.disks()) {
            table.row(disk.node(), disk.path(), disk.protection(), disk.recoveryKey().orElse(""));
        }
        table.print(out, "");
    }
}
