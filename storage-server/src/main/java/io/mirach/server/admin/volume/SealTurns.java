package io.mirach.server.admin.volume;

import io.mirach.model.ClusterImage;
import io.mirach.model.Sealing;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.admin.leader.MetaLeader;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/** A volume seals one head at a time. Orders that seal wait here for their turn. Blocks. */
public final class SealTurns {
    // A seal that takes longer lacks a placement group, and the caller should hear of that.
    private static final long SEAL_TIMEOUT_MS = 5_000;
    private static final int MAX_TURNS = 64;

    /** Logs the order, and returns the id that it drew. */
    public interface Order {
        /**
         * @param afterRefusal the map right after the first refusal, if another order was quicker
         */
        long log(Optional<ClusterImage> afterRefusal);
    }

    private SealTurns() {}

    public static long take(MetaLeader leader, List<VolumeId> volumes, Order order) {
        Optional<ClusterImage> afterRefusal = Optional.empty();
        for (int turn = 1; ; turn++) {
            List<Sealing> ahead = seals(leader.wholeImage(), volumes);
            Predicate<ClusterImage> over =
                    image -> Collections.disjoint(ahead, seals(image, volumes));
            boolean stuck = !ahead.isEmpty() && !over.test(leader.settled(over, SEAL_TIMEOUT_MS));
            try {
                return order.log(afterRefusal);
            } catch (MirachException e) {
                if (e.code() != ErrorCode.SNAPSHOT_NOT_READY || stuck || turn == MAX_TURNS) {
                    throw e;
                }
                afterRefusal = afterRefusal.or(() -> Optional.of(leader.wholeImage()));
            }
        }
    }

    private static List<Sealing> seals(ClusterImage image, List<VolumeId> volumes) {
        return volumes.stream()
                .flatMap(id -> image.volumes().find(id).flatMap(Volume::sealing).stream())
                .toList();
    }
}
