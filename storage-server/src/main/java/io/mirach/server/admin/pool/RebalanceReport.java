package io.mirach.server.admin.pool;

import io.mirach.admin.pool.LevellingView;
import io.mirach.model.Block;
import io.mirach.model.ClusterImage;
import io.mirach.model.Layout;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Replica;
import io.mirach.server.cluster.observation.NodeHeartbeat;
import io.mirach.server.cluster.observation.NodeObservations;
import io.mirach.server.maintenance.Backfills;
import io.mirach.server.placement.ClusterSight;
import io.mirach.server.placement.Prospect;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/** What levelling moves, and how long that will take. Any thread. */
public record RebalanceReport(ClusterImage image, ClusterSight sight, NodeObservations seen) {

    // For the changes of a group's members.
    private static final int SECONDS_PER_MOVE = 5;

    public LevellingView of(Prospect prospect) {
        List<Prospect.Move> moves = prospect.levelling();
        double rate =
                moves.stream()
                        .filter(Prospect.Move::begun)
                        .flatMap(move -> copy(move).stream())
                        .mapToLong(NodeHeartbeat.Backfill::bytesPerSecond)
                        .filter(measured -> measured > 0)
                        .average()
                        .orElse(Backfills.DEFAULT_BYTES_PER_SECOND);
        List<LevellingView.Moving> moving = new ArrayList<>();
        // A disk is in one move at a time, and so is a group.
        Map<UUID, Double> busySeconds = new HashMap<>();
        long leftBytes = 0;
        for (Prospect.Move each : moves) {
            Replica from = each.move().from();
            Replica to = each.move().to();
            long left = each.begun() ? left(each) : each.bytes();
            leftBytes += left;
            // After the copy, all of it is compared.
            double seconds = (left + each.bytes()) / rate + SECONDS_PER_MOVE;
            for (UUID busy : List.of(from.dataDir(), to.dataDir(), each.group().raftGroupId())) {
                busySeconds.merge(busy, seconds, Double::sum);
            }
            if (each.begun()) {
                moving.add(
                        new LevellingView.Moving(
                                each.group()
                                        .placementGroup()
                                        .map(PlacementGroupId::value)
                                        .orElse(0),
                                from.node(),
                                path(from),
                                to.node(),
                                path(to),
                                each.bytes(),
                                left));
            }
        }
        Layout.Levelling state = Layout.of(image).levelling();
        return new LevellingView(
                state,
                moving,
                moves.size() - moving.size(),
                leftBytes,
                busySeconds.values().stream()
                        .max(Comparator.naturalOrder())
                        .filter(any -> state == Layout.Levelling.ON)
                        .map(Math::round));
    }

    private Optional<NodeHeartbeat.Backfill> copy(Prospect.Move move) {
        return seen.backfill(move.move().to(), move.group().raftGroupId())
                .filter(copy -> copy.round() > 0);
    }

    private long left(Prospect.Move move) {
        boolean copied =
                move.group()
                        .placementGroup()
                        .map(sight.leaders()::get)
                        .filter(leader -> leader.caughtUp().contains(move.move().to().dataDir()))
                        .isPresent();
        return copy(move)
                .map(copy -> Math.max(0, copy.totalBlocks() - copy.doneBlocks()) * Block.BYTES)
                .map(bytes -> Math.min(bytes, move.bytes()))
                .orElse(copied ? 0 : move.bytes());
    }

    private String path(Replica place) {
        return seen.of(place.node()).stream()
                .flatMap(heartbeat -> heartbeat.dirs().stream())
                .filter(dir -> dir.dataDir().equals(place.dataDir()))
                .map(NodeHeartbeat.DirUsage::path)
                .findFirst()
                .orElse("");
    }
}
