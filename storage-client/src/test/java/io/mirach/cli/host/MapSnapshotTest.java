package io.mirach.cli.host;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.ClusterView;
import io.mirach.admin.FakeAdminServer;
import io.mirach.admin.GatewayView;
import io.mirach.admin.HostOrderView;
import io.mirach.admin.Routes;
import io.mirach.admin.SnapshotView;
import io.mirach.admin.VolumeView;
import io.mirach.cli.CliOnFakeServer;
import io.mirach.cli.CliRun;
import io.mirach.cli.CommandProvider;
import io.mirach.config.HostName;
import io.mirach.host.FakeMachine;
import io.mirach.model.Attachment;
import io.mirach.model.HostOrder;
import io.mirach.model.IoLimits;
import io.mirach.model.Pool;
import io.mirach.model.Snapshot;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeLabels;
import io.mirach.model.trust.Sha256;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MapSnapshotTest extends CliOnFakeServer {
    private static final UUID CLUSTER = new UUID(1, 1);
    private static final UUID NAMESPACE = HostOrder.namespace(CLUSTER, new VolumeId(6));
    private static final String HOST = "nqn.2026-01.test:host";
    private static final String NAME = "mapped-9-" + Sha256.ofText(HOST).substring(0, 16);
    private static final String SNAPSHOT = "GET /v1/volumes/db/snapshots/monday";
    private static final String LOOK = "GET /v1/volumes/" + NAME;
    private static final String CLONE = "POST /v1/volumes/db/clones";
    private static final String MAP = "POST /v1/volumes/" + NAME + "/hosts?wait=60s";
    private static final String REVOKE = "DELETE /v1/volumes/" + NAME + "/hosts/" + HOST;
    private static final String DELETE = "DELETE " + Routes.deletion(NAME, true, false);
    private static final String TRASH = "DELETE " + Routes.deletion(NAME, false, false);
    private static final Map<String, String> TAGS = Map.of("mapped-snapshot", "db@monday");
    private static final HostOrderView ORDER =
            new HostOrderView(
                    NAME,
                    HOST,
                    Attachment.Mode.READ_ONLY,
                    "nqn.a",
                    NAMESPACE,
                    List.of(),
                    List.of());

    private FakeMachine machine;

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

    private static SnapshotView snapshot(long id, String... clones) {
        return new SnapshotView(
                "db",
                "monday",
                id,
                1 << 30,
                Snapshot.State.READY,
                0,
                null,
                List.of(clones),
                false,
                Optional.empty(),
                Optional.empty());
    }

    private static VolumeView volume(Map<String, String> tags, HostOrderView... orders) {
        return volume(6, NAME, tags, orders);
    }

    private static VolumeView volume(
            long id, String name, Map<String, String> tags, HostOrderView... orders) {
        return new VolumeView(
                id,
                name,
                1 << 30,
                4 << 20,
                OptionalLong.empty(),
                Volume.State.AVAILABLE,
                0,
                false,
                List.of(1),
                List.of(),
                List.of(),
                0,
                IoLimits.NONE,
                Optional.empty(),
                new VolumeLabels("default", tags),
                Optional.empty(),
                Optional.empty(),
                List.of(orders),
                Pool.DEFAULT,
                Optional.empty());
    }

    /** Forgets the answers and calls so far. */
    private FakeAdminServer cluster() throws IOException {
        stop();
        start();
        GatewayView gateway =
                new GatewayView(
                        "near",
                        HostName.find().orElseThrow(),
                        List.of(),
                        GatewayView.State.UP,
                        0,
                        List.of(),
                        List.of(),
                        Optional.empty(),
                        List.of("nvme://127.0.0.1:4420"));
        return server.on(
                        "GET /v1/cluster",
                        new ClusterView(
                                Optional.of(CLUSTER),
                                true,
                                Optional.empty(),
                                1,
                                List.of(),
                                List.of()))
                .on("GET /v1/gateways", List.of(gateway))
                .on(MAP, ORDER)
                .on(REVOKE, "");
    }

    private CliRun mapFirst() throws IOException {
        cluster()
                .on(SNAPSHOT, snapshot(9))
                .refuse(LOOK, "NO_SUCH_VOLUME", "none", "")
                .on(LOOK, volume(TAGS))
                .on(CLONE, volume(TAGS))
                .on(DELETE, "");
        return run("map", "db@monday");
    }

    private Stream<String> changes() {
        return server.calls().stream().filter(call -> !call.startsWith("GET"));
    }

    @Test
    void aSnapshotIsMappedAsAReadOnlyCloneThatUnmapDeletes() throws IOException {
        assertThat(mapFirst().out()).contains(NAMESPACE.toString());
        assertThat(changes()).containsExactly(CLONE, MAP);
        assertThat(server.received().toString()).contains("\"snapshot\":\"monday\"", "READ_ONLY");

        cluster().on(SNAPSHOT, snapshot(9, NAME)).on(LOOK, volume(TAGS, ORDER)).on(DELETE, "");
        assertThat(run("map", "db@monday").exitCode()).isZero();
        assertThat(run("unmap", "db@monday").out()).isEqualTo("snapshot db@monday is unmapped\n");
        assertThat(changes()).containsExactly(MAP, REVOKE, DELETE);
        assertThat(machine.all("subsysnqn")).isEmpty();
    }

    @Test
    void aFailedMapLeavesNoClone() throws IOException {
        machine.deadPorts.add("4420");
        assertThat(mapFirst().err()).contains("UNREACHABLE");
        assertThat(changes()).containsExactly(CLONE, MAP, REVOKE, DELETE);
    }

    @Test
    void aLeftoverIsReplacedAlsoByWhoMayOnlyTrashIt() throws IOException {
        cluster()
                .on(SNAPSHOT, snapshot(9, NAME))
                .on(LOOK, volume(5, NAME, TAGS))
                .on(LOOK, volume(TAGS))
                .refuse(DELETE, "FORBIDDEN", "no", "")
                .on(TRASH, "")
                .on(CLONE, volume(TAGS));
        assertThat(run("map", "db@monday").exitCode()).isZero();
        assertThat(changes()).containsExactly(DELETE, TRASH, CLONE, MAP);
        assertThat(server.received())
                .filteredOn(each -> List.of(TRASH, MAP).contains(each.call()))
                .extracting(each -> each.ifMatch().orElseThrow().replace("\"", ""))
                .containsExactly("5", "6");
    }

    @Test
    void unmapSparesACopyThatInheritedTheTag() throws IOException {
        String copy = "copy-of-" + NAME;
        cluster()
                .on(SNAPSHOT, snapshot(9))
                .refuse(LOOK, "NO_SUCH_VOLUME", "none", "")
                .on("GET /v1/volumes", List.of(volume(7, copy, TAGS)))
                .on(LOOK.replace(NAME, copy), volume(7, copy, TAGS))
                .on(REVOKE.replace(NAME, copy), "")
                .on(DELETE.replace(NAME, copy), "");
        assertThat(run("unmap", "db@monday").out()).contains("is not mapped here");
        assertThat(changes()).isEmpty();
    }

    @Test
    void anotherVolumeOfThatNameIsNeitherMappedNorDeleted() throws IOException {
        cluster()
                .on(SNAPSHOT, snapshot(9, NAME))
                .on(LOOK, volume(Map.of()))
                .on("GET /v1/volumes", List.of(volume(Map.of())))
                .refuse(CLONE, "VOLUME_EXISTS", "taken", "");
        assertThat(run("map", "db@monday").err()).contains("VOLUME_EXISTS");
        assertThat(run("unmap", "db@monday").out()).contains("is not mapped here");
        assertThat(changes()).containsExactly(CLONE);
    }

    @Test
    void aNewSnapshotOfTheSameNameWaitsUntilTheOldOneIsUnmapped() throws IOException {
        mapFirst();
        cluster()
                .on(SNAPSHOT, snapshot(10))
                .refuse(LOOK.replace("-9-", "-10-"), "NO_SUCH_VOLUME", "none", "")
                .on(LOOK, volume(TAGS, ORDER))
                .on("GET /v1/volumes", List.of(volume(TAGS, ORDER)))
                .on(DELETE, "");
        assertThat(run("map", "db@monday").err()).contains("an earlier mapping");
        assertThat(run("unmap", "db@monday").out()).contains("is unmapped");
        assertThat(changes()).containsExactly(REVOKE, DELETE);
    }

    @Test
    void aSnapshotCannotBeSharedForWriting() throws IOException {
        cluster();
        assertThat(run("map", "db@monday", "--shared").err()).contains("a snapshot is read-only");
        assertThat(changes()).isEmpty();
    }
}
