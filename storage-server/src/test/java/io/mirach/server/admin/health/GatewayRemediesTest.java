package io.mirach.server.admin.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.StatusView.Reason;
import io.mirach.model.ClusterImage;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.VolumeId;
import io.mirach.server.TestRecords;
import io.mirach.server.admin.leader.ClusterReports;
import io.mirach.server.cluster.AttachmentTerms;
import io.mirach.server.cluster.observation.NodeObservations;
import io.mirach.server.maintenance.Scrubs;
import io.mirach.server.metadata.GroupCommand;
import io.mirach.server.metadata.MetaFixtures;
import io.mirach.server.metadata.VolumeCommand;
import io.mirach.server.metadata.move.SlotMoves;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** A gateway chooses its own name, and people paste remedies into a shell. */
class GatewayRemediesTest {
    @Test
    void aGatewaysNameStaysOneWord() {
        String name = "a $(b)";
        PlacementGroupId pg = new PlacementGroupId(1);
        var create =
                TestRecords.createVolume(
                        "db", 4 << 20, 4 << 20, Collections.nCopies(64, pg), 1000, false);
        ClusterImage image =
                MetaFixtures.after(
                                MetaFixtures.form(),
                                new GroupCommand.ActivateGroup(pg),
                                create,
                                new VolumeCommand.VolumeOpened(new VolumeId(1)),
                                MetaFixtures.attach(1, name, "proof"))
                        .image()
                        .orElseThrow()
                        .withGateways(Map.of(name, MetaFixtures.gateway(name)));
        AtomicLong nanos = new AtomicLong();
        NodeObservations seen = new NodeObservations(nanos::get, () -> 3);
        nanos.set(TimeUnit.HOURS.toNanos(1));
        var terms = new AttachmentTerms(AttachmentTerms.DEFAULT_TERM, nanos::get);
        var reports =
                new ClusterReports(
                        image, SlotMoves.NONE, seen, terms, group -> Scrubs.Progress.NONE, 0);

        assertThat(HealthReport.of(image, reports, Optional.empty()).reasons())
                .map(Reason::remedy)
                .contains("start it again, or mirach detach db --gateway 'a $(b)' --force");
    }
}
