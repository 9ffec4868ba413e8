package io.mirach.ops.chaos.cluster;

import io.mirach.admin.VerificationOrder;
import io.mirach.admin.VerificationView;
import io.mirach.admin.VerificationView.Verdict;
import io.mirach.admin.access.AccessClient;
import io.mirach.model.trust.AuditHead;
import io.mirach.ops.chaos.history.Violation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Of one group's replicas; ordered anew until it ends with every replica compared. */
public final class Comparison {
    // Afterwards it is ordered anew: a replica that was restarted knows nothing of it.
    private static final Duration COMPARISON_LIMIT = Duration.ofSeconds(20);
    private static final Duration LARGE_LIMIT = Duration.ofMinutes(15);

    private final Cluster cluster;
    private final int group;
    private Optional<VerificationOrder> order = Optional.empty();
    private Optional<VerificationView> view = Optional.empty();
    private long orderedNanos;

    Comparison(Cluster cluster, int group) {
        this.cluster = cluster;
        this.group = group;
    }

    /**
     * Waits until the members of the meta group have one and the same audit log; returns its end.
     */
    public static AuditHead awaitOneAuditLog(Cluster cluster) throws InterruptedException {
        // An administrator is no auditor.
        AccessClient root = new AccessClient(cluster.nodes().get(0).adminSocket());
        Set<Optional<AuditHead>> heads = new HashSet<>();
        cluster.await(
                "the audit logs to agree",
                () -> {
                    heads.clear();
                    heads.addAll(root.auditHeads().heads().values());
                    return heads.size() == 1 && !heads.contains(Optional.<AuditHead>empty());
                },
                heads::toString);
        return heads.iterator().next().orElseThrow();
    }

    /** One for each group whose replicas are not equal. */
    static List<Violation> ofAll(Cluster cluster) throws InterruptedException {
        // All are ordered first: most of a small one's time is waiting.
        List<Comparison> all = new ArrayList<>();
        for (int group = 1; group <= cluster.placementGroupCount(); group++) {
            Comparison next = new Comparison(cluster, group);
            cluster.await("the comparison of placement group " + group + " to begin", next::begin);
            all.add(next);
        }
        List<Violation> found = new ArrayList<>();
        for (Comparison each : all) {
            VerificationView view = each.await();
            if (view.verdict() != Verdict.EQUAL) {
                String what =
                        "the replicas of placement group %d are %s: %s"
                                .formatted(each.group, view.verdict(), view.replicas());
                found.add(new Violation(what, List.of()));
            }
        }
        return found;
    }

    VerificationView await() throws InterruptedException {
        orderedNanos = cluster.clock().nanoTime();
        cluster.await(
                "the replicas of placement group " + group + " to be compared",
                isLarge() ? LARGE_LIMIT : Cluster.LIMIT,
                this::isDone,
                () -> view.map(VerificationView::toString).orElse("nothing is known"));
        return view.orElseThrow();
    }

    private boolean isLarge() {
        return cluster.nodes().get(0).hasLargeDisk();
    }

    private boolean begin() {
        view = Optional.empty();
        order = Optional.of(cluster.admin().verify(group));
        orderedNanos = cluster.clock().nanoTime();
        return true;
    }

    private boolean isDone() {
        if (order.isEmpty()) {
            begin();
        }
        VerificationView now = cluster.admin().verification(order.orElseThrow());
        view = Optional.of(now);
        boolean whole = now.settled() && now.verdict() != Verdict.INCOMPLETE;
        Duration limit = isLarge() ? LARGE_LIMIT : COMPARISON_LIMIT;
        boolean late = cluster.clock().nanoTime() - orderedNanos > limit.toNanos();
        if (!whole && (now.settled() || late)) {
            order = Optional.empty();
        }
        return whole;
    }
}
