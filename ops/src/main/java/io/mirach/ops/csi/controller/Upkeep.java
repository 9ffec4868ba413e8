package io.mirach.ops.csi.controller;

import io.mirach.admin.AdminClient;
import io.mirach.admin.GatewayView;
import io.mirach.admin.HostClient;
import io.mirach.cli.CliClock;
import io.mirach.ops.csi.rpc.NodeId;
import io.mirach.protocol.MirachException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Renews the token, tags used volumes, and removes the gateways of nodes that are gone. */
// Confined to the thread that runs it.
public final class Upkeep implements Runnable {
    /** How often to run it. A token lasts 12 hours unless its maker says otherwise. */
    public static final Duration INTERVAL = Duration.ofHours(1);

    private static final Logger LOG = LoggerFactory.getLogger(Upkeep.class);
    private static final Duration ABSENCE = Duration.ofDays(7);

    private final Cluster cluster;
    private final CliClock clock;
    // A new meta leader has seen no gateway that is down, so we count too.
    private final Map<String, Long> downSinceNanos = new HashMap<>();

    public Upkeep(Cluster cluster, CliClock clock) {
        this.cluster = cluster;
        this.clock = clock;
    }

    @Override
    public void run() {
        try {
            cluster.renewToken();
            cluster.call(
                    client -> {
                        UsedVolumes.tagAll(client);
                        return removeGateways(client);
                    });
        } catch (MirachException e) {
            LOG.warn("Upkeep failed, and is repeated in an hour: {}", e.toString());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private List<GatewayView> removeGateways(AdminClient client) {
        List<GatewayView> down =
                client.gateways().stream()
                        .filter(
                                each ->
                                        NodeId.namesGateway(each.name())
                                                && each.state() == GatewayView.State.DOWN)
                        .toList();
        downSinceNanos.keySet().retainAll(down.stream().map(GatewayView::name).toList());
        for (GatewayView gateway : down) {
            long nowNanos = clock.nanoTime();
            long sinceNanos =
                    downSinceNanos.compute(
                            gateway.name(),
                            (name, before) ->
                                    gateway.lastSeenMs() >= 0 && before == null
                                            ? nowNanos
                                                    - TimeUnit.MILLISECONDS.toNanos(
                                                            gateway.lastSeenMs())
                                            : Objects.requireNonNullElse(before, nowNanos));
            if (nowNanos - sinceNanos >= ABSENCE.toNanos() && holdsNothing(client, gateway)) {
                remove(client, gateway.name());
            }
        }
        return down;
    }

    private static boolean holdsNothing(AdminClient client, GatewayView gateway) {
        return gateway.volumes().isEmpty()
                && new HostClient(client)
                        .all().stream()
                                .flatMap(order -> order.paths().stream())
                                .noneMatch(path -> path.gateway().equals(gateway.name()));
    }

    private static void remove(AdminClient client, String gateway) {
        try {
            client.removeGateway(gateway, false);
            LOG.info("Removed the gateway {}, which was down for a week", gateway);
        } catch (MirachException e) {
            LOG.warn("The gateway {} stays: {}", gateway, e.toString());
        }
    }
}
