package io.mirach.server.admin.health;

import static io.mirach.model.PathState.INACCESSIBLE;
import static io.mirach.model.PathState.NON_OPTIMIZED;
import static io.mirach.model.PathState.OPTIMIZED;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.HostOrderView;
import io.mirach.admin.HostOrderView.PathView;
import io.mirach.admin.StatusView.Reason;
import io.mirach.model.Attachment;
import io.mirach.model.ClusterImage;
import io.mirach.model.Epoch;
import io.mirach.model.Gateway;
import io.mirach.model.HostOrder;
import io.mirach.model.PathState;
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
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class PathFaultTest {
    private static final List<String> URIS = List.of("nvme://127.0.0.1:4420");
    private static final PathView SERVING = told("a", OPTIMIZED, true);
    private static final PathView DEAD_HOLDER =
            new PathView("dead", "h", URIS, true, Optional.empty(), false);

    private static PathView told(String gateway, PathState state, boolean connected) {
        return new PathView(gateway, "h", URIS, state == OPTIMIZED, Optional.of(state), connected);
    }

    private static HostOrderView order(String volume, PathView... paths) {
        return new HostOrderView(
                volume,
                "nqn.h",
                Attachment.Mode.READ_WRITE,
                "nqn.s",
                new UUID(0, 0),
                List.of(),
                List.of(paths),
                false);
    }

    private static List<Reason> reasons(HostOrderView... orders) {
        HealthReasons reasons = new HealthReasons();
        PathFault.report(PathFault.of(List.of(orders), name -> !name.equals("dead")), reasons);
        return reasons.sorted();
    }

    private static List<String> codes(PathView... paths) {
        return reasons(order("db", paths)).stream().map(Reason::code).toList();
    }

    @Test
    void aHostOnAllPathsOrOnNoneIsNoFault() {
        assertThat(codes(SERVING, told("b", NON_OPTIMIZED, true))).isEmpty();
        assertThat(codes(told("a", OPTIMIZED, false), told("b", NON_OPTIMIZED, false))).isEmpty();
        assertThat(codes(SERVING, new PathView("new", "h", URIS, false, Optional.empty(), false)))
                .isEmpty();
    }

    @Test
    void aSecondPathThatCannotTakeOverIsAFault() {
        assertThat(codes(SERVING, told("b", NON_OPTIMIZED, false))).containsExactly("PATH_UNUSED");
        assertThat(codes(SERVING, told("b", INACCESSIBLE, true))).containsExactly("PATH_DOWN");
        assertThat(codes(SERVING, new PathView("dead", "h", URIS, false, Optional.empty(), false)))
                .containsExactly("PATH_DOWN");
        assertThat(
                        codes(
                                SERVING,
                                new PathView(
                                        "b",
                                        "h",
                                        List.of(),
                                        false,
                                        Optional.of(NON_OPTIMIZED),
                                        false)))
                .containsExactly("PATH_DOWN");
    }

    @Test
    void aDeadHolderCutsOffOnlyAHostWithoutAnotherPath() {
        assertThat(codes(DEAD_HOLDER, told("b", NON_OPTIMIZED, true))).containsExactly("PATH_DOWN");
        assertThat(codes(DEAD_HOLDER, told("b", NON_OPTIMIZED, false)))
                .containsExactly("GATEWAY_DOWN");
        assertThat(codes(DEAD_HOLDER, told("b", INACCESSIBLE, true)))
                .containsExactly("GATEWAY_DOWN", "PATH_DOWN");
    }

    @Test
    void theHostsOfOneGatewayMakeOneReason() {
        assertThat(reasons(order("db", DEAD_HOLDER), order("web", DEAD_HOLDER)))
                .singleElement()
                .extracting(Reason::items)
                .isEqualTo(List.of("db for host nqn.h", "web for host nqn.h"));
    }

    @Test
    void clusterAndVolumeAdviseToDetachTheHostAndNotItsGateway() {
        PlacementGroupId pg = new PlacementGroupId(1);
        VolumeId db = new VolumeId(1);
        ClusterImage free =
                MetaFixtures.after(
                                MetaFixtures.form(),
                                new GroupCommand.ActivateGroup(pg),
                                TestRecords.createVolume(
                                        "db",
                                        4 << 20,
                                        4 << 20,
                                        Collections.nCopies(64, pg),
                                        1000,
                                        false),
                                new VolumeCommand.VolumeOpened(db))
                        .image()
                        .orElseThrow()
                        .withGateways(Map.of("a", new Gateway("a", "h", List.of(), URIS)));
        var mode = Attachment.Mode.READ_WRITE;
        var order =
                new HostOrder(
                        db,
                        "nqn.h",
                        mode,
                        new UUID(0, 0),
                        List.of(new HostOrder.Path("a", false)),
                        List.of(),
                        Optional.empty(),
                        Optional.empty());
        var held =
                new Attachment(
                        db,
                        new Epoch(1),
                        mode,
                        "a",
                        "h",
                        "proof",
                        Attachment.State.LIVE,
                        0,
                        "",
                        Optional.of("nqn.h"));
        ClusterImage image =
                free.with(
                        free.access()
                                .with(
                                        free.accessTo(db)
                                                .withHost(order)
                                                .withAttachments(List.of(held))));
        AtomicLong nanos = new AtomicLong();
        NodeObservations seen = new NodeObservations(nanos::get, () -> 3);
        nanos.set(TimeUnit.HOURS.toNanos(1));
        var terms = new AttachmentTerms(AttachmentTerms.DEFAULT_TERM, nanos::get);
        var reports =
                new ClusterReports(
                        image, SlotMoves.NONE, seen, terms, group -> Scrubs.Progress.NONE, 0);

        assertThat(HealthReport.of(image, reports, Optional.empty()).reasons())
                .filteredOn(reason -> reason.code().equals("GATEWAY_DOWN"))
                .map(Reason::remedy)
                .containsExactly(
                        "start it again, or fence the host: mirach detach db --host nqn.h");
        assertThat(new VolumeHealth(image, reports).problems(image.volumes().values()))
                .filteredOn(problem -> problem.code().equals("GATEWAY_DOWN"))
                .map(problem -> problem.remedy())
                .containsExactly("start the gateway, or detach the host");
    }
}
