package io.mirach.server.admin.health;

import io.mirach.admin.StatusView;
import io.mirach.model.ClusterImage;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.StorageNode;
import io.mirach.model.Volume;
import io.mirach.protocol.Opcode;
import io.mirach.server.admin.leader.MetaLeader;
import io.mirach.server.cluster.observation.NodeHeartbeat;
import io.mirach.server.cluster.observation.NodeObservations;
import io.mirach.server.metadata.move.SlotMoves;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Acknowledged entries that a group has gone on without, as their witnesses tell. */
public final class LostWrites {
    private static final Logger LOG = LoggerFactory.getLogger(LostWrites.class);
    private static final int VOLUMES_NAMED = 100;

    private record Witness(StorageNode node, NodeHeartbeat.Outvoted replica, int pg) {}

    private final ClusterImage image;
    private final List<Witness> witnesses = new ArrayList<>();

    public LostWrites(ClusterImage image, NodeObservations seen) {
        this.image = image;
        for (StorageNode node : image.nodes().values()) {
            for (NodeHeartbeat.Outvoted replica :
                    seen.of(node.name()).map(NodeHeartbeat::outvoted).orElse(List.of())) {
                number(replica.raftGroupId())
                        .ifPresent(pg -> witnesses.add(new Witness(node, replica, pg)));
            }
        }
        witnesses.sort(Comparator.comparingInt(Witness::pg));
    }

    private Optional<Integer> number(UUID raftGroupId) {
        if (raftGroupId.equals(image.metaGroupId())) {
            return Optional.of(0);
        }
        return image.placementGroups().values().stream()
                .filter(
                        group ->
                                group.raftGroupId().equals(raftGroupId)
                                        || group.recovery().stream()
                                                .anyMatch(r -> r.replaced().contains(raftGroupId)))
                .map(group -> group.id().value())
                .findFirst();
    }

    /** The numbers of the groups. */
    Set<Integer> groups() {
        return witnesses.stream().map(Witness::pg).collect(Collectors.toSet());
    }

    /** Those without the meta group. */
    public List<PlacementGroupId> placementGroups() {
        return groups().stream().filter(pg -> pg != 0).map(PlacementGroupId::new).toList();
    }

    /**
     * Whether a volume may lack what a group has lost: also through a move, be it interrupted by
     * now.
     */
    public static Predicate<Volume> affectedBy(
            PlacementGroupId group, ClusterImage image, SlotMoves moves) {
        return volume ->
                volume.slots().contains(group)
                        || moves.moveOf(image, volume)
                                .filter(move -> move.groups().contains(group))
                                .isPresent()
                        || Stream.ofNullable(moves.interrupted().get(volume.id()))
                                .anyMatch(move -> move.groups().contains(group));
    }

    void judge(HealthReasons reasons, SlotMoves moves) {
        for (Witness witness : witnesses) {
            boolean meta = witness.pg == 0;
            reasons.add(
                    StatusView.Health.ERROR,
                    "WRITES_LOST",
                    (meta ? "the metadata group" : "pg" + witness.pg)
                            + " has lost acknowledged "
                            + (meta ? "changes" : "writes")
                            + ", since a data dir went back in time. The replica on "
                            + witness.node.name()
                            + " was "
                            + witness.replica.reason(),
                    (meta
                                    ? "restart the gateways, and check the latest configuration changes"
                                    : "check the volumes that use it")
                            + "; then: mirach pg recover pg"
                            + witness.pg
                            + " --discard-old",
                    meta
                            ? List.of()
                            : volumes(affectedBy(new PlacementGroupId(witness.pg), image, moves)));
        }
    }

    private List<String> volumes(Predicate<Volume> affected) {
        List<String> all =
                image.volumes().values().stream()
                        .filter(affected.and(Volume::exists))
                        .map(volume -> "volume " + volume.name())
                        .sorted()
                        .toList();
        return all.size() <= VOLUMES_NAMED
                ? all
                : Stream.concat(
                                all.stream().limit(VOLUMES_NAMED),
                                Stream.of("and " + (all.size() - VOLUMES_NAMED) + " more"))
                        .toList();
    }

    /** Has the witnesses of a group delete their logs; returns whether there were any. Blocks. */
    public boolean discard(int pg, MetaLeader leader) {
        List<Witness> ofGroup = witnesses.stream().filter(witness -> witness.pg == pg).toList();
        for (Witness witness : ofGroup) {
            leader.orderNode(witness.node, Opcode.DISCARD_OUTVOTED, witness.replica);
            LOG.warn(
                    "The outvoted log of pg{} on {} is deleted at an administrator's request",
                    pg,
                    witness.node.name());
        }
        return !ofGroup.isEmpty();
    }
}
