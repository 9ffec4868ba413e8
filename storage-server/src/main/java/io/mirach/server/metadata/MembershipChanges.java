package io.mirach.server.metadata;

import io.mirach.model.AccessTable;
import io.mirach.model.ClusterImage;
import io.mirach.model.Gateway;
import io.mirach.model.GroupTable;
import io.mirach.model.Layout;
import io.mirach.model.NodeTable;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Pool;
import io.mirach.model.StorageNode;
import io.mirach.model.VolumeTable;
import io.mirach.model.trust.Role;
import io.mirach.protocol.ErrorCode;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** The first map, and what comes to be by its order. Pure. */
final class MembershipChanges {
    private static final long FIRST_VERSION = 1;

    private MembershipChanges() {}

    static MetaTransition form(MetaState state, NodeCommand.FormCluster form) {
        if (state.image().isPresent()) {
            ClusterImage image = state.image().get();
            return image.clusterId().equals(form.clusterId())
                    ? MetaTransition.unchanged(state)
                    : MetaTransition.refuse(
                            state,
                            ErrorCode.ALREADY_INITIALISED,
                            "this is cluster " + image.clusterId());
        }
        Map<String, StorageNode> nodes = new HashMap<>();
        form.nodes().forEach(node -> nodes.put(node.name(), node));
        Map<PlacementGroupId, PlacementGroup> groups = new HashMap<>();
        for (NodeCommand.NewGroup group : form.placementGroups()) {
            PlacementGroup made = group.numbered(groups.size() + 1, Pool.DEFAULT);
            groups.put(made.id(), made);
        }
        return MetaTransition.to(
                state,
                new ClusterImage(
                                FIRST_VERSION,
                                form.clusterId(),
                                form.metaGroupId(),
                                form.metaReplicas(),
                                NodeTable.of(nodes),
                                GroupTable.of(groups),
                                VolumeTable.EMPTY,
                                AccessTable.EMPTY,
                                Map.of(),
                                Map.of(),
                                Optional.empty())
                        .withLayout(form.pool().map(Layout::of)));
    }

    static MetaTransition activate(MetaState state, ClusterImage image, PlacementGroupId id) {
        PlacementGroup group = image.placementGroups().get(id);
        if (group == null) {
            return MetaTransition.refuse(
                    state, ErrorCode.NO_SUCH_PLACEMENT_GROUP, "there is no " + id);
        }
        if (group.state() != PlacementGroup.State.CREATING) {
            return MetaTransition.unchanged(state);
        }
        return MetaTransition.to(
                state, ImageEdit.put(image, group.in(PlacementGroup.State.ACTIVE)));
    }

    static MetaTransition add(MetaState state, ClusterImage image, Gateway gateway) {
        return gateway.equals(image.gateways().get(gateway.name()))
                ? MetaTransition.unchanged(state)
                : MetaTransition.to(state, ImageEdit.put(image, gateway));
    }

    static MetaTransition removeGateway(MetaState state, ClusterImage image, String name) {
        if (!image.gateways().containsKey(name)) {
            return MetaTransition.refuse(
                    state,
                    ErrorCode.NO_SUCH_GATEWAY,
                    "no gateway is named '" + name + "'",
                    "mirach gateway ls");
        }
        boolean used =
                image.access().values().stream()
                        .anyMatch(
                                a ->
                                        a.heldBy(name).isPresent()
                                                || a.exportAt(name).isPresent()
                                                || a.hostsAt(name).findAny().isPresent());
        return used
                ? MetaTransition.refuse(
                        state,
                        ErrorCode.CONFLICT,
                        "gateway '" + name + "' was given a volume meanwhile",
                        "mirach gateway ls")
                : MetaTransition.to(
                        state.withoutKeyOf(Role.GATEWAY, name),
                        ImageEdit.removeGateway(image, name));
    }
}
