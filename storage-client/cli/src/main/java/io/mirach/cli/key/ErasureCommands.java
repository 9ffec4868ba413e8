package io.mirach.cli.key;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.backup.BackupClient;
import io.mirach.admin.backup.BackupPaths;
import io.mirach.admin.backup.ErasureView;
import io.mirach.cli.ChangeCommand;
import io.mirach.cli.ReadCommand;
import io.mirach.cli.Table;
import io.mirach.cli.Wording;
import java.io.PrintWriter;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code mirach key shredded} and {@code mirach key certificate}. */
final class ErasureCommands {
    private ErasureCommands() {}

    @Command(
            name = "shredded",
            description = "List completed and pending crypto-shredding operations.",
            footer = {"", "Example:", "  mirach key shredded"})
    static final class Ls extends ReadCommand<List<ErasureView>> {
        @Override
        protected AdminCall request() {
            return AdminCall.get(BackupPaths.ERASURES);
        }

        @Override
        protected List<ErasureView> fetch(AdminClient client) {
            return new BackupClient(client).erasures();
        }

        @Override
        protected void print(List<ErasureView> erasures, PrintWriter out) {
            Table table =
                    new Table(">ID", "PROJECT", "VOLUME", ">KEYS", ">CHAINS", "REQUESTED", "STATE");
            for (ErasureView each : erasures) {
                table.row(
                        each.id(),
                        each.project(),
                        each.volume().orElse(""),
                        each.keys().size(),
                        each.chains().size(),
                        Wording.moment(each.orderedAtMs()),
                        each.done() ? "certified" : "unfinished");
            }
            table.print(out, "");
        }
    }

    @Command(
            name = "certificate",
            description = "Save the certificate of a crypto-shredding operation again.",
            footer = {"", "Example:", "  mirach key certificate 1 --dir certificates"})
    static final class Certificate extends ChangeCommand {
        @Parameters(
                paramLabel = "ID",
                description = "The operation's id, as shown by 'mirach key shredded'.")
        long id;

        @Mixin CertificateFiles files = new CertificateFiles();

        @Override
        protected List<AdminCall> requests() {
            return List.of(AdminCall.get(BackupPaths.filled(BackupPaths.ERASURE_CERTIFICATE, id)));
        }

        @Override
        protected String check(AdminClient client) {
            new BackupClient(client).certificate(id);
            return "save the certificate of erasure " + id;
        }

        @Override
        protected void change(AdminClient client, PrintWriter out) {
            files.save(id, new BackupClient(client).certificate(id), out);
        }
    }
}
