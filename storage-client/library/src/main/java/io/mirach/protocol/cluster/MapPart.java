package io.mirach.protocol.cluster;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.mirach.model.AccessTable;
import io.mirach.model.ClusterImage;
import io.mirach.model.VolumeAccess;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeTable;
import io.mirach.model.trust.Caller;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;

/**
 * Leads from what somebody has of one version of the map to what it wants of another.
 *
 * @param topology to begin anew with, if the node does not remember the asker's version
 * @param delta of the topology and of who uses the volumes
 * @param left volumes that are gone, or no longer in the scope
 * @param next if not all fitted: volumes from this one on are missing. The result is then only good
 *     for asking again.
 */
@JsonInclude(JsonInclude.Include.NON_ABSENT)
public record MapPart(
        Optional<ClusterImage> topology,
        Optional<ClusterDelta> delta,
        List<VolumeDelta> volumes,
        List<VolumeId> left,
        Optional<VolumeId> next) {
    // In snapshots. So many fit a frame beside the topology, whatever their names and digests.
    private static final int MAX_WEIGHT = 2048;
    // A volume with many tags, or many users, takes as much as so many snapshots.
    private static final int VOLUME_WEIGHT = 32;
    private static final int USER_WEIGHT = 3;

    public MapPart {
        volumes = List.copyOf(volumes);
        left = List.copyOf(left);
    }

    /**
     * The answer to a request.
     *
     * @param known the whole map at the asker's version, if it is remembered
     */
    public static MapPart answering(
            Caller caller, GetMap request, Optional<ClusterImage> known, ClusterImage now) {
        MapScope scope = request.scope();
        ClusterImage before = known.orElseGet(now::topology);
        NavigableSet<VolumeId> had =
                request.knownScope()
                        .orElse(scope)
                        .volumesIn(before, volume -> caller.sees(before, volume));
        request.knownBelow().ifPresent(id -> had.tailSet(id).clear());
        List<VolumeDelta> volumes = new ArrayList<>();
        AccessTable oldAccess = AccessTable.EMPTY;
        AccessTable newAccess = AccessTable.EMPTY;
        Optional<VolumeId> next = Optional.empty();
        int weight = 0;
        for (VolumeId id : scope.volumesIn(now, volume -> caller.sees(now, volume))) {
            if (weight >= MAX_WEIGHT) {
                next = Optional.of(id);
                break;
            }
            ClusterImage from = had.remove(id) ? before : before.topology();
            if (!now.volumes().get(id).equals(from.volumes().get(id))) {
                VolumeDelta delta =
                        VolumeDelta.between(from.volumes().find(id), now.volumes().get(id));
                volumes.add(delta);
                weight +=
                        delta.snapshots().size()
                                + (delta.settings().isPresent() ? VOLUME_WEIGHT : 1);
            }
            if (!Objects.equals(from.access().get(id), now.access().get(id))) {
                oldAccess = copy(from, id, oldAccess);
                newAccess = copy(now, id, newAccess);
                weight += weightOf(now.accessTo(id));
            }
        }
        return new MapPart(
                known.isEmpty() ? Optional.of(before) : Optional.empty(),
                now.hasTopologyOf(before) && newAccess.equals(oldAccess)
                        ? Optional.empty()
                        : Optional.of(
                                ClusterDelta.between(
                                        before.topology().with(oldAccess),
                                        now.topology().with(newAccess))),
                volumes,
                List.copyOf(had),
                next);
    }

    /** What does not fit is sent anew as a whole, so a gateway's restart should fit. */
    private static int weightOf(VolumeAccess access) {
        int users = access.attachments().size() + access.taken().size() + access.exports().size();
        return access.hosts().isEmpty()
                        && access.reservations().isEmpty()
                        && access.exports().stream().allMatch(export -> export.audience().isEmpty())
                ? Math.min(VOLUME_WEIGHT, USER_WEIGHT * (1 + users))
                : VOLUME_WEIGHT;
    }

    private static AccessTable copy(ClusterImage from, VolumeId id, AccessTable to) {
        return from.access().containsKey(id) ? to.with(from.accessTo(id)) : to;
    }

    /**
     * @param known what the request said that the asker has
     * @param version of the answer
     */
    public ClusterImage applyTo(Optional<ClusterImage> known, long version) {
        ClusterImage before = topology.or(() -> known).orElseThrow();
        ClusterImage image = delta.map(change -> change.applyTo(before)).orElse(before);
        VolumeTable table = image.volumes();
        AccessTable access = image.access();
        for (VolumeId id : left) {
            table = table.without(id);
            access = access.without(id);
        }
        for (VolumeDelta volume : volumes) {
            table = table.with(volume.applyTo(table.find(volume.id())));
        }
        return image.at(version).with(table).with(access);
    }
}
