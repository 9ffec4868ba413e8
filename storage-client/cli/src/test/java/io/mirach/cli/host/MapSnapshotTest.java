package io.mirach.cli.host;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.FakeAdminServer;
import io.mirach.admin.HostOrderView;
import io.mirach.admin.Routes;
import io.mirach.admin.SnapshotView;
import io.mirach.admin.VolumeView;
import io.mirach.cli.CliRun;
import io.mirach.config.HostName;
import io.mirach.model.Attachment;
import io.mirach.model.Snapshot;
import io.mirach.model.VolumeLabels;
import io.mirach.model.trust.Sha256;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class MapSnapshotTest extends CliOnFakeHost {
    private static final String NAME = "mapped-9-" + Sha256.ofText(HOST).substring(0, 16);
    private static final String SNAPSHOT = "GET /v1/volumes/db/snapshots/monday";
    private static final String LOOK = "GET /v1/volumes/" + NAME;
    private static final String CLONE = "POST /v1/volumes/db/clones";
    private static final String MAP = "POST /v1/volumes/" + NAME + "/hosts?wait=60s&revision=5.2";
    private static final String REVOKE =
            "DELETE /v1/volumes/" + NAME + "/hosts/" + HOST + "?revision=5.2";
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
                    List.of(),
                    false);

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
                Optional.empty(),
                false,
                false);
    }

    private static VolumeView volume(Map<String, String> tags, HostOrderView... orders) {
        return volume(5, NAME, tags, orders);
    }

    private static VolumeView volume(
            long id, String name, Map<String, String> tags, HostOrderView... orders) {
        return volume(id, name, new VolumeLabels("default", tags), orders);
    }

    private FakeAdminServer cluster() throws IOException {
        return clusterWith(gateway("near", HostName.find().orElseThrow(), "nvme://127.0.0.1:4420"))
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
                .on(LOOK, volume(4, NAME, TAGS))
                .on(LOOK, volume(TAGS))
                .refuse(DELETE, "FORBIDDEN", "no", "")
                .on(TRASH, "")
                .on(CLONE, volume(TAGS));
        assertThat(run("map", "db@monday").exitCode()).isZero();
        assertThat(changes()).containsExactly(DELETE, TRASH, CLONE, MAP);
        assertThat(server.received())
                .filteredOn(each -> List.of(TRASH, MAP).contains(each.call()))
                .extracting(each -> each.ifMatch().orElseThrow().replace("\"", ""))
                .containsExactly("4", "5");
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
