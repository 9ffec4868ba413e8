package io.mirach.admin.watch;

import io.mirach.admin.DfView;
import io.mirach.admin.DiskView;
import io.mirach.admin.NodeSummary;
import java.util.List;
import java.util.Optional;

/** The nodes by name, with their disks. */
public record TopologyView(List<Node> nodes) {
    /**
     * @param mayFail whether all groups would be served without it
     * @param leaders how many groups it leads
     * @param load of the last 10 s; empty if it was not measured
     * @param remedy how to start it, if it is down
     */
    public record Node(
            NodeSummary node,
            boolean metaLeader,
            boolean mayFail,
            int leaders,
            Optional<LoadView> load,
            String remedy,
            List<Disk> disks) {}

    /**
     * @param slow whether its syncs take much longer than those of others
     */
    public record Disk(DiskView disk, int leaders, DfView.Fill fill, boolean slow) {}
}
