package io.mirach.cli.cluster;

import io.mirach.admin.AddDiskRequest;
import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.ClusterCalls;
import io.mirach.admin.DiskClient;
import io.mirach.admin.DiskDutyRequest;
import io.mirach.admin.DiskView;
import io.mirach.admin.NodeView;
import io.mirach.admin.Routes;
import io.mirach.cli.ByteSize;
import io.mirach.cli.ChangeCommand;
import io.mirach.cli.ReadCommand;
import io.mirach.cli.Table;
import io.mirach.model.Printable;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.UUID;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mirach disk}. */
@Command(
        name = "disk",
        description = "Add, list, drain, remove and unlock the disks of storage nodes.",
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {
            DiskCommands.Ls.class,
            DiskCommands.Add.class,
            DiskCommands.Drain.class,
            DiskCommands.Remove.class,
            DiskEncryptionCommand.class
        })
public final class DiskCommands {
    @Command(
            name = "ls",
            description = {
                "List the disks.",
                "LIVE is the data in a disk's replicas. USED also includes logs and"
                        + " space that has not been reclaimed yet."
            },
            footer = {"", "Examples:", "  mirach disk ls", "  mirach disk ls node-3 -o json"})
    static final class Ls extends ReadCommand<List<DiskView>> {
        @Parameters(
                paramLabel = "NODE",
                arity = "0..1",
                description = "List only this node's disks.")
        Optional<String> node = Optional.empty();

        @Override
        protected AdminCall request() {
            return AdminCall.get(
                    node.map(name -> Routes.ofNode(Routes.NODE_DISKS, name)).orElse(Routes.DISKS));
        }

        @Override
        protected List<DiskView> fetch(AdminClient client) {
            DiskClient disks = new DiskClient(client);
            return node.map(disks::of).orElseGet(disks::all);
        }

        @Override
        protected void print(List<DiskView> disks, PrintWriter out) {
            Table table =
                    new Table(
                            "NODE",
                            "PATH",
                            "DEVICE",
                            "STATE",
                            ">REPLICAS",
                            ">SIZE",
                            ">USED",
                            ">FREE",
                            ">LIVE",
                            ">WRITABLE",
                            "CLASS",
                            "ID");
            for (DiskView disk : disks) {
                boolean measured = disk.capacityBytes() > 0;
                String duty = disk.replicas() == 0 ? ", drained" : ", draining";
                table.row(
                        disk.node(),
                        disk.path(),
                        disk.device(),
                        disk.state() + (disk.draining() ? duty : ""),
                        disk.replicas(),
                        measured ? ByteSize.format(disk.capacityBytes()) : "",
                        measured ? ByteSize.format(disk.usedBytes()) : "",
                        measured ? ByteSize.format(disk.availableBytes()) : "",
                        measured ? ByteSize.format(disk.liveBytes()) : "",
                        disk.usable().map(usable -> ByteSize.format(usable.freeBytes())).orElse(""),
                        disk.deviceClass(),
                        idOf(disk));
            }
            table.print(out, "");
        }
    }

    @Command(
            name = "add",
            description = {
                "Add a block device or an empty directory to a running node.",
                "For a device, run this as root on that node. The device must be blank and unused; it is formatted and mounted after a confirmation. If the cluster has a recovery key, it is also encrypted.",
                "The disk gets its device class from the node's configuration file. Replicas are rebalanced onto it automatically."
            },
            footer = {
                "",
                "Examples:",
                "  mirach disk add node-3 /dev/nvme2n1",
                "  mirach disk add node-3 /disks/4"
            })
    static final class Add extends ChangeCommand {
        @Parameters(index = "0", paramLabel = "NODE", description = "The node's name.")
        String node;

        @Parameters(
                index = "1",
                paramLabel = "PATH",
                description = "The block device or directory on that node.")
        String path;

        @Option(
                names = {"-y", "--yes"},
                description = "Format a device without asking.")
        boolean yes;

        @Option(names = "--wipe", description = "Also format a device that is not blank.")
        boolean wipe;

        @Option(
                names = "--skip-overwrite",
                description =
                        "With --wipe, do not fill a device with zeroes before it is encrypted. Only for one that holds no plaintext.")
        boolean skipOverwrite;

        @Override
        protected List<AdminCall> requests() {
            return List.of(ClusterCalls.addDisk(node, new AddDiskRequest(path)));
        }

        @Override
        protected List<AdminCall> changes(AdminClient client) {
            return localPlan(client).isPresent() ? List.of() : requests();
        }

        @Override
        protected String check(AdminClient client) {
            return localPlan(client)
                    .map(plan -> plan.described() + ", and add it to node " + node)
                    .orElse(
                            "add "
                                    + path
                                    + " to node "
                                    + node
                                    + ", if it is an empty folder there");
        }

        /** Empty unless this command runs on the node and has something to prepare there. */
        private Optional<LocalDisks.Plan> localPlan(AdminClient client) {
            Path socket = api.choice().socket();
            Optional<LocalDisks> disks = ServiceLoader.load(LocalDisks.class).findFirst();
            if (disks.isEmpty() || !isSocketOfNode(socket, node, client)) {
                return Optional.empty();
            }
            try {
                Optional<LocalDisks.Plan> plan =
                        disks.get().check(socket, Path.of(path), wipe, skipOverwrite);
                plan.ifPresent(checked -> requireAllowed(client, checked.dataDir()));
                return plan;
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new MirachException(ErrorCode.UNKNOWN_OUTCOME, "interrupted", e);
            }
        }

        /** Nothing is formatted for a request that the cluster would refuse anyway. */
        private void requireAllowed(AdminClient client, Path dataDir) {
            try {
                client.calls()
                        .dryRun(
                                List.of(
                                        ClusterCalls.addDisk(
                                                node, new AddDiskRequest(dataDir.toString()))));
            } catch (MirachException e) {
                // The node cannot find or read the directory before it is prepared.
                if (e.code() != ErrorCode.INVALID_ARGUMENT
                        && e.code() != ErrorCode.INVALID_CONFIG) {
                    throw e;
                }
            }
        }

        private void confirmFormat(String warning, Optional<String> erasedClusters) {
            if (erasedClusters.isPresent()) {
                try {
                    confirm(warning, erasedClusters.get());
                } catch (MirachException refused) {
                    throw refused.withRemedy("type the cluster's id; --yes does not replace that");
                }
            } else if (!yes) {
                confirm(warning, "format");
            }
            leaves("run this command again to finish adding the disk");
        }

        @Override
        protected void change(AdminClient client, PrintWriter out) throws InterruptedException {
            PrintWriter err = spec.commandLine().getErr();
            Optional<LocalDisks.Plan> plan = localPlan(client);
            if (plan.isPresent()) {
                Optional<String> erased = plan.get().erasedClusters();
                plan.get().prepare(warning -> confirmFormat(warning, erased), err);
            }
            String dataDir = plan.map(local -> local.dataDir().toString()).orElse(path);
            String id = idOf(new DiskClient(client).add(node, new AddDiskRequest(dataDir)));
            plan.ifPresent(local -> local.added(err));
            DiskView disk =
                    progress()
                            .watch(
                                    () -> find(client, node, id),
                                    now -> now.state() != DiskView.State.OPENING,
                                    now -> "the node opens it",
                                    AdminClient.CHANGE_TIMEOUT);
            if (disk.state() != DiskView.State.SERVING) {
                throw new MirachException(
                                ErrorCode.CONFLICT,
                                disk.described() + " is added, but its state is " + disk.state())
                        .withRemedy("mirach status");
            }
            out.println(
                    Printable.line(disk.described() + " serves, with class " + disk.deviceClass()));
        }
    }

    /** A change of a disk that the cluster has. */
    abstract static class OfDisk extends ChangeCommand {
        @Parameters(index = "0", paramLabel = "NODE", description = "The node's name.")
        String node;

        @Parameters(
                index = "1",
                paramLabel = "DISK",
                description = "The disk's path, device or id.")
        String disk;

        abstract AdminCall request(UUID id);

        @Override
        protected final List<AdminCall> changes(AdminClient client) {
            return List.of(request(find(client, node, disk).id().orElseThrow()));
        }

        @Override
        protected final List<AdminCall> requests() {
            if (disk.matches("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}")) {
                return List.of(request(UUID.fromString(disk)));
            }
            if (api.curl) {
                throw new MirachException(
                                ErrorCode.INVALID_ARGUMENT, "with --curl, name the disk by its id")
                        .withRemedy("mirach disk ls");
            }
            return List.of();
        }
    }

    @Command(
            name = "drain",
            description = {
                "Move all replicas off a disk, so that it can be removed.",
                "The replicas move to other disks on any node. This also works for a"
                        + " failed or missing disk.",
                "Waits until the disk is empty. If you interrupt the command, the"
                        + " drain continues."
            },
            footer = {
                "",
                "Examples:",
                "  mirach disk drain node-3 /disks/4",
                "  mirach disk drain node-3 /dev/sdd --cancel"
            })
    static final class Drain extends OfDisk {
        @Option(
                names = "--no-wait",
                description = "Start the operation and return without waiting for it.")
        boolean noWait;

        @Option(names = "--cancel", description = "Cancel the drain and keep the disk in service.")
        boolean cancel;

        @Override
        AdminCall request(UUID id) {
            return ClusterCalls.setDiskDuty(node, id, new DiskDutyRequest(!cancel));
        }

        @Override
        protected String check(AdminClient client) {
            DiskView found = find(client, node, disk);
            return cancel
                    ? "keep " + found.described() + " in service"
                    : "move "
                            + Plural.of(found.replicas(), "replica")
                            + " off "
                            + found.described();
        }

        @Override
        protected void change(AdminClient client, PrintWriter out) throws InterruptedException {
            DiskView found = find(client, node, disk);
            String name = Printable.line(found.described());
            new DiskClient(client)
                    .setDuty(node, found.id().orElseThrow(), new DiskDutyRequest(!cancel));
            if (cancel || noWait) {
                out.println(
                        name
                                + (cancel
                                        ? " is in service"
                                        : " is being drained; look with 'mirach disk ls'"));
                return;
            }
            leaves(name + " is still draining; --cancel cancels the drain");
            // As long as it takes: it depends on how much there is.
            DiskView last =
                    progress()
                            .watch(
                                    () -> find(client, node, idOf(found)),
                                    now -> now.replicas() == 0 || !now.draining(),
                                    Drain::wording,
                                    Duration.ofDays(365));
            if (!last.draining()) {
                throw new MirachException(
                        ErrorCode.CONFLICT, "the drain of " + found.described() + " was cancelled");
            }
            out.println(
                    name
                            + " is empty; remove it with 'mirach disk remove "
                            + node
                            + " "
                            + idOf(last)
                            + "'");
        }

        private static String wording(DiskView now) {
            return Plural.of(now.replicas(), "replica")
                    + " left, "
                    + now.leaving()
                    + " moving"
                    + now.stuck().map(why -> ": " + why).orElse("");
        }
    }

    @Command(
            name = "remove",
            description = {
                "Remove an empty disk from the cluster.",
                "Drain the disk first: the command is refused while it has replicas."
                        + " The node closes the disk within seconds and deletes no files.",
                "Run as root on that node, it also takes a device that Mirach has mounted out of /etc/fstab and data-dirs."
            },
            footer = {"", "Example:", "  mirach disk remove node-3 /disks/4"})
    static final class Remove extends OfDisk {
        @Override
        AdminCall request(UUID id) {
            return ClusterCalls.removeDisk(node, id);
        }

        @Override
        protected String check(AdminClient client) {
            DiskView found = find(client, node, disk);

            return "remove " + found.described();
        }

        @Override
        protected void change(AdminClient client, PrintWriter out) throws InterruptedException {
            DiskView found = find(client, node, disk);
            new DiskClient(client).remove(node, found.id().orElseThrow());
            out.println(Printable.line(found.described() + " is removed"));
            Path socket = api.choice().socket();
            Optional<LocalDisks> disks = ServiceLoader.load(LocalDisks.class).findFirst();
            if (disks.isPresent()
                    && isSocketOfNode(socket, node, client)
                    && !hasSuccessor(found, client)) {
                disks.get().removed(socket, Path.of(found.path()), spec.commandLine().getErr());
            }
        }

        /** Another disk that has been added at the same path must stay mounted. */
        static boolean hasSuccessor(DiskView removed, AdminClient client) {
            return new DiskClient(client)
                    .of(removed.node()).stream()
                            .filter(other -> other.id().isPresent())
                            .filter(other -> !other.id().equals(removed.id()))
                            .anyMatch(other -> other.path().equals(removed.path()));
        }
    }

    private static boolean isSocketOfNode(Path socket, String node, AdminClient client) {
        if (!Files.isWritable(socket)) {
            return false;
        }
        NodeView here;
        try {
            here = AdminClient.ofSocket(socket).node();
        } catch (MirachException down) {
            // That must not keep a user with a login from changing a disk of another node.
            return false;
        }
        return here.name().equals(node) && here.clusterId().equals(client.cluster().clusterId());
    }

    private static DiskView find(AdminClient client, String node, String word) {
        String path = word.replaceFirst("(?<=.)/$", "");
        List<DiskView> found =
                new DiskClient(client)
                        .of(node).stream()
                                .filter(disk -> disk.id().isPresent() && !word.isEmpty())
                                .filter(
                                        disk ->
                                                idOf(disk).equalsIgnoreCase(word)
                                                        || disk.path().equals(path)
                                                        || disk.device().equals(word))
                                .toList();
        if (found.isEmpty()) {
            throw new MirachException(
                            ErrorCode.NO_SUCH_DISK,
                            "node '" + node + "' has no disk '" + word + "' in use")
                    .withRemedy("mirach disk ls " + node);
        }
        if (found.size() > 1) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT,
                            "'" + word + "' fits " + found.size() + " disks of node '" + node + "'")
                    .withRemedy("name one by its id: mirach disk ls " + node);
        }
        return found.get(0);
    }

    private static String idOf(DiskView disk) {
        return disk.id().map(UUID::toString).orElse("");
    }
}
