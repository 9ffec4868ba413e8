package io.mirach.server.admin.health;

import io.mirach.admin.AdviceView;
import io.mirach.admin.NodeSummary;
import io.mirach.admin.StatusView;
import io.mirach.admin.StatusView.Health;
import io.mirach.admin.UpgradeView;
import io.mirach.admin.access.SecurityView;
import io.mirach.admin.watch.Problem;
import io.mirach.model.ClusterImage;
import io.mirach.model.Layout;
import io.mirach.model.NodeDuty;
import io.mirach.model.Pool;
import io.mirach.model.StorageNode;
import io.mirach.server.admin.leader.Outlook;
import io.mirach.server.placement.ClusterSight;
import io.mirach.server.placement.Survival;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Says what an administrator should do next, and what happens by itself. */
public final class Advice {
    private final StatusView status;
    private final ClusterImage image;
    private final ClusterSight sight;
    private final long replaceAfterMs;

    Advice(StatusView status, ClusterImage image, Outlook outlook) {
        this.status = status;
        this.image = image;
        this.sight = outlook.sight(image);
        this.replaceAfterMs = outlook.replaceAfterMs();
    }

    public static AdviceView of(StatusView status, ClusterImage image, Outlook outlook) {
        return new Advice(status, image, outlook).view();
    }

    /** The reasons of the status, each with what happens by itself. */
    List<Problem> problems() {
        List<Problem> problems = new ArrayList<>();
        for (NodeSummary node : status.nodes()) {
            absence(node)
                    .ifPresent(
                            item ->
                                    problems.add(
                                            new Problem(
                                                    item.severity(),
                                                    "NODE_DOWN",
                                                    item.finding(),
                                                    item.command(),
                                                    item.effect(),
                                                    List.of())));
        }
        for (StatusView.Reason reason : status.reasons()) {
            if (!reason.code().equals("NODE_DOWN")) {
                problems.add(
                        new Problem(
                                reason.severity(),
                                reason.code(),
                                reason.detail(),
                                remedy(reason),
                                effect(reason),
                                reason.items()));
            }
        }
        problems.sort(Comparator.comparing(Problem::severity).reversed());
        return problems;
    }

    /** What could be better, and does not count for the health. */
    List<AdviceView.Item> suggestions() {
        List<AdviceView.Item> items = new ArrayList<>();
        status.upgrade().filter(view -> !view.upToDate()).ifPresent(view -> judge(view, items));
        judgeSpareNodes(items);
        items.addAll(new GrowthAdvice(image, sight).items(status.levelling()));
        return items;
    }

    AdviceView view() {
        List<AdviceView.Item> items = new ArrayList<>();
        for (StatusView.Reason reason : status.reasons()) {
            if (reason.code().equals("NODE_DOWN")) {
                continue; // Below, with what happens by itself.
            }
            items.add(
                    new AdviceView.Item(
                            reason.severity(), reason.detail(), remedy(reason), effect(reason)));
        }
        Set<String> needed = Survival.needed(image, sight, StorageNode::name);
        List<String> survivable =
                image.nodes().keySet().stream()
                        .sorted()
                        .filter(node -> !needed.contains(node))
                        .toList();
        status.nodes().forEach(node -> absence(node).ifPresent(items::add));
        items.addAll(suggestions());
        items.sort(Comparator.comparing(AdviceView.Item::severity).reversed());
        return new AdviceView(items, survivable);
    }

    private static String remedy(StatusView.Reason reason) {
        return reason.code().equals("REPLICA_MISSING") ? "" : reason.remedy();
    }

    private static String effect(StatusView.Reason reason) {
        return switch (reason.code()) {
            case "REPLICA_LOST" -> "it is rebuilt automatically, from the group's other replicas";
            case "REPLICA_NEEDS_BACKFILL", "REPLICA_LAGS" -> "it catches up by itself";
            case "NEAR_FULL" ->
                    "writes get slower as live data grows: discard, delete volumes or snapshots, or add disks";
            case "WRITES_THROTTLED" -> "writes speed up by themselves as space is freed";
            case "MOVE_DIFFERS" ->
                    "until then the old copy takes space, and the volume does not move";
            case "JOB_FAILING" -> "the job is retried by itself";
            case "FULL" ->
                    "writes resume once there is free space: discard, delete volumes, or add"
                            + " a node";
            default -> "";
        };
    }

    private Optional<AdviceView.Item> absence(NodeSummary node) {
        boolean down = node.state() == NodeSummary.State.DOWN;
        boolean expected = node.maintenanceLeftMs() > 0 || node.duty() == NodeDuty.State.JOINING;
        if (down && !expected) {
            return Optional.of(
                    new AdviceView.Item(
                            Health.WARN,
                            "node "
                                    + node.name()
                                    + " "
                                    + HealthReport.since(node)
                                    + ", and holds "
                                    + node.replicas()
                                    + " replicas",
                            HealthReport.startCommand(node),
                            node.replicas() == 0 ? "" : replacement(node)));
        }
        return Optional.empty();
    }

    private static void judge(UpgradeView upgrade, List<AdviceView.Item> items) {
        boolean ready = !upgrade.raising() && upgrade.obstacles().isEmpty();
        items.add(
                new AdviceView.Item(
                        Health.OK,
                        "the cluster is at level " + upgrade.summary(),
                        ready ? "mirach cluster upgrade" : "",
                        upgrade.raising()
                                ? "the raise ends by itself once all nodes are up"
                                : "until the level is raised you can go back to the older release"));
    }

    private String replacement(NodeSummary node) {
        boolean haveSpare =
                image.nodes().values().stream()
                                .filter(n -> n.duty().takesReplicas(sight.nowMs()))
                                .filter(n -> sight.up().contains(n.name()))
                                .count()
                        >= mostReplicas();
        if (!haveSpare
                || status.reasons().stream()
                        .anyMatch(reason -> reason.code().equals("REPAIR_STUCK"))) {
            return "if it is permanently lost: "
                    + addNodeCommand()
                    + ", because no other node can hold its replicas";
        }
        if (replaceAfterMs == 0) {
            return "if it is permanently lost: mirach node drain "
                    + node.name()
                    + ", because replace-after is 0";
        }
        return "otherwise its replicas are rebuilt on other nodes once it is down for "
                + replaceAfterMs / 1000
                + " s; 'mirach node maintenance "
                + node.name()
                + " --for TIME' postpones that";
    }

    private String addNodeCommand() {
        return PlacementHealth.addNodeCommand(
                status.security().map(SecurityView::state).orElse(SecurityView.State.OPEN));
    }

    private int mostReplicas() {
        return Layout.of(image).pools().values().stream()
                .mapToInt(Pool::replicas)
                .max()
                .orElseThrow();
    }

    /** With as many nodes as replicas nobody can take over from one that is lost. */
    private void judgeSpareNodes(List<AdviceView.Item> items) {
        long inService =
                image.nodes().values().stream()
                        .map(StorageNode::duty)
                        .filter(duty -> duty.state() == NodeDuty.State.IN_SERVICE)
                        .count();
        if (inService <= mostReplicas() && status.health() == Health.OK) {
            items.add(
                    new AdviceView.Item(
                            Health.OK,
                            "there are as many nodes as replicas: one that is lost cannot be"
                                    + " replaced by another",
                            addNodeCommand(),
                            "replicas of a lost node are rebuilt automatically"));
        }
    }
}
