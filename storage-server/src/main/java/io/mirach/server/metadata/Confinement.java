package io.mirach.server.metadata;

import io.mirach.model.AccessTable;
import io.mirach.model.ClusterImage;
import io.mirach.model.Export;
import io.mirach.model.HostOrder;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.model.trust.Caller;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.metadata.move.SlotMoves;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Keeps a tenant's order within its project. It goes by the volumes that a command names and by
 * those that it changes, so it holds for every command. Pure.
 */
final class Confinement {
    private Confinement() {}

    /** Fails with a MirachException to refuse. */
    static MetaTransition apply(
            Caller tenant, MetaCommand change, MetaState state, ClusterImage image) {
        String project = tenant.tenant().orElseThrow();
        Predicate<Volume> foreign = volume -> !volume.project().equals(project);
        List<VolumeId> named = CommandParts.of(change, VolumeId.class);
        // First, since the command's own refusal would tell of the volume.
        for (VolumeId id : named) {
            if (image.volumes().find(id).filter(foreign).isPresent()) {
                throw noSuchVolume(id);
            }
        }
        for (MoveCommand.ChangePool move : CommandParts.of(change, MoveCommand.ChangePool.class)) {
            if (SlotMoves.family(image, move.volume()).stream().anyMatch(foreign)) {
                throw new MirachException(
                                ErrorCode.HAS_CLONES,
                                "the volume has clones, also in another project")
                        .withRemedy("ask an administrator to move it");
            }
        }
        MetaTransition done = change.apply(state, image);
        if (done.reply().code() == ErrorCode.HAS_CLONES
                && named.stream().flatMap(image::clonesOf).anyMatch(foreign)) {
            throw new MirachException(
                            ErrorCode.HAS_CLONES, "the volume has clones, also in another project")
                    .withRemedy("add --deferred, or ask an administrator to flatten them");
        }
        ClusterImage after = done.next().image().orElseThrow();
        AccessTable access = after.access();
        for (VolumeId id : after.volumesChangedSince(image)) {
            if (Stream.of(image, after)
                    .flatMap(map -> map.volumes().find(id).stream())
                    .anyMatch(foreign)) {
                throw new MirachException(
                        ErrorCode.FORBIDDEN, tenant.name() + " is confined to project " + project);
            }
            for (Export export : after.accessTo(id).exports()) {
                if (!image.accessTo(id).exports().contains(export)) {
                    access = access.with(access.get(id).withExport(export.orderedBy(project)));
                }
            }
            for (HostOrder order : after.accessTo(id).hosts()) {
                if (!image.accessTo(id).hosts().contains(order)) {
                    requireKnownSecrets(order, change, image);
                    access = access.with(access.get(id).withHost(order.orderedBy(project)));
                }
            }
        }
        return new MetaTransition(
                done.next().with(after.with(access), done.next().counters()), done.reply());
    }

    /** A tenant may run a gateway, and a host uses its secrets for other projects' volumes too. */
    private static void requireKnownSecrets(
            HostOrder order, MetaCommand change, ClusterImage before) {
        List<String> had =
                before.accessTo(order.volume())
                        .orderOf(order.host())
                        .map(HostOrder::gateways)
                        .orElse(List.of());
        if (order.secretsVersion().isPresent()
                && !had.containsAll(order.gateways())
                && CommandParts.of(change, StoredHostSecrets.class).isEmpty()) {
            throw new MirachException(
                            ErrorCode.FORBIDDEN, "adding a gateway needs the host's secrets")
                    .withRemedy("include them in the request, or run 'mirach map' on the host");
        }
    }

    static MirachException noSuchVolume(VolumeId id) {
        return new MirachException(
                ErrorCode.NO_SUCH_VOLUME, "there is no volume " + id + " any longer");
    }
}
