package io.mirach.ops.csi.controller;

import io.grpc.Status;
import io.mirach.admin.AdminClient;
import io.mirach.admin.VolumeSettings;
import io.mirach.admin.VolumeView;
import io.mirach.admin.move.MoveClient;
import io.mirach.admin.move.MoveVolumeRequest;
import io.mirach.model.VolumeLabels;
import io.mirach.model.VolumeOptions;
import io.mirach.ops.csi.rpc.Fields;
import io.mirach.ops.csi.rpc.Rpc;
import io.mirach.ops.csi.rpc.Turns;
import io.mirach.ops.csi.wire.ControllerModifyVolumeRequest;
import io.mirach.protocol.MirachException;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Moves volumes to the pools that their classes name.
 *
 * <p>No call waits for the copying, which the cluster finishes by itself. While a modification is
 * in progress, the resizer does not pass on a newer class, so a move could not be taken back.
 */
record PoolChanges(Cluster cluster, Turns turns) {
    /** The pool that Kubernetes asked for last. A volume's view names the old one during a move. */
    static final String TAG = "csi-pool";

    static String askedFor(VolumeView volume) {
        return volume.labels().tags().getOrDefault(TAG, volume.pool());
    }

    void modify(ControllerModifyVolumeRequest request) throws InterruptedException {
        String name = Fields.volume(request.getVolumeId());
        Optional<String> pool = Parameters.poolOfAttributes(request.getAttributesMap());
        try (Turns.Turn turn = turns.take(name)) {
            cluster.call(
                    client -> {
                        VolumeView volume = client.volume(name);
                        pool.ifPresent(wanted -> modify(client, volume, wanted));
                        return volume;
                    });
        }
    }

    private static void modify(AdminClient client, VolumeView volume, String pool) {
        try {
            order(client, volume, pool);
        } catch (MirachException e) {
            Status status = Rpc.statusOf(e);
            // After RESOURCE_EXHAUSTED the resizer assumes an effect, and insists on this class.
            throw status.getCode() == Status.Code.RESOURCE_EXHAUSTED
                    ? Status.FAILED_PRECONDITION
                            .withDescription(status.getDescription())
                            .asRuntimeException()
                    : e;
        }
        if (volume.labels().has(TAG) && !askedFor(volume).equals(pool)) {
            var tag = new VolumeLabels.Change(Optional.empty(), Map.of(TAG, pool), List.of());
            client.changeVolume(
                    volume.name(),
                    new VolumeSettings(
                            Optional.empty(), Optional.of(tag), VolumeOptions.Change.NONE));
        }
    }

    /** Does nothing if the volume is in that pool or on its way there. */
    static void order(AdminClient client, VolumeView volume, String pool) {
        MoveClient moves = new MoveClient(client);
        if (!moves.status(volume.name()).to().equals(pool)) {
            // Not with its clones: they are other claims, with classes of their own.
            moves.move(volume.name(), new MoveVolumeRequest(pool, true, false));
        }
    }
}
