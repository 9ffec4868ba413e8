package io.mirach.server.admin.backup;

import io.mirach.admin.backup.StandbyRequest;
import io.mirach.admin.backup.work.Chosen;
import io.mirach.model.ClusterImage;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.model.backup.Backup;
import io.mirach.model.backup.BackupId;
import io.mirach.model.backup.ChainTerms;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.metadata.backup.Backups;
import io.mirach.server.metadata.backup.Chain;
import io.mirach.server.metadata.backup.Follower;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Finds the volume that a failback overwrites with one of the source's volumes. */
record Pairing(BackupDesk desk, StandbyRequest request, Chosen source) {
    /**
     * Empty if a new volume is needed. Never one of another project.
     *
     * @param name that a new volume would get; it also decides between several copies
     */
    Optional<VolumeId> volumeFor(String name) {
        ClusterImage image = desk.leader().readyImage();
        String project = request.project().orElse(source.backup().volume().labels().project());
        Optional<Volume> namesake = image.volumeNamed(name);
        List<Volume> copies =
                copies(namesake.map(Volume::id))
                        .distinct()
                        .flatMap(id -> image.volumes().find(id).stream())
                        .filter(volume -> volume.exists() && volume.project().equals(project))
                        .toList();
        if (namesake.filter(copies::contains).isPresent()) {
            return namesake.map(Volume::id);
        }
        if (copies.size() > 1) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            "several volumes are copies of the source's %s: %s"
                                    .formatted(
                                            source.view().volume(),
                                            copies.stream().map(Volume::name).toList()))
                    .withRemedy("rename the one to overwrite to " + name);
        }
        if (copies.size() == 1) {
            return Optional.of(copies.get(0).id());
        }
        namesake.ifPresent(volume -> requireMeant(volume, project));
        return namesake.map(Volume::id);
    }

    private void requireMeant(Volume namesake, String project) {
        if (!namesake.project().equals(project)) {
            throw new MirachException(
                            ErrorCode.VOLUME_EXISTS,
                            "volume "
                                    + namesake.name()
                                    + " exists, and is not in project "
                                    + project)
                    .withRemedy(
                            "name its project with --project, or create a new volume with --prefix");
        }
        if (!request.matchNames()) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            "volume %s is not known to be a copy of the volume in chain %s"
                                    .formatted(namesake.name(), source.backup().id().chain()))
                    .withRemedy(
                            "create a new volume with --prefix, or overwrite this one with --match-names");
        }
    }

    /** Former primaries and former standbys of the source. */
    private Stream<VolumeId> copies(Optional<VolumeId> namesake) {
        Backups backups = desk.backups();
        // An identity is the id of the volume's first chain.
        Set<UUID> ties =
                Stream.concat(
                                ties(source.backup().id().chain(), source.backup().terms()),
                                source.view().identity().stream())
                        .collect(Collectors.toSet());
        Stream<VolumeId> primaries =
                backups.chains().values().stream()
                        .filter(chain -> ties(chain).anyMatch(ties::contains))
                        .map(Chain::volume);
        List<VolumeId> standbys = new ArrayList<>();
        for (Follower follower : backups.followers().values()) {
            for (Follower.Member member :
                    follower.standby() ? follower.members() : List.<Follower.Member>of()) {
                Backup held = member.content().backup();
                boolean tied = ties(held.id().chain(), held.terms()).anyMatch(ties::contains);
                if (namesake.equals(Optional.of(member.volume()))
                        ? tied || hasSourcesIdentity(held.id().chain())
                        : tied && isLeftAsItWas(member)) {
                    standbys.add(member.volume());
                }
            }
        }
        return Stream.concat(primaries, standbys.stream());
    }

    /** A stopped standby that was renamed or got backups has become a volume in its own right. */
    private boolean isLeftAsItWas(Follower.Member member) {
        return desk.leader()
                        .readyImage()
                        .volumeNamed(member.name())
                        .map(Volume::id)
                        .equals(Optional.of(member.volume()))
                && desk.backups().schedulesOf(member.volume()).isEmpty()
                && desk.backups().followerOf(member.volume()).isEmpty();
    }

    private static Stream<UUID> ties(UUID chain, ChainTerms terms) {
        return Stream.concat(Stream.of(chain), terms.origin().map(BackupId::chain).stream());
    }

    private static Stream<UUID> ties(Chain chain) {
        return Stream.concat(
                ties(chain.id(), chain.terms()),
                chain.described().map(described -> described.record().lineage().volume()).stream());
    }

    private boolean hasSourcesIdentity(UUID chain) {
        try {
            Optional<UUID> identity =
                    new Choosing(desk, request.store())
                            .choose(chain.toString(), Optional.empty(), Optional.empty())
                            .view()
                            .identity();
            return identity.isPresent() && identity.equals(source.view().identity());
        } catch (MirachException e) {
            return switch (e.code()) {
                case NO_SUCH_BACKUP, NO_SUCH_KEY, BACKUP_DAMAGED -> false;
                default -> throw e;
            };
        }
    }
}
