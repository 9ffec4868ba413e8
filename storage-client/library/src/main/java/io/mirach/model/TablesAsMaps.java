package io.mirach.model;

import java.util.Map;

/**
 * The tables of a {@link ClusterImage} with the types of release 0.1. For these the compiler makes
 * the bridge methods that programs of that release link to.
 */
interface TablesAsMaps {
    Map<String, StorageNode> nodes();

    Map<PlacementGroupId, PlacementGroup> placementGroups();

    Map<VolumeId, Volume> volumes();

    Map<VolumeId, VolumeAccess> access();
}
