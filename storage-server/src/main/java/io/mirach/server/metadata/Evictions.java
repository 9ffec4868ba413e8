package io.mirach.server.metadata;

import io.mirach.model.ClusterImage;
import io.mirach.model.VolumeAccess;
import io.mirach.model.trust.Role;
import java.util.List;
import java.util.stream.Stream;

/** Takes any number of volumes from their holders in one version of the map. Pure. */
final class Evictions {
    private Evictions() {}

    /** With the holder's own attachment on its way out, and without its order or migration. */
    static VolumeAccess without(VolumeAccess access, String holder, String why) {
        return Migrations.endedBy(
                access.releasing(held -> held.isOf(holder), why)
                        .withoutExports(order -> order.gateway().equals(holder)),
                List.of(holder));
    }

    /**
     * @param version that the map gets if any of them differs from what it has
     */
    static MetaState applied(MetaState state, Stream<VolumeAccess> remainders, long version) {
        ClusterImage image = state.image().orElseThrow();
        List<VolumeAccess> changed =
                remainders.filter(left -> !left.equals(image.accessTo(left.volume()))).toList();
        ClusterImage next = image;
        for (VolumeAccess left : changed) {
            boolean fences = left.held().count() < image.accessTo(left.volume()).held().count();
            next =
                    ImageEdit.put(
                            next, fences ? left.toAdmit(state.counters().nextAdmission()) : left);
        }
        return changed.isEmpty()
                ? state
                : state.with(
                        next.at(Math.max(version, image.version())),
                        state.counters().afterAdmission());
    }

    static MetaTransition ofGateway(MetaState state, ClusterImage image, String name, String why) {
        Stream<VolumeAccess> remainders =
                image.access().volumesOf(name).stream()
                        .map(id -> without(image.accessTo(id), name, why).withoutPathsAt(name));
        MetaState next = applied(state, remainders, image.version());
        return MetaTransition.to(
                next.withoutKeyOf(Role.GATEWAY, name),
                ImageEdit.removeGateway(next.image().orElseThrow(), name));
    }
}
