package io.mirach.cli.volume;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.RestoreRequest;
import io.mirach.admin.Routes;
import io.mirach.admin.TrashedView;
import io.mirach.admin.VolumeAdminCalls;
import io.mirach.admin.VolumeView;
import io.mirach.cli.ByteSize;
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
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mirach trash}. */
@Command(
        name = "trash",
        description = "List, restore and purge deleted volumes.",
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {
            TrashCommands.Ls.class,
            TrashCommands.Restore.class,
            TrashCommands.Purge.class
        })
public final class TrashCommands {
    private static final String ID = "The volume's id, if several deleted volumes had that name.";

    private static TrashedView find(AdminClient client, String name, Optional<Long> id) {
        List<TrashedView> named =
                client.trash().stream()
                        .filter(v -> v.name().equals(VolumeCommands.checkedName(name)))
                        .filter(v -> id.isEmpty() || id.get() == v.id())
                        .toList();
        if (named.size() == 1) {
            return named.get(0);
        }
        throw new MirachException(
                        named.isEmpty() ? ErrorCode.NO_SUCH_VOLUME : ErrorCode.INVALID_ARGUMENT,
                        named.size() + " volumes named '" + name + "' are in the trash")
                .withRemedy(
                        named.isEmpty() ? "mirach trash ls" : "add --id N of 'mirach trash ls'");
    }

    @Command(
            name = "ls",
            description = "List the volumes in the trash and when they expire.",
            footer = {"", "Example:", "  mirach trash ls"})
    static final class Ls extends ReadCommand<List<TrashedView>> {
        @Override
        protected AdminCall request() {
            return AdminCall.get(Routes.TRASH);
        }

        @Override
        protected List<TrashedView> fetch(AdminClient client) {
            return client.trash();
        }

        @Override
        protected void print(List<TrashedView> volumes, PrintWriter out) {
            Table table =
                    new Table("NAME", ">ID", ">SIZE", ">STORED", ">SNAPSHOTS", "DELETED", "UNTIL");
            for (TrashedView v : volumes) {
                table.row(
                        v.name(),
                        v.id(),
                        ByteSize.format(v.sizeBytes()),
                        v.allocatedBytes().isPresent()
                                ? ByteSize.format(v.allocatedBytes().getAsLong())
                                : "",
                        v.snapshots(),
                        Wording.moment(v.trashedAtMs()),
                        Wording.moment(v.untilMs()));
            }
            table.print(out, "");
        }
    }

    @Command(
            name = "restore",
            description = "Restore a volume from the trash, with all its data.",
            footer = {
                "",
                "Examples:",
                "  mirach trash restore vm1",
                "  mirach trash restore vm1 --as vm1-old"
            })
    static final class Restore extends ChangeCommand {
        @Parameters(paramLabel = "VOLUME", description = "The deleted volume's name.")
        String name;

        @Option(names = "--id", paramLabel = "N", description = ID)
        Optional<Long> id = Optional.empty();

        @Option(
                names = "--as",
                paramLabel = "NAME",
                description =
                        "Restore the volume under this name, for example if its old name is taken.")
        Optional<String> as = Optional.empty();

        private String newName() {
            return VolumeCommands.checkedName(as.orElse(name));
        }

        @Override
        protected List<AdminCall> requests() {
            newName();
            return List.of(
                    VolumeAdminCalls.restore(
                            VolumeCommands.checkedName(name), new RestoreRequest(id, as)));
        }

        @Override
        protected String check(AdminClient client) {
            TrashedView volume = find(client, name, id);
            return "restore volume "
                    + name
                    + " of "
                    + ByteSize.format(volume.sizeBytes())
                    + " as "
                    + newName();
        }

        @Override
        protected void change(AdminClient client, PrintWriter out) {
            VolumeView restored = client.restoreVolume(name, new RestoreRequest(id, as));
            out.println("restored volume " + restored.name());
        }
    }

    @Command(
            name = "purge",
            description = {
                "Permanently delete volumes in the trash, with their snapshots.",
                "This cannot be undone. The space is reclaimed within seconds."
            },
            footer = {"", "Examples:", "  mirach trash purge vm1", "  mirach trash purge --all"})
    static final class Purge extends ChangeCommand {
        @Parameters(
                paramLabel = "VOLUME",
                arity = "0..1",
                description = "The deleted volume's name.")
        String name = "";

        @Option(names = "--id", paramLabel = "N", description = ID)
        Optional<Long> id = Optional.empty();

        @Option(names = "--all", description = "Purge all volumes in the trash.")
        boolean all;

        @Option(names = "--yes", description = "Do not ask for confirmation at a terminal.")
        boolean yes;

        @Override
        protected List<AdminCall> requests() {
            if (all == !name.isEmpty() || (all && id.isPresent())) {
                throw new MirachException(
                                ErrorCode.INVALID_ARGUMENT, "either a volume is named, or --all")
                        .withRemedy("mirach trash ls");
            }
            return List.of(
                    all
                            ? VolumeAdminCalls.emptyTrash()
                            : VolumeAdminCalls.purge(VolumeCommands.checkedName(name), id));
        }

        @Override
        protected String check(AdminClient client) {
            return all
                    ? "permanently delete what is in the trash: "
                            + client.trash().size()
                            + " volumes"
                    : "delete volume " + find(client, name, id).name() + " permanently";
        }

        @Override
        protected void change(AdminClient client, PrintWriter out) {
            confirmLoss(client, yes);
            if (all) {
                client.emptyTrash();
                out.println("emptied the trash");
            } else {
                client.purgeVolume(name, id);
                out.println("deleted volume " + name + " permanently");
            }
        }
    }
}
