package io.mirach.server.metadata;

import io.mirach.model.ClusterImage;
import io.mirach.model.ClusterLevel;
import io.mirach.model.GroupTable;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Proofs;
import io.mirach.model.Replica;
import io.mirach.model.ReplicaSet;
import io.mirach.model.Volume;
import io.mirach.model.VolumeAccess;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeTable;
import io.mirach.model.trust.AuditEvent;
import io.mirach.model.trust.Grant;
import io.mirach.model.trust.Trust;
import io.mirach.server.metadata.audit.AuditLog;
import io.mirach.server.metadata.backup.Holds;
import io.mirach.server.metadata.move.Retirement;
import io.mirach.server.metadata.move.SlotMove;
import io.mirach.server.metadata.move.SlotMoves;
import io.mirach.server.metadata.trust.Authority;
import io.mirach.server.metadata.trust.Security;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.pcollections.PMap;

/**
 * The order to recover the meta group, and what it makes of the survivor's state. It never fails:
 * the old replica is retired by then. Pure.
 *
 * @param metaGroupId see {@link MetaGeneration}
 * @param topology the newest that any node had
 * @param trust likewise
 * @param order for the audit log
 * @param level that the survivor's data dirs have noted. Its log may lack the raise
 */
public record MetaRebuild(
        UUID metaGroupId,
        Replica survivor,
        ClusterImage topology,
        Optional<Trust> trust,
        AuditEvent order,
        Optional<Integer> level) {
    /** The level that a recovery writes, and to which it raises a cluster. */
    public static final int LEVEL = ClusterLevel.CHECKS_AT_APPLY;

    /**
     * The first state of the new meta group.
     *
     * @param newAuthority for a survivor that has missed that the cluster was secured
     */
    public MetaState applyTo(MetaState last, Supplier<Authority> newAuthority) {
        MetaState old =
                last.image()
                        .map(image -> withNewChains(OpenOrders.takenBack(last, image)))
                        .orElse(last);
        long floor = MetaGeneration.of(metaGroupId);
        MetaState.Counters drawn = old.counters();
        long admission = Math.max(floor, drawn.nextAdmission());
        int least = level.filter(noted -> noted >= ClusterLevel.MOVES).orElse(LEVEL);
        Retirement retired = old.moves().retirement();
        ClusterImage placed = placed(old.image().orElse(topology), retired, floor);
        // The survivor may have missed the recovery of any placement group.
        ClusterImage map = RecoveryChanges.withoutDigests(placed, any -> true);
        MetaState next =
                old.with(
                                fenced(map, admission, floor)
                                        .at(Math.max(floor, old.version() + 1)),
                                new MetaState.Counters(
                                        Math.max(floor, drawn.nextVolume()),
                                        Math.max(floor, drawn.nextLayer()),
                                        Math.max(floor, drawn.nextEpoch()),
                                        admission + 1))
                        .withHostSecrets(MetaState.EMPTY.hostSecrets())
                        .with(old.masterKeys().disabledSince(order.timeMs()))
                        .with(
                                new ClusterLevel(
                                        Math.max(least, old.level().inForce()),
                                        Math.max(least, old.level().required())))
                        // The groups say what has become of the moves.
                        .with(
                                new SlotMoves(
                                        Math.max(least, old.level().inForce())
                                                >= ClusterLevel.MOVES,
                                        keptCopies(old.moves(), placed),
                                        SlotMoves.NONE.poolChanges(),
                                        old.moves().interrupted(),
                                        new Retirement(
                                                new TreeSet<>(),
                                                new TreeSet<>(),
                                                retired.removed())))
                        .with(
                                new MetaRecovery(
                                        survivor.node(),
                                        order.timeMs(),
                                        false,
                                        Optional.empty(),
                                        old.recovery().map(MetaRecovery::findings).orElse(Map.of()),
                                        old.security().flatMap(Security::recoveryKey).isPresent()));
        return old.security()
                .or(
                        () ->
                                trust.map(
                                        told ->
                                                Security.of(
                                                        told.clusterId(),
                                                        told.closed(),
                                                        newAuthority.get(),
                                                        withKnownProjects(told, Map.of()))))
                .map(
                        known ->
                                next.with(secured(known, floor, next.level()))
                                        .audited(List.of(order), AuditLog.KEPT))
                .orElse(next);
    }

    private MetaState withNewChains(MetaState state) {
        BackupEdit edit = new BackupEdit(state);
        Holds.afterMetaRecovery(edit, MetaGeneration.of(metaGroupId), order.timeMs(), metaGroupId);
        return edit.done(0).next();
    }

    private ClusterImage placed(ClusterImage own, Retirement retired, long floor) {
        ClusterImage newest = isBehindTopology(own, retired) ? topology : own;
        GroupTable groups = newest.placementGroups();
        for (PlacementGroup group : newest.placementGroups().values()) {
            ReplicaSet set = group.replicaSet();
            groups =
                    groups.with(
                            group.with(new ReplicaSet(floor, set.replicas(), set.move()))
                                    .withProofs(Proofs::begunAnew));
        }
        return new ClusterImage(
                own.version(),
                own.clusterId(),
                metaGroupId,
                new ReplicaSet(floor, members(newest.metaReplicas()), Optional.empty()),
                newest.nodes(),
                groups,
                inKnownGroups(own.volumes(), groups),
                own.access(),
                own.gateways(),
                own.projects(),
                newest.layout());
    }

    /** Only an operator gives up the copy of a move that differed. */
    private static PMap<VolumeId, SlotMove> keptCopies(SlotMoves moves, ClusterImage image) {
        return moves.underWay()
                .minusAll(
                        moves.underWay().values().stream()
                                .filter(
                                        move ->
                                                move.phase() != SlotMove.Phase.DIFFERS
                                                        || !image.volumes().containsKey(move.root())
                                                        || !image.placementGroups()
                                                                .keySet()
                                                                .containsAll(move.groups()))
                                .map(SlotMove::root)
                                .toList());
    }

    /**
     * A group may have been emptied and removed since. Another stands in for it until the stock is
     * taken.
     */
    private static VolumeTable inKnownGroups(VolumeTable volumes, GroupTable groups) {
        VolumeTable next = volumes;
        for (Volume volume : volumes.values()) {
            if (!volume.slots().stream().allMatch(groups::containsKey)) {
                PlacementGroupId first = Collections.min(groups.keySet());
                next =
                        next.with(
                                volume.withSlots(
                                        volume.slots().stream()
                                                .map(
                                                        group ->
                                                                groups.containsKey(group)
                                                                        ? group
                                                                        : first)
                                                .toList()));
            }
        }
        return next;
    }

    /**
     * Orders that a later leader overwrote raise the version too. No number is used twice, so a
     * topology with a newer group is that leader's.
     */
    private boolean isBehindTopology(ClusterImage own, Retirement retired) {
        return topology.version() > own.version()
                || (topology.metaGroupId().equals(own.metaGroupId())
                        && retired.lastGroup(topology) > retired.lastGroup(own));
    }

    /** The lost ones stay in the map, so that they are replaced as those of any group. */
    private List<Replica> members(ReplicaSet set) {
        return Stream.concat(
                        Stream.of(survivor),
                        (set.replicas().contains(survivor) ? set.replicas() : set.target())
                                .stream().filter(other -> !other.node().equals(survivor.node())))
                .limit(set.replicas().size())
                .toList();
    }

    /** Orders to gateways go too: they may have been withdrawn, or given to another since. */
    private static ClusterImage fenced(ClusterImage image, long admission, long floor) {
        ClusterImage next = image;
        for (Volume volume : image.volumes().values()) {

            VolumeAccess nobody =
                    image.accessTo(volume.id())
                            .withoutHosts(any -> true)
                            .withReservations(Optional.empty())
                            .releasing(
                                    any -> true, "the meta group was recovered, with possible loss")
                            .withoutExports(any -> true)
                            .withMigration(Optional.empty())
                            .toAdmit(admission);
            next =
                    ImageEdit.put(
                            ImageEdit.put(
                                    next, volume.inState(Volume.State.CREATING).revised(floor)),
                            nobody);
        }
        return next;
    }

    /** Grants name projects, and in the older map a name may be another project's, or free. */
    private static Map<String, Grant> withKnownProjects(Trust newest, Map<String, Grant> known) {
        Map<String, Grant> grants = new HashMap<>();
        newest.grants()
                .forEach(
                        (digest, grant) -> {
                            Grant before = known.get(digest);
                            List<String> projects =
                                    grant.projects().stream()
                                            .filter(
                                                    project ->
                                                            project.equals(Grant.ALL_PROJECTS)
                                                                    || (before != null
                                                                            && before.covers(
                                                                                    project)))
                                            .toList();
                            boolean ordersKnown =
                                    grant.ordersOf().isEmpty()
                                            || (before != null
                                                    && before.ordersOf().equals(grant.ordersOf()));
                            if (ordersKnown && (!grant.role().isTenant() || !projects.isEmpty())) {
                                grants.put(digest, grant.withProjects(projects));
                            }
                        });
        return grants;
    }

    /**
     * Keys and tokens may have been revoked, codes used, and single sign-on restricted or removed.
     * The CA stays the survivor's, which has its key.
     */
    private Security secured(Security known, long floor, ClusterLevel level) {
        Trust newest =
                trust.filter(told -> told.version() > known.trust().version())
                        .orElse(known.trust());
        Map<String, Security.Issued> certificates = new HashMap<>(known.certificates());
        Map<String, Grant> disabled = new HashMap<>(known.disabled());
        // Of an earlier recovery. The newest trust has the last word on a name.
        disabled.values()
                .removeIf(
                        old ->
                                newest.grants().values().stream()
                                        .anyMatch(now -> displaces(now, old)));
        certificates
                .keySet()
                .removeIf(key -> !newest.grants().containsKey(key) && !disabled.containsKey(key));
        Security next =
                new Security(
                                new Trust(
                                        Math.max(floor, newest.version() + 1),
                                        newest.clusterId(),
                                        newest.closed(),
                                        known.authority().certificates(),
                                        withKnownProjects(newest, known.allGrants())),
                                known.authority(),
                                Map.of(),
                                certificates,
                                known.revoked(),
                                known.sso(),
                                known.recoveryKey(),
                                disabled,
                                known.sealing())
                        .withSso(Optional.empty())
                        .withRevokedKeysOf(known.trust());
        return level.inForce() >= ClusterLevel.SAFE_DEFAULTS ? next.withOnlyNodesEnabled() : next;
    }

    private static boolean displaces(Grant now, Grant old) {
        return now.isOf(old.role().kind(), old.name())
                && (now.role().isMachine()
                        || now.role() != old.role()
                        || !now.projects().equals(old.projects()));
    }
}
