package io.mirach.cli.backup;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.backup.BackupCalls;
import io.mirach.admin.backup.BackupClient;
import io.mirach.admin.backup.BackupPaths;
import io.mirach.admin.backup.RestoreView;
import io.mirach.admin.backup.work.Problems;
import io.mirach.cli.ChangeCommand;
import io.mirach.cli.ReadCommand;
import io.mirach.cli.Table;
import io.mirach.cli.Wording;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.PrintWriter;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** The commands for restores that were ordered. */
final class RestoreCommands {
    private RestoreCommands() {}

    @Command(
            name = "restores",
            description = "List running and finished restores.",
            footer = {"", "Example:", "  mirach backup restores --watch"})
    static final class Ls extends ReadCommand<List<RestoreView>> {
        @Override
        protected AdminCall request() {
            return AdminCall.get(BackupPaths.RESTORES);
        }

        @Override
        protected List<RestoreView> fetch(AdminClient client) {
            return new BackupClient(client).restores();
        }

        @Override
        protected void print(List<RestoreView> restores, PrintWriter out) {
            Table table =
                    new Table("VOLUME", "STATE", "STORE", ">BACKUP", "TAKEN", "PROGRESS", "CHAIN");
            for (RestoreView restore : restores) {
                table.row(
                        restore.volume(),
                        restore.state(),
                        restore.store(),
                        restore.backup().number(),
                        Wording.moment(restore.takenAtMs()),
                        restore.progress().map(BackupWording::of).orElse(""),
                        restore.backup().chain());
            }
            table.print(out, "");
            restores.forEach(
                    restore -> BackupWording.print(restore.volume(), restore.problem(), out));
        }
    }

    @Command(
            name = "cancel",
            description = {
                "Cancel a running restore and delete its incomplete volume.",
                "After 'cluster recover' the volume is kept, since it may have been in use. It is then in doubt; see 'mirach volume accept'."
            },
            footer = {"", "Example:", "  mirach backup cancel db-look"})
    static final class Cancel extends ChangeCommand {
        @Parameters(paramLabel = "VOLUME", description = "The volume that is being restored.")
        String volume = "";

        @Override
        protected List<AdminCall> requests() {
            Arguments.name(volume);
            return List.of(AdminCall.get(BackupPaths.RESTORES));
        }

        private RestoreView running(BackupClient client) {
            return client.restores().stream()
                    .filter(
                            restore ->
                                    restore.volume().equals(volume)
                                            && restore.state() == RestoreView.State.RUNNING)
                    .findFirst()
                    .orElseThrow(
                            () ->
                                    new MirachException(
                                                    ErrorCode.NO_SUCH_BACKUP,
                                                    "no restore of volume " + volume + " runs")
                                            .withRemedy("mirach backup restores"));
        }

        @Override
        protected List<AdminCall> changes(AdminClient client) {
            return List.of(BackupCalls.cancelRestore(running(new BackupClient(client)).id()));
        }

        @Override
        protected String check(AdminClient client) {
            RestoreView restore = running(new BackupClient(client));
            return "cancel the restore of volume "
                    + restore.volume()
                    + (restore.problem().equals(Optional.of(Problems.SUSPENDED_RESTORE))
                            ? ", and keep the volume as it is"
                            : "");
        }

        @Override
        protected void change(AdminClient client, PrintWriter out) {
            BackupClient backups = new BackupClient(client);
            long id = running(backups).id();
            backups.cancelRestore(id);
            Optional<RestoreView> after =
                    backups.restores().stream().filter(each -> each.id() == id).findFirst();
            String restore = "the restore of volume " + volume;
            if (after.isEmpty()) {
                // Only a suspended restore is forgotten when it ends.
                out.println(
                        restore
                                + " is cancelled, but the volume is kept and may be incomplete: the metadata group was recovered during the restore");
                out.println(
                        "unless it was in use before that, run 'mirach volume rm "
                                + volume
                                + "' and restore again");
            } else if (after.get().problem().isEmpty()) {
                out.println(restore + " had already finished, so the volume is kept");
            } else {
                out.println(restore + " is cancelled");
            }
        }
    }
}
