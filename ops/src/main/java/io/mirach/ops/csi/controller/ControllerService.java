package io.mirach.ops.csi.controller;

import io.grpc.ServerServiceDefinition;
import io.mirach.cli.CliClock;
import io.mirach.ops.csi.rpc.Patience;
import io.mirach.ops.csi.rpc.Rpc;
import io.mirach.ops.csi.rpc.Turns;
import io.mirach.ops.csi.wire.ControllerExpandVolumeRequest;
import io.mirach.ops.csi.wire.ControllerModifyVolumeRequest;
import io.mirach.ops.csi.wire.ControllerPublishVolumeRequest;
import io.mirach.ops.csi.wire.ControllerUnpublishVolumeRequest;
import io.mirach.ops.csi.wire.DeleteSnapshotRequest;
import io.mirach.ops.csi.wire.DeleteVolumeRequest;
import io.mirach.ops.csi.wire.GetCapacityRequest;
import io.mirach.ops.csi.wire.ListSnapshotsRequest;
import io.mirach.ops.csi.wire.ValidateVolumeCapabilitiesRequest;

/** The methods of csi.v1.Controller. */
public final class ControllerService {
    private static final int CREATE_DELETE_VOLUME = 1;
    private static final int PUBLISH_UNPUBLISH_VOLUME = 2;
    private static final int GET_CAPACITY = 4;
    private static final int CREATE_DELETE_SNAPSHOT = 5;
    private static final int LIST_SNAPSHOTS = 6;
    private static final int CLONE_VOLUME = 7;
    private static final int EXPAND_VOLUME = 9;
    private static final int SINGLE_NODE_MULTI_WRITER = 13;
    private static final int MODIFY_VOLUME = 14;

    private ControllerService() {}

    public static ServerServiceDefinition of(Cluster cluster, CliClock clock) {
        Turns turns = new Turns();
        Patience patience = new Patience(clock);
        Volumes volumes = new Volumes(cluster, turns, patience);
        Snapshots snapshots = new Snapshots(cluster, turns, patience);
        Publications publications = new Publications(cluster, turns, patience);
        return new Rpc("csi.v1.Controller")
                .constant(
                        "ControllerGetCapabilities",
                        Rpc.capabilities(
                                CREATE_DELETE_VOLUME,
                                PUBLISH_UNPUBLISH_VOLUME,
                                GET_CAPACITY,
                                CREATE_DELETE_SNAPSHOT,
                                LIST_SNAPSHOTS,
                                CLONE_VOLUME,
                                EXPAND_VOLUME,
                                SINGLE_NODE_MULTI_WRITER,
                                MODIFY_VOLUME))
                .method(
                        "CreateVolume",
                        io.mirach.ops.csi.wire.CreateVolumeRequest.getDefaultInstance(),
                        volumes::create)
                .order("DeleteVolume", DeleteVolumeRequest.getDefaultInstance(), volumes::delete)
                .method("GetCapacity", GetCapacityRequest.getDefaultInstance(), volumes::capacity)
                .method(
                        "ControllerExpandVolume",
                        ControllerExpandVolumeRequest.getDefaultInstance(),
                        volumes::expand)
                .order(
                        "ControllerModifyVolume",
                        ControllerModifyVolumeRequest.getDefaultInstance(),
                        new PoolChanges(cluster, turns)::modify)
                .method(
                        "ValidateVolumeCapabilities",
                        ValidateVolumeCapabilitiesRequest.getDefaultInstance(),
                        volumes::validate)
                .method(
                        "ControllerPublishVolume",
                        ControllerPublishVolumeRequest.getDefaultInstance(),
                        publications::publish)
                .order(
                        "ControllerUnpublishVolume",
                        ControllerUnpublishVolumeRequest.getDefaultInstance(),
                        publications::unpublish)
                .method(
                        "CreateSnapshot",
                        io.mirach.ops.csi.wire.CreateSnapshotRequest.getDefaultInstance(),
                        snapshots::create)
                .order(
                        "DeleteSnapshot",
                        DeleteSnapshotRequest.getDefaultInstance(),
                        snapshots::delete)
                .method("ListSnapshots", ListSnapshotsRequest.getDefaultInstance(), snapshots::list)
                .build();
    }
}
