package io.mirach.server.admin.health;

import io.mirach.admin.DfView;
import io.mirach.admin.DiskView;
import io.mirach.admin.GatewayView;
import io.mirach.admin.NodeSummary;
import io.mirach.admin.PgView;
import io.mirach.admin.StatusView;
import io.mirach.admin.watch.OverviewView;
import io.mirach.admin.watch.Problem;
import io.mirach.admin.watch.TopologyView;
import io.mirach.model.ClusterImage;
import io.mirach.model.StorageNode;
import io.mirach.raft.ReplicaStatus;
import io.mirach.server.admin.leader.ClusterReports;
import io.mirach.server.admin.leader.DiskReports;
import io.mirach.server.admin.leader.Outlook;
import io.mirach.server.history.LoadHistory;
import io.mirach.server.history.Recorder;
import io.mirach.server.history.Sample;
import io.mirach.server.placement.ClusterSight;
import io.mirach.server.placement.Survival;
import io.mirach.server.probation.Ranks;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Status and advice of one moment, cut to a size that can be polled. Any thread. */
public record Overview(
        ClusterImage image, ClusterReports reports, Outlook outlook, StatusView status) {
    static final int MAX_ITEMS = 10;
    private static final int MAX_OF_A_KIND = 5;
    private static final int MAX_DETAIL_CHARS = 600;
    private static final int MAX_WORK = 20;

    public OverviewView view(LoadHistory history) {
        Advice advice = new Advice(status, image, outlook);
        List<OverviewView.Work> work = RunningWork.of(reports.placementGroups());
        var cluster =
                new OverviewView.Cluster(
                        status.metaLeader(),
                        status.nodes().size(),
                        (int) nodesUp().count(),
                        status.gateways().size(),
                        (int)
                                status.gateways().stream()
                                        .filter(each -> each.state() == GatewayView.State.UP)
                                        .count(),
                        status.pgs(),
                        advice.suggestions(),
                        mayFail(),
                        Forecast.of(reports.space().df(), history.growth()),
                        work.stream().limit(MAX_WORK).toList(),
                        Math.max(0, work.size() - MAX_WORK));
        return new OverviewView(
                status.health(),
                shortened(advice.problems()),
                history.current().map(Sample::total),
                new VolumeHealth(image, reports).counts(image.volumes()),
                Optional.of(cluster),
                status.levelling());
    }

    private Stream<NodeSummary> nodesUp() {
        return status.nodes().stream().filter(node -> node.state() == NodeSummary.State.UP);
    }

    private OverviewView.MayFail mayFail() {
        ClusterSight sight = outlook.sight(image);
        Predicate<String> node = Survival.needed(image, sight, StorageNode::name)::contains;
        Predicate<String> zone = Survival.needed(image, sight, StorageNode::zone)::contains;
        return new OverviewView.MayFail(
                names(NodeSummary::name, node.negate()),
                names(NodeSummary::name, node),
                names(NodeSummary::zone, zone.negate()),
                names(NodeSummary::zone, zone));
    }

    private List<String> names(Function<NodeSummary, String> domain, Predicate<String> which) {
        return nodesUp()
                .map(domain)
                .filter(name -> !name.isEmpty())
                .filter(which)
                .distinct()
                .sorted()
                .toList();
    }

    static List<Problem> shortened(List<Problem> all) {
        List<Problem> shown = new ArrayList<>();
        for (List<Problem> alike :
                all.stream()
                        .collect(
                                Collectors.groupingBy(
                                        Problem::code, LinkedHashMap::new, Collectors.toList()))
                        .values()) {
            alike.stream().limit(MAX_OF_A_KIND).map(Overview::shortened).forEach(shown::add);
            if (alike.size() > MAX_OF_A_KIND) {
                Problem next = alike.get(MAX_OF_A_KIND);
                shown.add(
                        new Problem(
                                next.severity(),
                                next.code(),
                                (alike.size() - MAX_OF_A_KIND) + " more of this kind",
                                "mirach status",
                                "",
                                List.of()));
            }
        }
        return shown;
    }

    private static Problem shortened(Problem whole) {
        String detail = whole.detail();
        return new Problem(
                whole.severity(),
                whole.code(),
                detail.length() > MAX_DETAIL_CHARS
                        ? detail.substring(0, MAX_DETAIL_CHARS) + "..."
                        : detail,
                whole.remedy(),
                whole.effect(),
                whole.items().stream().limit(MAX_ITEMS).toList());
    }

    public TopologyView topology(Map<String, Recorder.OfNode> loads) {
        Set<String> needed = Survival.needed(image, outlook.sight(image), StorageNode::name);
        Map<String, List<TopologyView.Disk>> disks = disks();
        List<TopologyView.Node> nodes = new ArrayList<>();
        for (NodeSummary node : status.nodes()) {
            List<TopologyView.Disk> its = disks.getOrDefault(node.name(), List.of());
            nodes.add(
                    new TopologyView.Node(
                            node,
                            status.metaLeader().equals(Optional.of(node.name())),
                            !needed.contains(node.name()),
                            its.stream().mapToInt(TopologyView.Disk::leaders).sum(),
                            Optional.ofNullable(loads.get(node.name())).map(Recorder.OfNode::total),
                            node.state() == NodeSummary.State.UP
                                    ? ""
                                    : HealthReport.startCommand(node),
                            its));
        }
        return new TopologyView(nodes);
    }

    /** By node. */
    private Map<String, List<TopologyView.Disk>> disks() {
        Map<UUID, Integer> leaders =
                reports.placementGroups().stream()
                        .flatMap(group -> group.members().stream())
                        .filter(member -> member.role().equals(ReplicaStatus.Role.LEADER.name()))
                        .collect(Collectors.toMap(PgView.Member::dataDir, one -> 1, Integer::sum));
        Map<UUID, DfView.Fill> fills = new HashMap<>();
        reports.space().df().rows().forEach(row -> fills.put(row.dataDir(), row.fill()));
        Ranks ranks = reports.observations().ranks().ranks();
        List<DiskView> all = new DiskReports(image, reports.observations(), outlook).all();
        return all.stream()
                .map(
                        disk ->
                                new TopologyView.Disk(
                                        disk,
                                        disk.id().map(leaders::get).orElse(0),
                                        disk.id().map(fills::get).orElse(DfView.Fill.OK),
                                        disk.id()
                                                .filter(id -> ProbationHealth.isSlow(ranks, id))
                                                .isPresent()))
                .collect(Collectors.groupingBy(each -> each.disk().node()));
    }
}
