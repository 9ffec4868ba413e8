package io.mirach.server.cluster;

import io.mirach.model.PlacementGroupId;
import io.mirach.model.VolumeId;
import io.mirach.server.chunk.StoredCount;
import io.mirach.server.store.StoredShares;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * The answer to STORED_BYTES: what volumes store in the receiver's replicas, before replication.
 *
 * @param groups those that were counted; the others asked for are not known here yet
 * @param next if not all fitted: the volume to ask from next
 */
public record StoredBytes(List<OfGroup> groups, Optional<VolumeId> next) {
    /**
     * The question.
     *
     * @param totalsOf only these volumes, of which only {@link StoredShares#totalBytes} counts;
     *     empty for all
     * @param snapshotsOf the volumes whose snapshots are told apart; empty for all
     * @param from the first volume of a page; empty for one answer of any length
     * @param scope what needs to be counted
     */
    public record Query(
            List<PlacementGroupId> groups,
            Optional<Set<VolumeId>> totalsOf,
            Optional<Set<VolumeId>> snapshotsOf,
            Optional<VolumeId> from,
            Optional<StoredCount.Scope> scope) {
        // Volumes and snapshots. So many fit a frame.
        private static final int PAGE_ENTRIES = 16_384;

        public Query {
            groups = List.copyOf(groups);
        }

        Query page(List<PlacementGroupId> ofNode, VolumeId first) {
            return new Query(ofNode, totalsOf, snapshotsOf, Optional.of(first), scope);
        }

        /** Empty if all volumes are to be counted. */
        public Optional<StoredCount.Scope> only() {
            return scope.or(
                    () ->
                            totalsOf.filter(ids -> ids.size() == 1)
                                    .map(ids -> new StoredCount.Scope(ids, false)));
        }

        /** What this asks for, of all that was counted. */
        public StoredBytes answer(Map<PlacementGroupId, Map<VolumeId, StoredShares>> counted) {
            NavigableSet<VolumeId> ids = new TreeSet<>();
            Map<PlacementGroupId, List<OfVolume>> told = new TreeMap<>();
            counted.forEach(
                    (group, shares) -> {
                        ids.addAll(
                                totalsOf.or(() -> scope.map(StoredCount.Scope::volumes))
                                        .orElseGet(shares::keySet));
                        told.put(group, new ArrayList<>());
                    });
            from.ifPresent(first -> ids.headSet(first).clear());
            for (int entries = 0; !ids.isEmpty() && (entries < PAGE_ENTRIES || from.isEmpty()); ) {
                VolumeId id = ids.pollFirst();
                boolean apart = snapshotsOf.map(some -> some.contains(id)).orElse(true);
                for (Map.Entry<PlacementGroupId, List<OfVolume>> group : told.entrySet()) {
                    StoredShares shares = counted.get(group.getKey()).get(id);
                    if (shares != null && (totalsOf.isEmpty() || shares.totalBytes() > 0)) {
                        group.getValue()
                                .add(new OfVolume(id, apart ? shares : shares.snapshotsTogether()));
                        entries += 1 + (apart ? shares.snapshotBytes().size() : 0);
                    }
                }
            }
            return new StoredBytes(
                    told.entrySet().stream()
                            .map(group -> new OfGroup(group.getKey(), group.getValue()))
                            .toList(),
                    ids.stream().findFirst());
        }
    }

    /** Every volume that a group knows, once. A question for totals gets no empty ones. */
    public record OfGroup(PlacementGroupId group, List<OfVolume> volumes) {
        public OfGroup {
            Objects.requireNonNull(group, "group");
            volumes = List.copyOf(volumes);
        }
    }

    /** What a volume stores in a group. */
    public record OfVolume(VolumeId volume, StoredShares shares) {
        public OfVolume {
            Objects.requireNonNull(volume, "volume");
            Objects.requireNonNull(shares, "shares");
        }
    }

    public StoredBytes {
        groups = List.copyOf(groups);
    }

    /** With the pages that follow. A group that one of them lacks was not counted. */
    StoredBytes followedBy(StoredBytes rest) {
        List<OfGroup> both = new ArrayList<>();
        for (OfGroup first : groups) {
            rest.groups.stream()
                    .filter(more -> more.group().equals(first.group()))
                    .forEach(
                            more ->
                                    both.add(
                                            new OfGroup(
                                                    first.group(),
                                                    Stream.concat(
                                                                    first.volumes().stream(),
                                                                    more.volumes().stream())
                                                            .toList())));
        }
        return new StoredBytes(both, Optional.empty());
    }
}
