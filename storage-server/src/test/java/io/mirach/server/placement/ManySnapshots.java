package io.mirach.server.placement;

import io.mirach.model.ClusterImage;
import io.mirach.model.VolumeId;
import io.mirach.server.TestRecords;
import io.mirach.server.cluster.observation.NodeObservations;
import io.mirach.server.metadata.MetaFixtures;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.MetaTransition;
import io.mirach.server.metadata.SnapshotCommand;
import io.mirach.server.metadata.VolumeCommand;
import java.util.List;
import java.util.Map;

/** Spends the snapshot budget of node-1, which has memory for a single replica. */
public final class ManySnapshots {
    private ManySnapshots() {}

    static SnapshotBudget budget(ClusterImage image) {
        return new SnapshotBudget(image, Map.of("node-1", 1));
    }

    public static void hearSmallNode(NodeObservations seen, MetaState state) {
        seen.heard(
                TestRecords.heartbeat(
                                state.image().orElseThrow().nodes().get("node-1"),
                                List.of(),
                                List.of(),
                                List.of())
                        .with(TestRecords.run(1, List.of(), List.of(), 1)));
    }

    /** Adds volumes with 20 snapshots each. */
    public static MetaState upTo(int percent, MetaState first) {
        MetaState state = first;
        while (budget(state.image().orElseThrow()).nodesFrom(percent).isEmpty()) {
            MetaTransition created =
                    MetaTransition.apply(
                            state,
                            MetaFixtures.create("many-" + state.image().orElseThrow().version()));
            VolumeId id = new VolumeId(created.reply().orThrow().id());
            state = MetaTransition.apply(created.next(), new VolumeCommand.VolumeOpened(id)).next();
            for (int i = 0; i < 20; i++) {
                state =
                        MetaTransition.apply(
                                        state,
                                        new SnapshotCommand.CreateSnapshot(id, "s" + i, 0, false))
                                .next();
                var sealing = state.image().orElseThrow().volumes().get(id).sealing().orElseThrow();
                state =
                        MetaTransition.apply(
                                        state,
                                        new SnapshotCommand.LayerSealed(id, sealing.snapshot()))
                                .next();
            }
        }
        return state;
    }
}
