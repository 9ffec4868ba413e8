package io.mirach.cli.host;

import io.mirach.admin.ClusterView;
import io.mirach.admin.FakeAdminServer;
import io.mirach.admin.GatewayView;
import io.mirach.admin.HostOrderView;
import io.mirach.admin.VolumeView;
import io.mirach.cli.CliOnFakeServer;
import io.mirach.command.CommandProvider;
import io.mirach.host.FakeMachine;
import io.mirach.model.HostOrder;
import io.mirach.model.IoLimits;
import io.mirach.model.Pool;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeLabels;
import io.mirach.model.VolumeOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/** A host whose one disk is the volume with the id 5. */
abstract class CliOnFakeHost extends CliOnFakeServer {
    static final UUID CLUSTER = new UUID(1, 1);
    static final UUID NAMESPACE = HostOrder.namespace(CLUSTER, new VolumeId(5));
    static final String HOST = "nqn.2026-01.test:host";

    FakeMachine machine;

    @BeforeEach
    void makeMachine(@TempDir Path root) {
        machine = new FakeMachine(root, NAMESPACE);
        machine.put("/etc/nvme/hostnqn", HOST);
        machine.put("/etc/nvme/hostid", new UUID(0, 7).toString());
    }

    @Override
    protected List<CommandProvider> commands() {
        return List.of(new HostCommandProvider(machine));
    }

    static GatewayView gateway(String name, String host, String... uris) {
        return new GatewayView(
                name,
                host,
                List.of(),
                GatewayView.State.UP,
                0,
                List.of(),
                List.of(),
                Optional.empty(),
                List.of(uris),
                true);
    }

    static VolumeView volume(long id, String name, VolumeLabels labels, HostOrderView... orders) {
        return new VolumeView(
                id,
                name,
                1 << 30,
                4 << 20,
                OptionalLong.empty(),
                Volume.State.AVAILABLE,
                0,
                VolumeOptions.DEFAULT,
                List.of(1),
                List.of(),
                List.of(),
                0,
                IoLimits.NONE,
                Optional.empty(),
                labels,
                Optional.empty(),
                Optional.empty(),
                List.of(orders),
                Pool.DEFAULT,
                Optional.of("5.2"),
                Optional.empty());
    }

    /** Forgets the answers and calls so far. */
    FakeAdminServer clusterWith(GatewayView... gateways) throws IOException {
        stop();
        start();
        return server.on(
                        "GET /v1/cluster",
                        new ClusterView(
                                Optional.of(CLUSTER),
                                true,
                                Optional.empty(),
                                1,
                                List.of(),
                                List.of(),
                                Optional.empty()))
                .on("GET /v1/gateways", List.of(gateways));
    }
}
