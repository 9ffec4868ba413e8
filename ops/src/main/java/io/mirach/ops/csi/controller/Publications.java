package io.mirach.ops.csi.controller;

import io.grpc.Status;
import io.mirach.admin.AdminClient;
import io.mirach.admin.HostClient;
import io.mirach.admin.HostOrderRequest;
import io.mirach.admin.HostOrderView;
import io.mirach.admin.VolumeView;
import io.mirach.admin.access.AccessClient;
import io.mirach.admin.access.EnrolRequest;
import io.mirach.model.Attachment;
import io.mirach.model.NvmeAddress;
import io.mirach.model.VolumeName;
import io.mirach.model.trust.Role;
import io.mirach.ops.csi.rpc.Access;
import io.mirach.ops.csi.rpc.Connection;
import io.mirach.ops.csi.rpc.Fields;
import io.mirach.ops.csi.rpc.NodeId;
import io.mirach.ops.csi.rpc.Patience;
import io.mirach.ops.csi.rpc.Rpc;
import io.mirach.ops.csi.rpc.Turns;
import io.mirach.ops.csi.wire.ControllerPublishVolumeRequest;
import io.mirach.ops.csi.wire.ControllerPublishVolumeResponse;
import io.mirach.ops.csi.wire.ControllerUnpublishVolumeRequest;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Gives nodes volumes by host orders, and takes them back. */
record Publications(Cluster cluster, Turns turns, Patience patience) {
    private static final Logger LOG = LoggerFactory.getLogger(Publications.class);
    private static final Duration ATTACH_TIME = Duration.ofSeconds(30);

    ControllerPublishVolumeResponse publish(ControllerPublishVolumeRequest request)
            throws InterruptedException {
        String id = Fields.required("node_id", request.getNodeId());
        Access access = Access.of(request.getVolumeCapability()).offered(Status.INVALID_ARGUMENT);
        if (request.getReadonly()) {
            throw new IllegalArgumentException(
                    "readonly is for the node's call: the controller lacks PUBLISH_READONLY");
        }
        String volume = Fields.volume(request.getVolumeId());
        NodeId node =
                NodeId.parse(id)
                        .orElseThrow(
                                () ->
                                        Rpc.failure(
                                                Status.NOT_FOUND,
                                                "no plug-in has the node id '" + id + "'"));
        try (Turns.Turn turn = turns.take(volume)) {
            HostOrderView order =
                    cluster.call(client -> order(client, volume, node, access.orderMode()));
            boolean used =
                    !access.block()
                            && cluster.call(client -> UsedVolumes.isUsed(client, volume, patience));
            NvmeAddress gateway = NvmeAddress.parse(order.paths().get(0).nvmeUris().get(0));
            return ControllerPublishVolumeResponse.newBuilder()
                    .putAllPublishContext(
                            new Connection(order.subsystem(), order.namespace(), gateway, used)
                                    .toContext())
                    .build();
        }
    }

    private HostOrderView order(
            AdminClient client, String volume, NodeId node, Attachment.Mode mode)
            throws InterruptedException {
        String host = node.host().nqn();
        VolumeView seen = client.volume(volume);
        for (HostOrderView other : seen.hosts()) {
            if (other.host().equals(host) && other.mode() != mode) {
                throw Rpc.failure(
                        Status.ALREADY_EXISTS,
                        "the node has volume " + volume + " as " + other.mode());
            }
            // Mirach would let a reader join writers, whose changes its page cache would hide.
            if (!other.host().equals(host) && (other.mode() != mode || !mode.goesWith(mode))) {
                throw Rpc.failure(
                        Status.FAILED_PRECONDITION,
                        "volume "
                                + volume
                                + " is published as "
                                + other.mode()
                                + " at "
                                + other.paths().stream()
                                        .map(HostOrderView.PathView::gateway)
                                        .toList());
            }
        }
        if (!hasJoined(client, node)) {
            enrol(client, node);
        }
        return new HostClient(client)
                .order(
                        seen,
                        new HostOrderRequest(
                                host,
                                List.of(node.gateway()),
                                mode,
                                List.of(),
                                false,
                                Optional.empty(),
                                Optional.empty()),
                        ATTACH_TIME);
    }

    private static boolean hasJoined(AdminClient client, NodeId node) {
        return client.gateways().stream().anyMatch(each -> each.name().equals(node.gateway()));
    }

    private void enrol(AdminClient client, NodeId node) throws InterruptedException {
        // In an open cluster a gateway needs no key.
        if (new AccessClient(client).session().role() != Role.ANYONE) {
            new AccessClient(client)
                    .enrol(new EnrolRequest(node.gateway(), node.keySha256(), Optional.empty()));
            LOG.info("Enrolled the gateway {}", node.gateway());
        }
        if (patience.until(() -> Optional.of(node).filter(each -> hasJoined(client, each)))
                .isEmpty()) {
            throw Rpc.failure(
                    Status.NOT_FOUND,
                    "the gateway "
                            + node.gateway()
                            + " has not joined; see its log on node "
                            + node.name());
        }
    }

    /** Returns once the node is fenced, dead or alive. Without a node it means all. */
    void unpublish(ControllerUnpublishVolumeRequest request) throws InterruptedException {
        String volume = Fields.required("volume_id", request.getVolumeId());
        String node = request.getNodeId();
        if (VolumeName.isValid(volume)) {
            try (Turns.Turn turn = turns.take(volume)) {
                cluster.remove(
                        client ->
                                hosts(client.volume(volume), node)
                                        .forEach(
                                                host ->
                                                        new HostClient(client)
                                                                .withdraw(volume, host)));
            }
        }
    }

    /** Also a host whose order is gone: its fence may not stand yet. */
    private static Stream<String> hosts(VolumeView view, String node) {
        if (!node.isEmpty()) {
            return NodeId.parse(node).stream().flatMap(id -> hostsOf(id, view)).distinct();
        }
        return Stream.concat(
                        view.hosts().stream().map(HostOrderView::host),
                        view.attachments().stream().flatMap(each -> each.nqn().stream()))
                .distinct();
    }

    /** Kubernetes names a node that was installed anew by its new id, also for its old volumes. */
    private static Stream<String> hostsOf(NodeId node, VolumeView volume) {
        return Stream.concat(
                Stream.of(node.host().nqn()),
                volume.hosts().stream()
                        .filter(order -> node.hadGateway(order.paths().get(0).gateway()))
                        .map(HostOrderView::host));
    }
}
