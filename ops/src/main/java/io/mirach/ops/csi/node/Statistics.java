package io.mirach.ops.csi.node;

import io.mirach.host.NvmeHost;
import io.mirach.ops.csi.wire.NodeGetVolumeStatsResponse;
import io.mirach.ops.csi.wire.NodeGetVolumeStatsResponse.Unit;
import io.mirach.ops.csi.wire.NodeGetVolumeStatsResponse.Usage;
import java.io.IOException;
import java.util.Optional;
import java.util.stream.Stream;

/** How full a staged volume is, and whether it works. */
record Statistics(Staging staging) {
    NodeGetVolumeStatsResponse of(Staged staged) throws IOException, InterruptedException {
        NodeGetVolumeStatsResponse.Builder answer = NodeGetVolumeStatsResponse.newBuilder();
        Optional<Disk> disk = staging.disk(staged);
        Optional<Mount> mount = staged.mount();
        if (disk.isEmpty() || mount.isEmpty() || !disk.get().isSourceOf(mount.get())) {
            return condition(answer, true, "its disk is gone: the volume was taken from this node");
        }
        if (mount.get().isDevice()) {
            answer.addUsage(
                    Usage.newBuilder().setUnit(Unit.BYTES).setTotal(disk.get().sizeBytes()));
        } else {
            // Java does not count inodes.
            String counts =
                    Program.run("stat", "-f", "-c", "%S %b %f %a %c %d", staged.point().toString());
            long[] n = Stream.of(counts.split(" ", -1)).mapToLong(Long::parseLong).toArray();
            answer.addUsage(usage(Unit.BYTES, n[0] * n[1], n[0] * n[2], n[0] * n[3]));
            answer.addUsage(usage(Unit.INODES, n[4], n[5], n[5]));
        }
        return staging.nvme().controllers(staged.subsystem()).stream()
                        .anyMatch(NvmeHost.Controller::live)
                ? condition(answer, false, "connected")
                : condition(answer, true, "its requests wait for this node's gateway");
    }

    private static Usage usage(Unit unit, long total, long free, long available) {
        return Usage.newBuilder()
                .setUnit(unit)
                .setTotal(total)
                .setUsed(total - free)
                .setAvailable(available)
                .build();
    }

    private static NodeGetVolumeStatsResponse condition(
            NodeGetVolumeStatsResponse.Builder answer, boolean abnormal, String message) {
        return answer.setVolumeCondition(
                        NodeGetVolumeStatsResponse.Condition.newBuilder()
                                .setAbnormal(abnormal)
                                .setMessage(message))
                .build();
    }
}
