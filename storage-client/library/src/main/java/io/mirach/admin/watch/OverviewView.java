package io.mirach.admin.watch;

import io.mirach.admin.AdviceView;
import io.mirach.admin.StatusView;
import io.mirach.admin.UsableSpace;
import io.mirach.admin.pool.LevellingView;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Whether all is well. For a tenant, everything is about the volumes of its project.
 *
 * @param problems the worst first
 * @param load of the last 10 s; empty if it was not measured
 * @param cluster empty for a tenant
 * @param levelling empty for a tenant
 */
public record OverviewView(
        StatusView.Health health,
        List<Problem> problems,
        Optional<LoadView> load,
        Volumes volumes,
        Optional<Cluster> cluster,
        Optional<LevellingView> levelling) {
    /**
     * @param degraded those whose health is WARN
     * @param unserved those whose health is ERROR
     * @param provisionedBytes the sum of all sizes
     */
    public record Volumes(
            int total, int attached, int degraded, int unserved, long provisionedBytes) {}

    /**
     * @param advice what could be better, and is no problem
     * @param work what runs comes first
     * @param moreWork how much is left out of {@code work}
     */
    public record Cluster(
            Optional<String> metaLeader,
            int nodes,
            int nodesUp,
            int gateways,
            int gatewaysUp,
            StatusView.PgCounts pgs,
            List<AdviceView.Item> advice,
            MayFail mayFail,
            Space space,
            List<Work> work,
            int moreWork) {}

    /**
     * Of the nodes that are up and their zones: any one that is not needed may fail without harm.
     */
    public record MayFail(
            List<String> nodes,
            List<String> neededNodes,
            List<String> zones,
            List<String> neededZones) {}

    /**
     * Raw bytes over all data dirs, and their trend.
     *
     * @param growthBytesPerDay of live data; empty with less than two minutes of figures
     * @param fullInMs until the first disk reaches its usable capacity; empty if that is not within
     *     ten years
     * @param observedMs over what time the growth was measured
     */
    public record Space(
            long totalBytes,
            long usedBytes,
            long availableBytes,
            OptionalLong growthBytesPerDay,
            OptionalLong fullInMs,
            long observedMs,
            Optional<UsableSpace> usable) {}

    /**
     * Work on a group's replicas.
     *
     * @param pg 0 is the meta group
     * @param node that has the replica, or gets it
     * @param from the node that a moved replica leaves
     * @param percent empty while it waits
     * @param secondsLeft of the round of copying that is under way
     * @param problem why the last attempt failed
     */
    public record Work(
            Kind kind,
            int pg,
            Optional<String> node,
            Optional<String> from,
            Optional<Integer> percent,
            Optional<Long> leftBytes,
            Optional<Long> secondsLeft,
            Optional<String> problem) {
        /** A PROOF compares a new replica with an old one. */
        public enum Kind {
            REPAIR,
            MOVE,
            PROOF,
            SCRUB
        }
    }
}
