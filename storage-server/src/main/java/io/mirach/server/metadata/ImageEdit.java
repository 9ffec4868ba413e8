package io.mirach.server.metadata;

import static io.mirach.model.ClusterImage.shared;

import io.mirach.model.ClusterImage;
import io.mirach.model.Gateway;
import io.mirach.model.Layout;
import io.mirach.model.PlacementGroup;
import io.mirach.model.Project;
import io.mirach.model.ReplicaSet;
import io.mirach.model.StorageNode;
import io.mirach.model.Volume;
import io.mirach.model.VolumeAccess;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeTable;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/** The next version of an image with one table changed; the other tables are shared. */
final class ImageEdit {
    private ImageEdit() {}

    static ClusterImage put(ClusterImage image, StorageNode node) {
        return next(image).withNodes(shared(image.nodes()).plus(node.name(), node));
    }

    static ClusterImage put(ClusterImage image, Layout layout) {
        return next(image).withLayout(Optional.of(layout));
    }

    static ClusterImage removeNode(ClusterImage image, String name) {
        return next(image).withNodes(shared(image.nodes()).minus(name));
    }

    static ClusterImage putMeta(ClusterImage image, ReplicaSet metaReplicas) {
        return next(image).withMeta(metaReplicas);
    }

    static ClusterImage put(ClusterImage image, PlacementGroup group) {
        return next(image).with(image.placementGroups().with(group));
    }

    static ClusterImage put(ClusterImage image, Volume volume) {
        return put(image, List.of(volume));
    }

    /** With several volumes changed at once. */
    static ClusterImage put(ClusterImage image, Collection<Volume> changed) {
        VolumeTable volumes = image.volumes();
        for (Volume volume : changed) {
            volumes = volumes.with(volume);
        }
        return next(image).with(volumes);
    }

    static ClusterImage removeVolume(ClusterImage image, VolumeId volume) {
        return next(image)
                .with(image.volumes().without(volume))
                .with(image.access().without(volume));
    }

    /** Keeps nothing of a volume that nobody uses. */
    static ClusterImage put(ClusterImage image, VolumeAccess access) {
        return next(image)
                .with(
                        access.unused()
                                ? image.access().without(access.volume())
                                : image.access().with(access));
    }

    static ClusterImage put(ClusterImage image, Gateway gateway) {
        return next(image).withGateways(shared(image.gateways()).plus(gateway.name(), gateway));
    }

    static ClusterImage removeGateway(ClusterImage image, String name) {
        return next(image).withGateways(shared(image.gateways()).minus(name));
    }

    static ClusterImage put(ClusterImage image, Project project) {
        return next(image).withProjects(shared(image.projects()).plus(project.name(), project));
    }

    static ClusterImage removeProject(ClusterImage image, String name) {
        return next(image).withProjects(shared(image.projects()).minus(name));
    }

    private static ClusterImage next(ClusterImage image) {
        return image.at(image.version() + 1);
    }
}
