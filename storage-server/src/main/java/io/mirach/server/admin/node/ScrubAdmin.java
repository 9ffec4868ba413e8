package io.mirach.server.admin.node;

import io.mirach.admin.ScrubRequest;
import io.mirach.admin.VerificationOrder;
import io.mirach.admin.VerificationView;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.server.admin.leader.MetaLeader;
import io.mirach.server.maintenance.Comparisons;
import io.mirach.server.metadata.GroupCommand;
import java.time.Clock;
import java.util.List;

/** The admin API's part about scrubs and verifications, on the meta leader. Blocks. Thread-safe. */
public final class ScrubAdmin {
    private final MetaLeader leader;
    private final Comparisons comparisons;
    private final Clock clock;

    public ScrubAdmin(MetaLeader leader, Comparisons comparisons, Clock clock) {
        this.leader = leader;
        this.comparisons = comparisons;
        this.clock = clock;
    }

    /** Has a placement group's replicas hash what they hold. */
    public VerificationOrder verify(int pg) {
        leader.awaitReady();
        PlacementGroup group = leader.requireGroup(pg);
        leader.stopIfDryRun();
        return new VerificationOrder(
                pg, MetaLeader.join(comparisons.verify(group), MetaLeader.CHANGE_TIMEOUT_MS));
    }

    public VerificationView verification(int pg, long digest) throws InterruptedException {
        leader.awaitObserved();
        leader.awaitReady();
        return MetaLeader.join(
                comparisons.look(leader.requireGroup(pg), digest), MetaLeader.SURVEY_TIMEOUT_MS);
    }

    public void scrub(ScrubRequest request) {
        leader.awaitReady();
        List<PlacementGroupId> groups =
                request.pgs().isEmpty()
                        ? List.copyOf(leader.image().placementGroups().keySet())
                        : request.pgs().stream()
                                .map(leader::requireGroup)
                                .map(g -> g.id())
                                .toList();
        leader.change(new GroupCommand.OrderScrub(groups, clock.millis()));
    }
}
