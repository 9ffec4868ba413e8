package io.mirach.ops.csi;

import static io.grpc.Status.Code.ALREADY_EXISTS;
import static io.grpc.Status.Code.FAILED_PRECONDITION;
import static io.grpc.Status.Code.INVALID_ARGUMENT;
import static io.grpc.Status.Code.NOT_FOUND;
import static io.grpc.Status.Code.RESOURCE_EXHAUSTED;
import static io.mirach.ops.csi.CsiCaller.EXT4;
import static io.mirach.ops.csi.CsiCaller.MIB;
import static io.mirach.ops.csi.CsiCaller.creation;
import static io.mirach.ops.csi.CsiCaller.deletion;
import static io.mirach.ops.csi.CsiCaller.modification;
import static io.mirach.ops.csi.CsiCaller.mount;
import static io.mirach.ops.csi.CsiCaller.source;
import static io.mirach.ops.csi.CsiCaller.withdrawal;
import static io.mirach.ops.csi.CsiCluster.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.admin.move.MoveClient;
import io.mirach.admin.move.VolumeMoveView;
import io.mirach.admin.pool.PoolClient;
import io.mirach.model.Layout;
import io.mirach.ops.csi.rpc.NodeId;
import io.mirach.ops.csi.wire.CreateVolumeRequest;
import io.mirach.ops.csi.wire.DeleteSnapshotRequest;
import io.mirach.ops.csi.wire.GetCapacityRequest;
import io.mirach.ops.csi.wire.GetCapacityResponse;
import io.mirach.ops.csi.wire.VolumeCapability.Mode;
import java.util.List;

/** Storage classes and volume attributes classes that name a pool. */
record PooledClaims(CsiCluster cluster, CsiCaller csi, NodeId node) {
    void check() {
        cluster.asRoot(2, "pool create fast --placement-groups 1 --max-bytes 64MiB");
        await().atMost(LIMIT).until(() -> new PoolClient(cluster.root()).one("fast").ready());
        CreateVolumeRequest.Builder request =
                creation("pooled", 8 * MIB).putParameters("pool", "fast");
        String volume = csi.create(request).getVolumeId();
        assertThat(cluster.root().volume(volume).pool()).isEqualTo("fast");
        assertThat(csi.create(request).getVolumeId()).isEqualTo(volume);
        csi.refuses(request.clearParameters(), ALREADY_EXISTS, "pool");
        csi.refuses(creation("x", MIB).putParameters("pool", "none"), INVALID_ARGUMENT, "none");

        GetCapacityRequest.Builder space =
                GetCapacityRequest.newBuilder()
                        .putParameters("pool", "fast")
                        .addVolumeCapabilities(mount("", Mode.UNKNOWN));
        GetCapacityResponse none = GetCapacityResponse.getDefaultInstance();
        assertThat(csi.call(space, none).getAvailableCapacity()).isEqualTo(56 * MIB);
        space.addVolumeCapabilities(mount("ntfs", Mode.SINGLE_NODE_WRITER));
        assertThat(csi.call(space, none)).isEqualTo(none);
        csi.refuses(space.putParameters("pool", "none"), INVALID_ARGUMENT, "none");

        String snapshot = csi.snapshot(volume, "pooled snapshot").getSnapshotId();
        csi.call(deletion(volume));
        CreateVolumeRequest.Builder clone =
                creation("pooled clone", 0).setVolumeContentSource(source(snapshot));
        String restored = csi.create(clone.putParameters("pool", "fast")).getVolumeId();
        assertThat(cluster.root().volume(restored).pool()).isEqualTo("fast");
        assertThat(cluster.root().volume(restored).parent()).isPresent();
        csi.call(deletion(restored));
        csi.call(DeleteSnapshotRequest.newBuilder().setSnapshotId(snapshot));

        checkRefusals();
        checkMoves();
    }

    private void checkRefusals() {
        String volume = csi.create(creation("too large", 65 * MIB)).getVolumeId();
        csi.refuses(modification("", "fast"), INVALID_ARGUMENT, "id");
        csi.refuses(modification("none", "fast"), NOT_FOUND, "none");
        csi.refuses(modification(volume, "none"), INVALID_ARGUMENT, "none");
        csi.refuses(modification(volume, "No name"), INVALID_ARGUMENT, "pool");
        csi.refuses(
                modification(volume, "fast").putAttributes("readIops", "1"),
                INVALID_ARGUMENT,
                "have pool");
        csi.refuses(modification(volume, "fast"), FAILED_PRECONDITION, "OVER_QUOTA");

        CreateVolumeRequest.Builder clone =
                creation("its clone", 0).setVolumeContentSource(source(volume));
        csi.refuses(clone.clone().putAttributes("pool", "fast"), RESOURCE_EXHAUSTED, "OVER_QUOTA");
        csi.refuses(clone.clone().putAttributes("pool", "none"), INVALID_ARGUMENT, "none");
        // ALREADY_EXISTS, if a refusal had left one.
        String child = csi.create(clone).getVolumeId();
        csi.refuses(modification(volume, "fast"), FAILED_PRECONDITION, "HAS_CLONES");
        csi.call(modification(volume, "default"));
        csi.call(deletion(child));
        csi.call(deletion(volume));
    }

    private void checkMoves() {
        CreateVolumeRequest.Builder request = creation("moved", 8 * MIB);
        String volume = csi.create(request).getVolumeId();
        csi.publish(volume, node, EXT4);
        String snapshot = csi.snapshot(volume, "before the move").getSnapshotId();
        CreateVolumeRequest.Builder restore =
                creation("restored", 0).setVolumeContentSource(source(snapshot));

        PoolClient pools = new PoolClient(cluster.root());
        pools.setLevelling(Layout.Levelling.PAUSED);
        try {
            for (String pool : List.of("fast", "default", "fast", "fast")) {
                csi.call(modification(volume, pool));
                assertThat(move(volume).to()).isEqualTo(pool);
            }
            csi.call(modification(volume, "default").clearAttributes());
            assertThat(move(volume).to()).isEqualTo("fast");
            csi.refuses(request, ALREADY_EXISTS, "pool");
            assertThat(csi.create(request.putAttributes("pool", "fast")).getVolumeId())
                    .isEqualTo(volume);
            // It would move along, and end in another pool than its class names.
            csi.refuses(restore, FAILED_PRECONDITION, "is moving to pool fast");
        } finally {
            pools.setLevelling(Layout.Levelling.ON);
        }
        awaitIn("fast", volume);
        assertThat(cluster.root().volume(volume).hosts()).hasSize(1);

        String restored = csi.create(restore).getVolumeId();
        assertThat(csi.create(restore).getVolumeId()).isEqualTo(restored);
        awaitIn("default", restored);
        assertThat(cluster.root().volume(volume).pool()).isEqualTo("fast");

        CreateVolumeRequest.Builder both =
                creation("both classes", MIB).putParameters("pool", "default");
        String made = csi.create(both.putAttributes("pool", "fast")).getVolumeId();
        assertThat(cluster.root().volume(made).pool()).isEqualTo("fast");
        csi.call(withdrawal(volume, node));
        List.of(made, restored, volume).forEach(each -> csi.call(deletion(each)));
        csi.call(DeleteSnapshotRequest.newBuilder().setSnapshotId(snapshot));
    }

    private VolumeMoveView move(String volume) {
        return new MoveClient(cluster.root()).status(volume);
    }

    private void awaitIn(String pool, String volume) {
        await().atMost(LIMIT).until(() -> move(volume).state() == VolumeMoveView.State.DONE);
        assertThat(cluster.root().volume(volume).pool()).isEqualTo(pool);
    }
}
