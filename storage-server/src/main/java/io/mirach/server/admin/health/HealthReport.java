package io.mirach.server.admin.health;

import io.mirach.admin.DfView;
import io.mirach.admin.GatewayView;
import io.mirach.admin.HostOrderView;
import io.mirach.admin.NodeSummary;
import io.mirach.admin.PgView;
import io.mirach.admin.StatusView;
import io.mirach.admin.StatusView.Health;
import io.mirach.admin.StatusView.Reason;
import io.mirach.model.ClusterImage;
import io.mirach.model.DataDir;
import io.mirach.model.NodeDuty;
import io.mirach.model.ShellWord;
import io.mirach.model.StorageNode;
import io.mirach.model.Volume;
import io.mirach.protocol.cluster.EndedExport;
import io.mirach.server.admin.leader.ClusterReports;
import io.mirach.server.cluster.observation.NodeObservations;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** Judges the cluster's health: what is wrong, how bad it is, and the next command to run. */
final class HealthReport {
    private static final int SNAPSHOT_WARNING_PERCENT = 80;

    private final ClusterImage image;
    private final ClusterReports reports;
    private final HealthReasons reasons = new HealthReasons();

    private HealthReport(ClusterImage image, ClusterReports reports) {
        this.image = image;
        this.reports = reports;
    }

    static StatusView of(ClusterImage image, ClusterReports reports, Optional<String> metaLeader) {
        return new HealthReport(image, reports).status(metaLeader, true);
    }

    /** Without the attachments and hosts, which are most of a large cluster's status. */
    static StatusView brief(
            ClusterImage image, ClusterReports reports, Optional<String> metaLeader) {
        return new HealthReport(image, reports).status(metaLeader, false);
    }

    private static Optional<StatusView.Copying> copying(List<PgView> groups) {
        List<PgView.Backfill> all =
                groups.stream()
                        .flatMap(pg -> pg.members().stream())
                        .flatMap(member -> member.backfill().stream())
                        .toList();
        if (all.isEmpty()) {
            return Optional.empty();
        }
        List<PgView.Backfill> running = all.stream().filter(copy -> copy.round() > 0).toList();
        long done = running.stream().mapToLong(PgView.Backfill::doneBytes).sum();
        return Optional.of(
                new StatusView.Copying(
                        running.size(),
                        all.size() - running.size(),
                        done,
                        running.stream().mapToLong(PgView.Backfill::totalBytes).sum() - done,
                        running.stream().mapToLong(PgView.Backfill::secondsLeft).max().orElse(-1)));
    }

    private StatusView status(Optional<String> metaLeader, boolean whole) {
        List<NodeSummary> nodes = reports.nodes();
        List<PgView> all = reports.placementGroups();
        List<GatewayView> gateways = reports.gateways();
        List<PgView> groups = all.stream().filter(pg -> pg.id() != 0).toList();
        judgeNodes(nodes);
        NodeObservations seen = reports.observations();
        new LostWrites(image, seen).judge(reasons, reports.moves());
        new LostBlocks(image, seen).judge(reasons);
        DoubtHealth.judge(image, reasons);
        new GroupHealth(reasons, seen).judge(all, nodes);
        new ReachHealth(seen, reasons).judge(nodes, gateways, groups);
        DfView df = reports.space().df();
        df.rows().forEach(this::judgeRoom);
        new TroubleHealth(image, seen, reasons).judge();
        new ProbationHealth(image, seen, reasons).judge();
        reports.movedNodes().forEach(this::judgeMove);
        seen.disks()
                .snapshotBudget(image)
                .nodesFrom(SNAPSHOT_WARNING_PERCENT)
                .forEach(this::judgeSnapshots);
        gateways.forEach(this::judgeGateway);
        gateways.forEach(this::judgeEnded);
        List<HostOrderView> hosts = reports.hosts();
        PathFault.report(PathFault.of(hosts, seen::isGatewayUp), reasons);
        image.volumes()
                .scheduled()
                .filter(volume -> reports.scheduleLateMs(volume).isPresent())
                .sorted(Comparator.comparing(Volume::name))
                .forEach(this::judgeSchedule);
        List<Reason> found = reasons.sorted();
        return new StatusView(
                found.isEmpty() ? Health.OK : found.get(0).severity(),
                found,
                Optional.of(image.clusterId()),
                metaLeader,
                image.version(),
                df.totals(),
                nodes,
                new StatusView.PgCounts(
                        groups.size(),
                        count(groups, PgView.Condition.HEALTHY),
                        count(groups, PgView.Condition.DEGRADED),
                        count(groups, PgView.Condition.UNSERVED)
                                + count(groups, PgView.Condition.CREATING)
                                + count(groups, PgView.Condition.RECOVERING),
                        copying(groups)),
                new StatusView.VolumeCounts(
                        image.volumes().existing(),
                        (int)
                                image.access().values().stream()
                                        .filter(access -> access.held().findAny().isPresent())
                                        .count(),
                        image.volumes().existingBytes()),
                gateways,
                whole ? reports.attachments() : List.of(),
                Optional.empty(),
                Optional.empty(),
                whole ? hosts : List.of(),
                Optional.empty(),
                Optional.empty());
    }

    private static int count(List<PgView> groups, PgView.Condition condition) {
        return (int) groups.stream().filter(pg -> pg.state() == condition).count();
    }

    private void judgeNodes(List<NodeSummary> nodes) {
        for (NodeSummary node : nodes) {
            boolean down = node.state() == NodeSummary.State.DOWN;
            if (node.duty() == NodeDuty.State.JOINING) {
                reasons.add(
                        Health.WARN,
                        "NODE_JOINING",
                        "node " + node.name() + " is to join, and has not been heard yet",
                        "mirach node add " + node.httpAddress());
            } else if (node.maintenanceLeftMs() > 0) {
                reasons.add(
                        Health.WARN,
                        "NODE_IN_MAINTENANCE",
                        "node "
                                + node.name()
                                + (down
                                        ? " is down, in a maintenance of "
                                        : " is in maintenance for ")
                                + (node.maintenanceLeftMs() / 60_000 + 1)
                                + " min more",
                        down ? "" : "mirach node maintenance " + node.name() + " --end");
            } else if (down) {
                reasons.add(
                        Health.WARN,
                        "NODE_DOWN",
                        "node " + node.name() + " " + since(node),
                        startCommand(node));
            }
        }
    }

    private void judgeSnapshots(String node, long percent) {
        reasons.add(
                Health.WARN,
                "SNAPSHOT_MEMORY",
                "node %s uses %d %% of its memory for snapshots; from 100 %% on, new ones are refused"
                        .formatted(node, percent),
                "delete snapshots, or give the node more memory: see docs/requirements.md");
    }

    private void judgeSchedule(Volume volume) {
        reports.scheduleLateMs(volume)
                .ifPresent(
                        lateMs ->
                                reasons.add(
                                        Health.WARN,
                                        "SCHEDULE_LATE",
                                        "the next scheduled snapshot of volume "
                                                + volume.name()
                                                + " is due for "
                                                + lateMs / 1000
                                                + " s: its project, or the volume, may have no"
                                                + " more",
                                        "mirach project ls; mirach snapshot ls " + volume.name()));
    }

    static String since(NodeSummary node) {
        return node.lastSeenMs() < 0
                ? "has not been heard since the metadata leader changed"
                : "was last heard " + node.lastSeenMs() / 1000 + " s ago";
    }

    static String startCommand(NodeSummary node) {
        String command =
                node.labels()
                        .getOrDefault(
                                NodeSummary.START_COMMAND_LABEL,
                                "on that machine: mirach node start --config FILE");
        // Other commands, such as that of 'mirach dev', name the node themselves.
        return command.startsWith("systemctl start ")
                ? "on " + node.name() + ": " + command
                : command;
    }

    private void judgeRoom(DfView.Row row) {
        String where = row.path() + " on node " + row.node();
        switch (row.fill()) {
            case FULL -> reasons.add(Health.ERROR, "FULL", where + " is full", "mirach df");
            case NEAR_FULL ->
                    reasons.add(Health.WARN, "NEAR_FULL", where + " is nearly full", "mirach df");
            case OK -> {}
        }
    }

    /** Told for a while: firewalls, gateways and scripts may know the old address. */
    private void judgeMove(StorageNode before) {
        StorageNode now = image.nodes().get(before.name());
        if (now != null && !now.dataDirs().equals(before.dataDirs())) {
            reasons.add(
                    Health.WARN,
                    "NODE_MOVED",
                    "node "
                            + now.name()
                            + " came back with another Raft address: "
                            + raftAddresses(now)
                            + ", was "
                            + raftAddresses(before),
                    "if nobody moved it, look at that node; this note goes after 10 minutes");
        }
    }

    private static String raftAddresses(StorageNode node) {
        return node.dataDirs().stream()
                .map(DataDir::raftAddress)
                .distinct()
                .collect(Collectors.joining(", "));
    }

    private void judgeGateway(GatewayView gateway) {
        List<String> twins =
                reports.twinsOf(gateway.name()).stream()
                        .map(twin -> twin.host() + " (" + String.join(", ", twin.nbdUris()) + ")")
                        .toList();
        if (!twins.isEmpty()) {
            reasons.add(
                    Health.WARN,
                    "GATEWAY_TWICE",
                    "gateway "
                            + gateway.name()
                            + " runs more than once: on "
                            + String.join(" and on ", twins),
                    "stop the copy, and give it a name and an empty state-dir of its own");
        }
        if (gateway.state() == GatewayView.State.UP) {
            return;
        }
        List<String> held =
                gateway.volumes().stream().filter(volume -> holdsItself(gateway, volume)).toList();
        if (!held.isEmpty()) {
            reasons.add(
                    Health.WARN,
                    "GATEWAY_DOWN",
                    "gateway "
                            + gateway.name()
                            + " is not heard and holds "
                            + String.join(", ", held),
                    "start it again, or mirach detach "
                            + held.get(0)
                            + " --gateway "
                            + ShellWord.of(gateway.name())
                            + " --force");
        }
    }

    /** What it holds for hosts is judged by {@link PathFault}. */
    private boolean holdsItself(GatewayView gateway, String volume) {
        return image.volumeNamed(volume)
                .flatMap(v -> image.accessTo(v.id()).heldBy(gateway.name()))
                .isPresent();
    }

    /** What was taken from a gateway matters as long as it has the order to offer it. */
    private void judgeEnded(GatewayView gateway) {
        for (EndedExport ended : gateway.ended()) {
            boolean ordered =
                    image.volumeNamed(ended.volume())
                            .flatMap(v -> image.accessTo(v.id()).exportAt(gateway.name()))
                            .isPresent();
            if (ordered && !holdsItself(gateway, ended.volume())) {
                reasons.add(
                        Health.WARN,
                        "EXPORT_ENDED",
                        "gateway "
                                + gateway.name()
                                + " should export "
                                + ended.volume()
                                + " but no longer does: "
                                + ended.reason(),
                        "mirach attach "
                                + ended.volume()
                                + " --gateway "
                                + ShellWord.of(gateway.name()));
            }
        }
    }
}
