package io.mirach.cli.cluster;

import io.mirach.admin.ClusterView;
import io.mirach.admin.NodeSummary;
import io.mirach.admin.OutageView;
import io.mirach.admin.StatusView;
import io.mirach.cli.Wording;
import java.io.PrintWriter;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** The fields of a {@link StatusView} that are known without a meta leader. */
record OutageStatus(
        Optional<UUID> clusterId,
        StatusView.Health health,
        List<StatusView.Reason> reasons,
        long mapVersion,
        List<NodeSummary> nodes,
        OutageView outage) {
    static OutageStatus of(ClusterView cluster, OutageView outage) {
        var reason =
                new StatusView.Reason(
                        StatusView.Health.ERROR,
                        "META_NO_LEADER",
                        outage.detail(),
                        outage.remedy(),
                        List.of());
        return new OutageStatus(
                cluster.clusterId(),
                reason.severity(),
                List.of(reason),
                cluster.mapVersion(),
                cluster.nodes(),
                outage);
    }

    /** The reason and the remedy follow as the command's error. */
    void print(PrintWriter out) {
        out.println("cluster " + clusterId.map(UUID::toString).orElse("-"));
        out.println("  health       " + health);
        out.println("  metadata     no leader, map version " + mapVersion);
        out.println("  storage      unknown without a metadata leader");
        out.println();
        NodeCommands.printNodes(nodes, out);
        printAge(outage, out);
    }

    /** Goes below a table of nodes. */
    static void printAge(OutageView outage, PrintWriter out) {
        out.println(
                "STATE and SEEN are current; the rest is "
                        + (outage.ageMs() < 0
                                ? "from before the last start of the node that was asked"
                                : Wording.age(outage.ageMs()) + " old"));
        out.println();
    }
}
