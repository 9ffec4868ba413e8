package io.mirach.server.admin.health;

import io.mirach.admin.GatewayView;
import io.mirach.admin.NodeSummary;
import io.mirach.admin.PgView;
import io.mirach.admin.StatusView.Health;
import io.mirach.protocol.cluster.RegisterGateway;
import io.mirach.protocol.cluster.Stalls;
import io.mirach.server.cluster.observation.NodeObservations;
import java.util.Comparator;
import java.util.List;

/** Judges whether requests reach the nodes that they are meant for. */
record ReachHealth(NodeObservations seen, HealthReasons reasons) {
    void judge(List<NodeSummary> nodes, List<GatewayView> gateways, List<PgView> groups) {
        nodes.stream()
                .filter(node -> node.state() == NodeSummary.State.UP)
                .forEach(this::judgeIdentity);
        for (GatewayView gateway : gateways) {
            if (gateway.state() == GatewayView.State.UP) {
                seen.ofGateway(gateway.name())
                        .flatMap(RegisterGateway::stalls)
                        .map(Stalls::stuck)
                        .filter(stuck -> !stuck.isEmpty())
                        .ifPresent(stuck -> judgeStuck(gateway, stuck, groups));
                seen.ranks()
                        .unreachableFrom(gateway.name())
                        .forEach(node -> judgeCut(gateway, node));
            }
        }
    }

    private void judgeIdentity(NodeSummary node) {
        List<String> addresses = seen.twins().of(node.name());
        if (!addresses.isEmpty()) {
            reasons.add(
                    Health.ERROR,
                    "NODE_TWICE",
                    "node "
                            + node.name()
                            + " runs twice, at "
                            + String.join(" and at ", addresses)
                            + ": one runs on a copy of its data dirs",
                    "stop the copy, and empty its data dirs and its state-dir");
        }
    }

    private void judgeStuck(GatewayView gateway, List<Stalls.Stuck> stuck, List<PgView> groups) {
        List<String> items =
                stuck.stream()
                        .sorted(Comparator.comparingLong(Stalls.Stuck::waitedMs).reversed())
                        .map(each -> describe(each, groups))
                        .toList();
        reasons.add(
                Health.ERROR,
                "REQUESTS_STUCK",
                "requests of gateway "
                        + gateway.name()
                        + " have waited "
                        + items.get(0)
                        + (items.size() > 1 ? ", and for other groups" : ""),
                "look at the log of that gateway, and at its network to the nodes",
                items.size() > 1 ? items : List.of());
    }

    private static String describe(Stalls.Stuck stuck, List<PgView> groups) {
        return stuck.waitedMs() / 1000
                + " s for "
                + stuck.group()
                + ", led by "
                + groups.stream()
                        .filter(pg -> pg.id() == stuck.group().value())
                        .findFirst()
                        .flatMap(PgView::leader)
                        .orElse("nobody");
    }

    private void judgeCut(GatewayView gateway, String node) {
        reasons.add(
                Health.WARN,
                "NODE_UNREACHABLE",
                "node " + node + " is up, and gateway " + gateway.name() + " gets no data to it",
                seen.ranks().isCutFromMost(gateway.name())
                        ? "look at the gateway's own network: it misses most nodes"
                        : "see that the gateway reaches its native-address, also with large packets (MTU)");
    }
}
