package io.mirach.server.cluster;

import static io.mirach.server.TestRecords.bareImage;
import static io.mirach.server.TestRecords.nodeOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.ClusterImage;
import io.mirach.model.DataDir;
import io.mirach.model.NodeDuty;
import io.mirach.model.StorageNode;
import io.mirach.server.metadata.MetaFixtures;
import io.mirach.server.metadata.NodeCommand;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class NodeUpdatesTest {
    private static final StorageNode HEARD = MetaFixtures.node(1);

    private static ClusterImage with(NodeDuty duty) {
        return MetaFixtures.after(
                        MetaFixtures.form(),
                        new NodeCommand.SetDuty(HEARD.name(), NodeDuty.FULL, duty))
                .image()
                .orElseThrow();
    }

    private static StorageNode at(String httpAddress, List<DataDir> dirs) {
        return nodeOf(
                HEARD.name(),
                dirs,
                HEARD.nativeAddress(),
                httpAddress,
                HEARD.zone(),
                HEARD.rack(),
                Map.of());
    }

    /** Each change that a heartbeat leads to is an entry of the log. */
    @Test
    void heartbeatsOfNodesThatAreAsTheyWereChangeNothing() {
        for (NodeDuty duty :
                List.of(
                        NodeDuty.FULL,
                        NodeDuty.FULL.inMaintenanceUntil(1_000),
                        NodeDuty.FULL.with(NodeDuty.State.DRAINING))) {
            assertThat(NodeUpdates.changed(with(duty), HEARD, known -> true))
                    .as("%s", duty)
                    .isEmpty();
        }
        assertThat(NodeUpdates.changed(with(NodeDuty.FULL), MetaFixtures.node(9), n -> true))
                .isEmpty();
    }

    @Test
    void nothingIsChangedBeforeThereIsAMap() {
        ClusterImage formed = with(NodeDuty.FULL);
        ClusterImage before =
                bareImage(
                        0,
                        formed.clusterId(),
                        formed.metaGroupId(),
                        formed.metaReplicas(),
                        formed.nodes(),
                        Map.of(),
                        Map.of(),
                        Map.of(),
                        Map.of());
        assertThat(NodeUpdates.changed(before, at("127.0.0.1:1", HEARD.dataDirs()), n -> true))
                .isEmpty();
    }

    @Test
    void newAddressesAreTakenOverAndNewDataDirsAreNot() {
        ClusterImage image = with(NodeDuty.FULL.with(NodeDuty.State.DRAINING));
        StorageNode moved = at("127.0.0.1:1", HEARD.dataDirs());
        assertThat(NodeUpdates.changed(image, moved, known -> false))
                .contains(new NodeCommand.UpdateNode(moved));
        StorageNode elsewhere =
                at(
                        "127.0.0.2:1",
                        List.of(new DataDir(HEARD.dataDirs().get(0).id(), "127.0.0.2:7")));
        assertThat(NodeUpdates.changed(image, elsewhere, known -> false)).isEmpty();
        assertThat(NodeUpdates.changed(image, elsewhere, known -> true))
                .contains(new NodeCommand.RelocateNode(elsewhere));
        StorageNode other = at("127.0.0.1:1", List.of(new DataDir(new UUID(7, 7), "127.0.0.1:7")));
        assertThat(NodeUpdates.changed(image, other, known -> true)).isEmpty();
    }
}
