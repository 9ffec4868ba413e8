package io.mirach.cli.host;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.HostClient;
import io.mirach.admin.HostOrderView;
import io.mirach.admin.VolumeAdminCalls;
import io.mirach.admin.VolumeView;
import io.mirach.host.HostIdentity;
import io.mirach.host.Machine;
import io.mirach.host.NvmeHost;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.PrintWriter;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import picocli.CommandLine.Command;

/** {@code mirach unmap}. */
@Command(
        name = "unmap",
        description = {
            "Remove a volume's block device from this host.",
            "The volume is released, and is not mapped again after a reboot. The"
                    + " command needs root, and refuses a device that is mounted or"
                    + " otherwise in use. It also succeeds if the volume is not mapped."
        },
        footer = {"", "Example:", "  mirach unmap db"})
final class UnmapCommand extends HostDiskCommand {
    /**
     * @param order empty if the host was fenced, or the volume is deleted
     * @param volume its name by now; empty if that is unknown
     * @param ofSnapshot present if that volume is a snapshot's clone, which goes too
     */
    private record Mapping(
            UUID namespace,
            Optional<HostOrderView> order,
            Optional<String> volume,
            Optional<SnapshotClone> ofSnapshot) {}

    UnmapCommand(Machine machine) {
        super(machine);
    }

    @Override
    List<AdminCall> volumeRequests() {
        checkedName();
        return HostIdentity.storedNqn(machine).stream()
                .map(host -> VolumeAdminCalls.withdrawHost(name, host))
                .toList();
    }

    /** Empty for a snapshot of which this host has nothing. */
    private Optional<Mapping> find(AdminClient client) {
        UUID cluster = clusterId(client);
        Optional<String> host = HostIdentity.storedNqn(machine);
        Optional<UUID> mapped = kept.find(cluster, name);
        if (snapshot().isPresent()) {
            return host.flatMap(nqn -> snapshotClone(client, nqn))
                    .flatMap(UnmapCommand::ofClone)
                    .or(() -> mapped.map(namespace -> ofNamespace(client, namespace)));
        }
        try {
            VolumeView volume = client.volume(name);
            UUID namespace = namespace(cluster, volume);
            Optional<HostOrderView> order = host.flatMap(nqn -> orderOf(volume, nqn));
            if (order.isPresent() || mapped.orElse(namespace).equals(namespace)) {
                return Optional.of(
                        new Mapping(namespace, order, Optional.of(name), Optional.empty()));
            }
        } catch (MirachException e) {
            if (e.code() != ErrorCode.NO_SUCH_VOLUME || mapped.isEmpty()) {
                throw e;
            }
        }
        return mapped.map(namespace -> ofNamespace(client, namespace));
    }

    private static Optional<Mapping> ofClone(SnapshotClone clone) {
        return clone.find()
                .map(
                        volume ->
                                new Mapping(
                                        namespace(clone.cluster(), volume),
                                        orderOf(volume, clone.host()),
                                        Optional.of(volume.name()),
                                        Optional.of(clone)));
    }

    /** For a volume that was deleted or renamed while this host had its disk. */
    private Mapping ofNamespace(AdminClient client, UUID namespace) {
        Optional<String> host = HostIdentity.storedNqn(machine);
        Optional<HostOrderView> found =
                new HostClient(client)
                        .all().stream()
                                .filter(order -> order.namespace().equals(namespace))
                                .filter(order -> host.equals(Optional.of(order.host())))
                                .findFirst();
        return new Mapping(namespace, found, found.map(HostOrderView::volume), Optional.empty());
    }

    @Override
    protected List<AdminCall> changes(AdminClient client) {
        return find(client)
                .flatMap(Mapping::volume)
                .flatMap(
                        volume ->
                                HostIdentity.storedNqn(machine)
                                        .map(host -> VolumeAdminCalls.withdrawHost(volume, host)))
                .stream()
                .toList();
    }

    @Override
    protected String check(AdminClient client) {
        find(client)
                .ifPresent(
                        mapping ->
                                requireUnused(mapping.namespace(), "the disk of volume " + name));
        return "unmap volume " + name;
    }

    @Override
    void changeDisk(AdminClient client, PrintWriter out) throws InterruptedException {
        Optional<Mapping> mapping = find(client);
        boolean was = mapping.isPresent() && unmap(client, mapping.get());
        out.println(
                (snapshot().isPresent() ? "snapshot " : "volume ")
                        + name
                        + (was ? " is unmapped" : " is not mapped here"));
    }

    /** Returns whether it was mapped. */
    private boolean unmap(AdminClient client, Mapping mapping) throws InterruptedException {
        UUID namespace = mapping.namespace();
        Optional<HostOrderView> order = mapping.order();
        if (order.isPresent()) {
            requireNoTwin(client, order.get());
        }
        requireUnused(namespace, "the disk of volume " + name);
        List<String> subsystems = kernel.subsystems(namespace);
        if (order.stream()
                .flatMap(standing -> kernel.controllers(standing.subsystem()).stream())
                .anyMatch(NvmeHost.Controller::live)) {
            kernel.flush(namespace);
        }
        leaves("repeat the command");
        // First, or the unit would connect it again.
        kept.forget(namespace);
        subsystems.forEach(kernel::disconnect);
        Optional<String> host = HostIdentity.storedNqn(machine);
        // Also without an order: that of a map which was cut off may be on its way.
        if (mapping.volume().isPresent() && host.isPresent()) {
            new HostClient(client).withdraw(mapping.volume().get(), host.get());
        }
        // A path that showed no disk, or that the unit was just adding.
        order.map(HostOrderView::subsystem).ifPresent(kernel::disconnect);
        mapping.ofSnapshot().ifPresent(clone -> mapping.volume().ifPresent(clone::delete));
        return order.isPresent() || !subsystems.isEmpty();
    }
}
