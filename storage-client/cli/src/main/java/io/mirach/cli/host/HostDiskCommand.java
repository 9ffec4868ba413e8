package io.mirach.cli.host;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.HostOrderView;
import io.mirach.admin.Routes;
import io.mirach.admin.VolumeView;
import io.mirach.cli.ChangeCommand;
import io.mirach.host.KeptDisks;
import io.mirach.host.Machine;
import io.mirach.host.NvmeHost;
import io.mirach.model.HostOrder;
import io.mirach.model.SnapshotName;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeName;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.Closeable;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;
import picocli.CommandLine.Parameters;

/** A command that changes a volume's host order, and this host's disk with it. */
abstract class HostDiskCommand extends ChangeCommand {
    // Two announcements of a gateway.
    private static final Duration NEWS_OF_PATHS = Duration.ofSeconds(6);

    @Parameters(
            paramLabel = "VOLUME[@SNAPSHOT]",
            description = "The volume, or one of its snapshots.")
    String name = "";

    final Machine machine;
    final NvmeHost kernel;
    final KeptDisks kept;

    HostDiskCommand(Machine machine) {
        this.machine = machine;
        this.kernel = new NvmeHost(machine);
        this.kept = new KeptDisks(machine);
    }

    /** As root, and while no other command works on this volume's disk. */
    abstract void changeDisk(AdminClient client, PrintWriter out) throws InterruptedException;

    @Override
    protected final void change(AdminClient client, PrintWriter out) throws InterruptedException {
        kernel.requireRoot();
        try (Closeable lock = kept.lock(name)) {
            changeDisk(client, out);
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    final Optional<SnapshotName> snapshot() {
        return SnapshotName.parse(name);
    }

    /** Empty unless a snapshot is named. */
    final Optional<SnapshotClone> snapshotClone(AdminClient client, String host) {
        return snapshot()
                .map(
                        snapshot -> {
                            UUID cluster = clusterId(client);
                            return new SnapshotClone(
                                    client, cluster, snapshot, host, kept.find(cluster, name));
                        });
    }

    final MapSource source(AdminClient client, String host) {
        return snapshotClone(client, host)
                .map(SnapshotClone::source)
                .orElseGet(() -> new MapSource.Existing(client.volume(name)));
    }

    /** The calls for a volume. */
    abstract List<AdminCall> volumeRequests();

    @Override
    protected final List<AdminCall> requests() {
        // The further calls for a snapshot depend on its id.
        return snapshot()
                .map(snapshot -> List.of(AdminCall.get(Routes.of(snapshot))))
                .orElseGet(this::volumeRequests);
    }

    final String checkedName() {
        if (!VolumeName.isValid(name)) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT, "'" + name + "' is not a volume name")
                    .withRemedy("list the volumes with 'mirach volume ls'");
        }
        return name;
    }

    static UUID clusterId(AdminClient client) {
        return client.cluster()
                .clusterId()
                .orElseThrow(
                        () ->
                                new MirachException(
                                        ErrorCode.NOT_INITIALISED, "there is no cluster"));
    }

    static UUID namespace(UUID cluster, VolumeView volume) {
        return HostOrder.namespace(cluster, new VolumeId(volume.id()));
    }

    static Optional<HostOrderView> orderOf(VolumeView volume, String host) {
        return volume.hosts().stream().filter(order -> order.host().equals(host)).findFirst();
    }

    /**
     * @param disk what to call it
     */
    final void requireUnused(UUID namespace, String disk) {
        List<String> users = kernel.users(namespace);
        if (!users.isEmpty()) {
            throw new MirachException(
                            ErrorCode.VOLUME_IN_USE,
                            "%s, /dev/%s, is in use: %s"
                                    .formatted(
                                            disk,
                                            kernel.disk(namespace).orElse("?"),
                                            String.join("; ", users)))
                    .withRemedy("unmount it, or end what uses it; then repeat the command");
        }
    }

    /**
     * Fails if another machine is connected under this host's NQN. Copies of one system image share
     * /etc/nvme, and the cluster would take them for one host.
     */
    final void requireNoTwin(AdminClient client, HostOrderView order) throws InterruptedException {
        Supplier<Boolean> connected =
                () ->
                        orderOf(client.volume(order.volume()), order.host())
                                .filter(HostDiskCommand::isConnected)
                                .isPresent();
        if (isConnected(order)
                && kernel.controllers(order.subsystem()).isEmpty()
                && progress()
                        .watch(
                                connected,
                                still -> !still,
                                still -> "waiting for an old connection to end",
                                NEWS_OF_PATHS)) {
            throw new MirachException(
                            ErrorCode.VOLUME_IN_USE,
                            "another machine uses volume %s under this host's NQN, %s"
                                    .formatted(name, order.host()))
                    .withRemedy(
                            "if this machine is a copy of that one, delete /etc/nvme/hostnqn and"
                                    + " /etc/nvme/hostid here");
        }
    }

    private static boolean isConnected(HostOrderView order) {
        return order.paths().stream().anyMatch(HostOrderView.PathView::connected);
    }
}
