package io.mirach.ops.doctor;

import io.mirach.client.transport.NodeAddress;
import io.mirach.ops.doctor.Finding.Check;
import io.mirach.ops.doctor.Finding.Severity;
import java.io.IOException;
import java.net.ConnectException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Checks the ports, the MTU and the clock between this machine and the nodes. */
final class PeerChecks {
    private static final long CLOCK_TOLERANCE_MS = 5000;

    private record Outcome(Peer peer, boolean answered, List<Finding> findings) {}

    private PeerChecks() {}

    static List<Finding> check(List<Peer> peers) {
        List<Outcome> outcomes = Probes.each(peers, PeerChecks::check);
        // A machine can join through any one contact, also while another node is down.
        boolean cutOff = outcomes.stream().noneMatch(Outcome::answered);
        List<Finding> findings = new ArrayList<>();
        for (Outcome outcome : outcomes) {
            for (Finding finding : outcome.findings()) {
                boolean closed =
                        finding.check() == Check.PORTS && finding.severity() != Severity.OK;
                findings.add(finding.errorIf(closed && (cutOff || outcome.peer().member())));
            }
        }
        return findings;
    }

    private static Outcome check(Peer peer) {
        List<NodeAddress> ports =
                Stream.concat(Stream.of(peer.http()), peer.dataPorts().stream()).toList();
        List<String> faults =
                Probes.each(ports, port -> fault(port, peer.member() || port.equals(peer.http())));
        Map<String, List<NodeAddress>> byFault = new LinkedHashMap<>();
        for (int i = 0; i < ports.size(); i++) {
            byFault.computeIfAbsent(faults.get(i), fault -> new ArrayList<>()).add(ports.get(i));
        }
        boolean up = faults.get(0).isEmpty();
        List<Finding> findings = new ArrayList<>();
        byFault.forEach((fault, those) -> findings.add(ports(peer, those, fault, up)));
        if (!up) {
            findings.removeIf(finding -> finding.severity() == Severity.OK);
            return new Outcome(peer, false, findings);
        }
        try {
            HealthProbe probe = HealthProbe.ask(peer.http());
            findings.add(clock(peer, probe.aheadMs()));
            findings.add(mtu(peer, probe));
            return new Outcome(peer, true, findings);
        } catch (IOException failure) {
            findings.add(
                    Check.PORTS.warn(
                            peer.name(),
                            peer.http()
                                    + " accepts connections, but no node answers there: "
                                    + failure.getMessage(),
                            "check that this is the node's http-address, and read its log"));
            return new Outcome(peer, false, findings);
        }
    }

    /** Why a port cannot be reached; empty if it can. */
    private static String fault(NodeAddress port, boolean mustListen) {
        try {
            HealthProbe.connect(port).close();
            return "";
        } catch (UnknownHostException unknown) {
            return "the host name does not resolve";
        } catch (SocketTimeoutException dropped) {
            return "the connection timed out";
        } catch (ConnectException refused) {
            return mustListen ? "the connection was refused" : "";
        } catch (IOException failure) {
            return String.valueOf(failure.getMessage());
        }
    }

    private static Finding ports(Peer peer, List<NodeAddress> ports, String fault, boolean up) {
        String addresses =
                ports.stream().map(NodeAddress::toString).collect(Collectors.joining(", "));
        if (fault.isEmpty()) {
            return Check.PORTS.ok(peer.name(), "this machine reaches " + addresses);
        }
        String detail = "this machine cannot reach " + addresses + ": " + fault;
        if (!up && peer.member() && OwnPorts.isLocal(peer.http())) {
            return Check.PORTS.warn(
                    peer.name(),
                    detail,
                    "that node belongs on this machine: start it, and read its log if it exits");
        }
        String allow =
                "allow TCP port "
                        + ports.stream()
                                .map(port -> String.valueOf(port.port()))
                                .collect(Collectors.joining(", "))
                        + " in the firewalls between the two machines";
        return Check.PORTS.warn(
                peer.name(),
                detail,
                up
                        ? allow + "; if none blocks it, read that node's log"
                        : "check that the node runs at that address, and " + allow);
    }

    private static Finding clock(Peer peer, long aheadMs) {
        return Math.abs(aheadMs) <= CLOCK_TOLERANCE_MS
                ? Check.CLOCK.ok(peer.name(), "the two clocks agree")
                : Check.CLOCK.warn(
                        peer.name(),
                        "this machine's clock is %d s %s that node's"
                                .formatted(
                                        (Math.abs(aheadMs) + 999) / 1000,
                                        aheadMs > 0 ? "behind" : "ahead of"),
                        "run NTP on both machines; certificates and tokens depend on the time. See docs/snapshots.md#cluster-time");
    }

    private static Finding mtu(Peer peer, HealthProbe probe) {
        String remedy =
                "set the same MTU on both machines and on every switch between them; 'ip link' shows it";
        try {
            if (probe.losesFullPackets(peer.http())) {
                return Check.MTU.error(
                        peer.name(),
                        "small packets arrive, but those of "
                                + probe.packetBytes()
                                + " bytes are lost: the path has a smaller MTU",
                        remedy);
            }
        } catch (IOException failure) {
            return Check.MTU.warn(
                    peer.name(),
                    "the test with a full-sized packet did not finish: " + failure.getMessage(),
                    "run 'mirach doctor' again");
        }
        return probe.ownMtu() > 0 && probe.peerMtu() > 0 && probe.ownMtu() != probe.peerMtu()
                ? Check.MTU.warn(
                        peer.name(),
                        "the MTU is %d on this machine and %d on that node"
                                .formatted(probe.ownMtu(), probe.peerMtu()),
                        remedy)
                : Check.MTU.ok(
                        peer.name(),
                        "full-sized packets arrive"
                                + (probe.ownMtu() > 0 ? " (MTU " + probe.ownMtu() + ")" : ""));
    }
}
