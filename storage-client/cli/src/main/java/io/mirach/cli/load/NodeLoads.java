package io.mirach.cli.load;

import io.mirach.admin.AdminClient;
import io.mirach.admin.GatewayView;
import io.mirach.admin.NodeSummary;
import io.mirach.cli.CliClock;
import io.mirach.load.MetricsPage;
import io.mirach.load.NodeLoad;
import io.mirach.protocol.HttpEndpoint;
import io.mirach.tls.Credentials;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** What nodes or gateways did between one look and the next. Confined to one thread; blocks. */
final class NodeLoads {
    /**
     * One that could not be counted in.
     *
     * @param problem completes a sentence that begins with its name
     */
    record Missing(String node, String problem) {}

    /** All of them. */
    record Look(List<NodeLoad> nodes, List<Missing> missing) {}

    private record Earlier(MetricsPage page, long nanos) {}

    /** Says which processes there are; asked before each look. */
    interface Census {
        /**
         * @param addresses to be filled: where processes serve metrics, by name
         * @param missing to be filled: those that need not be asked
         */
        void take(Map<String, HttpEndpoint> addresses, List<Missing> missing);
    }

    private final Census census;

    private final CliClock clock;
    private final MetricsClient metrics;
    private final Map<String, Earlier> earlier = new HashMap<>();

    private NodeLoads(Credentials credentials, Census census, CliClock clock) {
        this.metrics = new MetricsClient(credentials);
        this.census = census;

        this.clock = clock;
    }

    /** Those of all nodes. */
    static NodeLoads ofNodes(AdminClient client, CliClock clock) {
        return new NodeLoads(
                client.credentials(),
                (addresses, missing) -> nodes(client, addresses, missing),
                clock);
    }

    private static void nodes(
            AdminClient client, Map<String, HttpEndpoint> addresses, List<Missing> missing) {
        for (NodeSummary node : client.nodes()) {
            if (node.state() == NodeSummary.State.UP) {
                addresses.put(node.name(), HttpEndpoint.parse(node.httpAddress()));
            } else {
                missing.add(new Missing(node.name(), "is down"));
            }
        }
    }

    /** Those of the gateways that have a volume attached, or had it at an earlier look. */
    static NodeLoads ofGateways(String volume, AdminClient client, CliClock clock) {
        Map<String, HttpEndpoint> known = new TreeMap<>();
        return new NodeLoads(
                // No token is shown to a hypervisor, which may have been taken over.
                Credentials.NONE,
                (addresses, missing) -> {
                    gateways(volume, client, known, missing);
                    addresses.putAll(known);
                },
                clock);
    }

    private static void gateways(
            String volume,
            AdminClient client,
            Map<String, HttpEndpoint> addresses,
            List<Missing> missing) {
        for (GatewayView gateway : client.gateways()) {
            if (!gateway.volumes().contains(volume)) {
                continue;
            }
            if (gateway.httpAddress().isPresent()) {
                addresses.put(
                        gateway.name(), HttpEndpoint.parse(gateway.httpAddress().orElseThrow()));
            } else {
                missing.add(new Missing(gateway.name(), "has no http-address"));
            }
        }
    }

    /** What came since the look before; the first one has nothing to compare with. */
    Look look() throws InterruptedException {
        Map<String, HttpEndpoint> addresses = new TreeMap<>();
        List<Missing> missing = new ArrayList<>();
        census.take(addresses, missing);
        List<NodeLoad> loads = new ArrayList<>();
        Map<String, MetricsClient.Answer> answers = metrics.ask(addresses);
        long now = clock.nanoTime();
        answers.forEach(
                (node, answer) -> {
                    Earlier before = earlier.remove(node);
                    if (!answer.failure().isEmpty()) {
                        missing.add(new Missing(node, answer.failure()));

                    } else {
                        earlier.put(node, new Earlier(answer.page(), now));
                        if (before == null) {
                            missing.add(new Missing(node, "has answered for the first time"));
                        } else {
                            loads.add(
                                    new NodeLoad(
                                            node,
                                            (now - before.nanos()) / 1e9,
                                            answer.page().since(before.page())));
                        }
                    }
                });
        return new Look(loads, missing);
    }
}
