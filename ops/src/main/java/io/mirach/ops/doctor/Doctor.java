package io.mirach.ops.doctor;

import io.mirach.client.transport.NodeAddress;
import io.mirach.ops.disk.NodeHost;
import io.mirach.ops.doctor.Finding.Check;
import io.mirach.protocol.HttpEndpoint;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Checks whether this machine can run a node or a gateway. The checks leave nothing behind, and are
 * safe while the service runs. Each call blocks, for some seconds if a node does not answer.
 */
public final class Doctor {
    static final NodeHost HOST = new NodeHost(Path.of("/"), "mirach");

    private Doctor() {}

    /**
     * Checks all but the disks of a planned node, so it can be called before they are formatted.
     *
     * @param listen the HTTP address, the native address, and then a Raft address for each disk
     * @param contacts nodes of the cluster that it will join; one of them must answer
     */
    public static Report beforeNode(List<NodeAddress> listen, List<HttpEndpoint> contacts) {
        int dirs = Math.max(1, listen.size() - 2);
        boolean runs = OwnPorts.nodeRuns(listen.get(0));
        List<Finding> limits =
                new ArrayList<>(Limits.of("mirach-node", Programs::systemd).checkNode(dirs, 0));
        limits.addAll(AsyncIo.ofDefaults(dirs).check(AsyncIo.SETTINGS, runs));
        return before(limits, OwnPorts.check(listen, runs), Peer.ofContacts(contacts, true));
    }

    /** The same for a planned gateway, which will listen on the given TCP addresses. */
    public static Report beforeGateway(
            List<NodeAddress> listen, Path stateDir, List<HttpEndpoint> contacts) {
        return before(
                Limits.of("mirach-gateway", Programs::systemd).checkGateway(),
                OwnPorts.check(listen, OwnPorts.gatewayRuns(stateDir)),
                Peer.ofContacts(contacts, false));
    }

    /** Checks file system, size and fsync latency. A missing directory is judged by its parent. */
    public static Report ofDataDirs(List<Path> dataDirs) {
        return Report.of(DiskChecks.check(dataDirs));
    }

    private static Report before(List<Finding> limits, List<Finding> ports, List<Peer> peers) {
        return Report.of(
                Stream.of(limits, ports, PeerChecks.check(peers), timeSync(Programs::systemd))
                        .flatMap(List::stream)
                        .toList());
    }

    static List<Finding> timeSync(Programs systemd) {
        return switch (systemd.output(
                        "timedatectl", "show", "--property=NTPSynchronized", "--value")
                .orElse("")
                .strip()) {
            case "yes" ->
                    List.of(Check.CLOCK.ok("this machine", "the clock is synchronized by NTP"));
            case "no" ->
                    List.of(
                            Check.CLOCK.warn(
                                    "this machine",
                                    "the clock is not synchronized by NTP",
                                    "install chrony, or run 'timedatectl set-ntp true'"));
            default -> List.of();
        };
    }
}
