package io.mirach.ops.chaos.fault;

import io.mirach.ops.chaos.cluster.DiskErrors;
import io.mirach.ops.chaos.cluster.LogSegment;
import java.util.List;

/**
 * A sector of a leader's Raft log cannot be read, which a start finds out. The node must serve its
 * other groups, and have this replica again from the others.
 */
final class BadLogSector implements UnreadableSector {
    @Override
    public String name() {
        return "bad-log-sector";
    }

    @Override
    public String description() {
        return "a sector of a killed leader's Raft log cannot be read; it starts without that log";
    }

    @Override
    public String strike(Scene scene) throws InterruptedException {
        StoppedNode victim = StoppedNode.leader(scene);
        String what = victim + " had no entry in its log: killed only";
        try {
            try (victim) {
                List<LogSegment> segments =
                        LogSegment.list(victim.node(), victim.group()).stream()
                                .filter(segment -> segment.lastTerm() > 0)
                                .toList();
                if (!segments.isEmpty()) {
                    LogSegment segment = segments.get(scene.random().nextInt(segments.size()));
                    int sectors = segment.endBytes() / DiskErrors.SECTOR_BYTES + 1;
                    long offset = (long) scene.random().nextInt(sectors) * DiskErrors.SECTOR_BYTES;
                    victim.node().spoilSector(segment.path(), offset);
                    what =
                            "spoilt byte %d of %s of %s"
                                    .formatted(offset, segment.path().getFileName(), victim);
                }
            }
            // The sector stays bad until nobody needs it any more.
            scene.cluster().awaitServing();
            scene.cluster().awaitWhole();
            return what + (victim.node().hasMetBadSector() ? ", which was read" : "");
        } finally {
            victim.node().healDisk();
        }
    }
}
