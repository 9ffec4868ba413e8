package io.mirach.cli.backup;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.backup.AddStoreRequest;
import io.mirach.admin.backup.BackupCalls;
import io.mirach.admin.backup.BackupClient;
import io.mirach.admin.backup.BackupPaths;
import io.mirach.cli.ChangeCommand;
import io.mirach.cli.ReadCommand;
import io.mirach.cli.Table;
import io.mirach.model.backup.BackupStore;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.PrintWriter;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mirach backup-store}. */
@Command(
        name = "backup-store",
        description = "Manage the S3 buckets and directories that hold backups.",
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {StoreCommands.Add.class, StoreCommands.Ls.class, StoreCommands.Rm.class})
final class StoreCommands {
    static BackupStore named(BackupClient client, String name) {
        return client.stores().stream()
                .filter(store -> store.name().equals(name))
                .findFirst()
                .orElseThrow(
                        () ->
                                new MirachException(
                                                ErrorCode.NO_SUCH_BACKUP,
                                                "no backup store is named '" + name + "'")
                                        .withRemedy("mirach backup-store ls"));
    }

    @Command(
            name = "add",
            description = {
                "Add a backup store, which may hold another cluster's backups.",
                "A backup worker tests the store with the credentials in the worker's"
                        + " configuration. Run the command again to repeat the test."
            },
            footer = {
                "",
                "Examples:",
                "  mirach backup-store add paris s3://s3.example.org/backups",
                "  mirach backup-store add nas /mnt/backups"
            })
    static final class Add extends ChangeCommand {
        @Parameters(
                index = "0",
                paramLabel = "NAME",
                description = "The store's name in this cluster.")
        String name = "";

        @Parameters(
                index = "1",
                paramLabel = "ADDRESS",
                description =
                        "s3://HOST[:PORT]/BUCKET[/PREFIX], the same with s3+http://, or the full path of a directory on the workers.")
        String address = "";

        private AddStoreRequest body() {
            return Arguments.checked(() -> new AddStoreRequest(name, address));
        }

        @Override
        protected List<AdminCall> requests() {
            return List.of(BackupCalls.addStore(body()));
        }

        @Override
        protected String check(AdminClient client) {
            return "have a worker try " + address + ", and add it as " + name;
        }

        @Override
        protected void change(AdminClient client, PrintWriter out) {
            progress().tell("a backup worker tries the store");
            BackupStore store = new BackupClient(client).addStore(body());
            String locks = store.locks() ? "it locks objects" : "it does not lock objects";
            out.println(
                    "added backup store "
                            + name
                            + "; "
                            + (store.writable() ? locks : "it can only be read"));
            BackupWording.print(name, store.writeProblem(), out);
        }
    }

    @Command(
            name = "ls",
            description = "List the backup stores.",
            footer = {"", "Example:", "  mirach backup-store ls"})
    static final class Ls extends ReadCommand<List<BackupStore>> {
        @Override
        protected AdminCall request() {
            return AdminCall.get(BackupPaths.STORES);
        }

        @Override
        protected List<BackupStore> fetch(AdminClient client) {
            return new BackupClient(client).stores();
        }

        @Override
        protected void print(List<BackupStore> stores, PrintWriter out) {
            Table table = new Table("NAME", "ACCESS", "LOCKS", "ADDRESS");
            stores.forEach(
                    store ->
                            table.row(
                                    store.name(),
                                    store.writable() ? "rw" : "ro",
                                    store.locks() ? "yes" : "no",
                                    store.address()));
            table.print(out, "");
        }
    }

    @Command(
            name = "rm",
            description = {
                "Remove a backup store and its chains from the cluster.",
                "Nothing in the store is deleted."
            },
            footer = {"", "Example:", "  mirach backup-store rm nas"})
    static final class Rm extends ChangeCommand {
        @Parameters(paramLabel = "NAME", description = "The backup store.")
        String name = "";

        @Option(names = "--yes", description = "Do not ask for confirmation.")
        boolean yes;

        @Override
        protected List<AdminCall> requests() {
            return List.of(BackupCalls.removeStore(Arguments.name(name)));
        }

        @Override
        protected String check(AdminClient client) {
            return "forget backup store "
                    + name
                    + " at "
                    + named(new BackupClient(client), name).address();
        }

        @Override
        protected void change(AdminClient client, PrintWriter out) {
            BackupClient backups = new BackupClient(client);
            if (!yes && backups.chains().stream().anyMatch(chain -> chain.store().equals(name))) {
                confirm(
                        "This cluster has backups in "
                                + name
                                + ". It will never verify or delete them again.",
                        name);
            }
            backups.removeStore(name);
            out.println("backup store " + name + " is forgotten; nothing in it is deleted");
        }
    }
}
