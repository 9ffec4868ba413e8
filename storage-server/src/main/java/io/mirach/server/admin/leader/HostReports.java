package io.mirach.server.admin.leader;

import io.mirach.admin.HostOrderView;
import io.mirach.model.ClusterImage;
import io.mirach.model.Gateway;
import io.mirach.model.HostOrder;
import io.mirach.model.VolumeId;
import io.mirach.protocol.cluster.GatewayRun;
import io.mirach.server.cluster.observation.GatewayRuns;
import java.util.List;
import java.util.Optional;

/** Host orders as the map has them, with what gateways have told of their paths. */
record HostReports(ClusterImage image, GatewayRuns runs) {
    List<HostOrderView> of(VolumeId volume) {
        return image.accessTo(volume).hosts().stream().map(this::view).toList();
    }

    private HostOrderView view(HostOrder order) {
        return new HostOrderView(
                image.volumes().find(order.volume()).orElseThrow().name(),
                order.host(),
                order.mode(),
                order.subsystemNqn(),
                HostOrder.namespace(image.clusterId(), order.volume()),
                order.addresses(),
                order.gateways().stream().map(gateway -> path(order, gateway)).toList(),
                order.secretsVersion().isPresent());
    }

    private HostOrderView.PathView path(HostOrder order, String name) {
        // A tenant does not see the gateways of others.
        Optional<Gateway> gateway = Optional.ofNullable(image.gateways().get(name));
        Optional<GatewayRun.Path> told = runs.path(name, order.subsystem());
        return new HostOrderView.PathView(
                name,
                gateway.map(Gateway::host).orElse(""),
                gateway.map(known -> known.nvmeUrisFor(order.addresses())).orElse(List.of()),
                image.accessTo(order.volume())
                        .heldFor(order.host())
                        .filter(held -> held.gateway().equals(name))
                        .isPresent(),
                told.map(GatewayRun.Path::state),
                told.filter(GatewayRun.Path::connected).isPresent());
    }
}
