package io.mirach.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.model.Attachment.Mode;
import io.mirach.model.Migration;
import io.mirach.model.Snapshot;
import io.mirach.nbd.ExportDescription;
import io.mirach.nbd.SessionClient;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.cluster.EndedExport;
import io.mirach.protocol.cluster.MapScope;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class GatewayExportsTest {
    private final FakeCluster cluster = new FakeCluster();

    @BeforeEach
    void addVolumes() {
        cluster.addVolume("alpha");
        cluster.addVolume("beta");
    }

    private GatewayExports exports(boolean autoAttach) {
        GatewayExports exports =
                new GatewayExports(cluster, "gw", autoAttach, new GatewayMetrics(), Runnable::run);
        cluster.onImage(exports::follow);
        return exports;
    }

    @Test
    void autoAttachListsEveryVolumeAndAttachesNone() {
        GatewayExports exports = exports(true);
        try (SessionClient client = new SessionClient(exports)) {
            assertThat(client.list()).containsExactly("alpha", "beta");
        }
        try (SessionClient client = new SessionClient(exports)) {
            assertThat(client.knows("beta")).isTrue();
        }
        assertThat(cluster.events()).isEmpty();
    }

    @Test
    void aListOfSeveralPagesHasEachVolumeOnce() {
        for (int i = 2; i < 2 * MapScope.PAGE_VOLUMES; i++) {
            cluster.addVolume("vm" + i);
        }
        try (SessionClient client = new SessionClient(exports(true))) {
            assertThat(client.list())
                    .hasSize(2 * MapScope.PAGE_VOLUMES)
                    .isSorted()
                    .doesNotHaveDuplicates();
        }
    }

    @Test
    void withoutAutoAttachOnlyOrderedVolumesAreOffered() {
        GatewayExports exports = exports(false);
        cluster.order("beta", "gw", Mode.READ_WRITE);
        cluster.order("alpha", "another", Mode.READ_WRITE);
        try (SessionClient client = new SessionClient(exports)) {
            assertThat(client.list()).containsExactly("beta");
        }
        try (SessionClient client = new SessionClient(exports)) {
            client.go("alpha");
            assertThat(client.refusal()).contains("no export named 'alpha'");
        }
    }

    @Test
    void aVolumeMadeAMomentAgoIsOfferedThoughTheMapHereIsOlder() {
        GatewayExports exports = exports(true);
        cluster.addVolumeUnseen("fresh");
        try (SessionClient client = SessionClient.transmitting(exports, "fresh", true)) {
            assertThat(client.read(0, 1)).containsExactly(0);
        }
    }

    @Test
    void withoutAMetaLeaderAnUnknownNameIsNotSaidToBeMissing() {
        GatewayExports exports = exports(true);
        cluster.setUnreachable(true);
        try (SessionClient client = new SessionClient(exports)) {
            client.go("fresh");
            assertThat(client.refusal()).contains("UNREACHABLE").doesNotContain("no export");
        }
    }

    @Test
    void theFirstSessionAttachesAndTheLastDetaches() {
        GatewayExports exports = exports(true);
        SessionClient first = SessionClient.transmitting(exports, "alpha", true);
        SessionClient second = SessionClient.transmitting(exports, "alpha", true);
        assertThat(cluster.events()).containsExactly("attach alpha READ_WRITE");
        first.write(5, (byte) 9);
        assertThat(second.read(4, 3)).containsExactly(0, 9, 0);
        first.disconnect();
        assertThat(cluster.events()).hasSize(1);
        second.disconnect();
        assertThat(cluster.events()).containsExactly("attach alpha READ_WRITE", "detach alpha");
        try (SessionClient third = SessionClient.transmitting(exports, "alpha", true)) {
            assertThat(third.read(0, 1)).containsExactly(0);
        }
        assertThat(cluster.events()).hasSize(4);
    }

    @Test
    void anOrderAttachesAtOnceAndKeepsAttachedWithoutSessions() {
        GatewayExports exports = exports(false);
        cluster.order("alpha", "gw", Mode.READ_WRITE);
        assertThat(cluster.events()).containsExactly("attach alpha READ_WRITE");
        SessionClient.transmitting(exports, "alpha", true).disconnect();
        assertThat(cluster.events()).hasSize(1);
    }

    @Test
    void theEndOfAnOrderEndsItsSessionsAndDetaches() {
        GatewayExports exports = exports(false);
        cluster.order("alpha", "gw", Mode.READ_WRITE);
        SessionClient client = SessionClient.transmitting(exports, "alpha", true);
        cluster.withdraw("alpha");
        assertThat(client.isClosed()).isTrue();
        assertThat(cluster.events()).containsExactly("attach alpha READ_WRITE", "detach alpha");
        try (SessionClient late = new SessionClient(exports)) {
            assertThat(late.list()).isEmpty();
        }
        cluster.order("alpha", "gw", Mode.READ_WRITE);
        assertThat(cluster.events()).hasSize(3);
    }

    @Test
    void anotherModeAttachesAnew() {
        GatewayExports exports = exports(false);
        cluster.order("alpha", "gw", Mode.READ_WRITE);
        SessionClient writer = SessionClient.transmitting(exports, "alpha", true);
        cluster.order("alpha", "gw", Mode.READ_ONLY);
        assertThat(writer.isClosed()).isTrue();
        assertThat(cluster.events())
                .containsExactly(
                        "attach alpha READ_WRITE", "detach alpha", "attach alpha READ_ONLY");
        try (SessionClient reader = SessionClient.transmitting(exports, "alpha", true)) {
            assertThat(reader.write(0, (byte) 1).errno()).isEqualTo(1);
        }
    }

    @Test
    void sessionsThatBeganWithAnotherSizeEndOnlyByWish() {
        GatewayExports exports = exports(false);
        cluster.order("alpha", "gw", Mode.READ_WRITE);
        SessionClient client = SessionClient.transmitting(exports, "alpha", true);
        cluster.resize("alpha", 2 * FakeCluster.SIZE_BYTES, false);
        assertThat(client.read(0, 1)).containsExactly(0);
        cluster.resize("alpha", 3 * FakeCluster.SIZE_BYTES, true);
        assertThat(client.isClosed()).isTrue();
        assertThat(cluster.events()).as("it stays attached").hasSize(1);
    }

    @Test
    void aDeletedVolumeIsServedNoMore() {
        GatewayExports exports = exports(true);
        SessionClient client = SessionClient.transmitting(exports, "alpha", true);
        cluster.deleteVolume("alpha");
        assertThat(client.isClosed()).isTrue();
        try (SessionClient other = new SessionClient(exports)) {
            assertThat(other.list()).containsExactly("beta");
        }
    }

    @Test
    void aVolumeInUseIsRefusedAndTheOrderIsTriedAgain() {
        cluster.failAttaches(ErrorCode.VOLUME_IN_USE);
        GatewayExports exports = exports(false);
        cluster.order("alpha", "gw", Mode.READ_WRITE);
        try (SessionClient client = new SessionClient(exports)) {
            client.go("alpha");
            assertThat(client.refusal()).isEqualTo("VOLUME_IN_USE: attached by another");
        }
        cluster.failAttaches(ErrorCode.OK);
        exports.retryOrders();
        assertThat(cluster.events()).containsExactly("attach alpha READ_WRITE");
        exports.retryOrders();
        assertThat(cluster.events()).hasSize(1);
    }

    @Test
    void fencingClosesTheExportAndLeavesOthersAlone() {
        GatewayExports exports = exports(false);
        cluster.order("alpha", "gw", Mode.READ_WRITE);
        cluster.order("beta", "gw", Mode.READ_WRITE);
        SessionClient alpha = SessionClient.transmitting(exports, "alpha", true);
        try (SessionClient beta = SessionClient.transmitting(exports, "beta", true)) {
            cluster.content("alpha").fence();
            assertThat(alpha.isClosed()).isTrue();
            assertThat(beta.write(0, (byte) 1).errno()).isZero();
        }
        // Attaching again by itself would fence the one that replaced it.
        exports.retryOrders();
        assertThat(cluster.events()).hasSize(2);
        try (SessionClient late = new SessionClient(exports)) {
            assertThat(late.list()).containsExactly("beta");
        }
        cluster.withdraw("alpha");
        cluster.order("alpha", "gw", Mode.READ_WRITE);
        assertThat(cluster.events()).hasSize(3).last().isEqualTo("attach alpha READ_WRITE");
    }

    @Test
    void aClientThatLeavesWhileItsVolumeIsAttachedLeavesNothingAttached() {
        GatewayExports exports = exports(true);
        cluster.holdAttaches();
        SessionClient client = new SessionClient(exports);
        client.go("alpha");
        client.close();
        cluster.releaseAttaches();
        client.runPending();
        assertThat(cluster.events()).containsExactly("attach alpha READ_WRITE", "detach alpha");
    }

    @Test
    void anOrderThatEndsWhileItIsCarriedOutIsUndone() {
        GatewayExports exports = exports(false);
        cluster.holdAttaches();
        cluster.order("alpha", "gw", Mode.READ_WRITE);
        SessionClient client = new SessionClient(exports);
        client.go("alpha");
        cluster.withdraw("alpha");
        cluster.releaseAttaches();
        assertThat(client.refusal()).startsWith("NOT_ATTACHED");
        client.close();
        assertThat(cluster.events()).containsExactly("attach alpha READ_WRITE", "detach alpha");
    }

    @Test
    void leftoversOfAFormerLifeAreGivenBack() {
        cluster.leaveAttachment("alpha", "gw", Mode.READ_WRITE);
        cluster.leaveAttachment("beta", "another", Mode.READ_WRITE);
        GatewayExports exports = exports(true);
        exports.releaseLeftovers(Runnable::run);
        assertThat(cluster.events()).containsExactly("attach alpha READ_WRITE", "detach alpha");
    }

    @Test
    void aClientThatComesBackDuringThatKeepsTheVolumeAttached() {
        cluster.leaveAttachment("alpha", "gw", Mode.READ_WRITE);
        GatewayExports exports = exports(true);
        cluster.holdAttaches();
        exports.releaseLeftovers(Runnable::run);
        SessionClient client = new SessionClient(exports);
        client.go("alpha");
        cluster.releaseAttaches();
        client.runPending();
        assertThat(cluster.events()).containsExactly("attach alpha READ_WRITE");
        client.close();
        assertThat(cluster.events()).hasSize(2);
    }

    @Test
    void closingDetachesWhatClientsAttachedAndKeepsWhatIsOrdered() {
        GatewayExports exports = exports(true);
        cluster.order("beta", "gw", Mode.READ_WRITE);
        SessionClient client = SessionClient.transmitting(exports, "alpha", true);
        exports.refuseOpens();
        try (SessionClient late = new SessionClient(exports)) {
            late.go("alpha");
            assertThat(late.refusal()).startsWith("SHUTTING_DOWN");
        }
        assertThat(exports.close()).isCompleted();
        assertThat(cluster.events())
                .containsExactly(
                        "attach beta READ_WRITE", "attach alpha READ_WRITE", "detach alpha");
        client.close();
    }

    @Test
    void aLeftoverIsResumedInTheModeThatItHad() {
        cluster.leaveAttachment("alpha", "gw", Mode.SHARED);
        GatewayExports exports = exports(true);
        exports.releaseLeftovers(Runnable::run);
        assertThat(cluster.events()).containsExactly("attach alpha SHARED", "detach alpha");
    }

    @Test
    void whatWasTakenIsToldUntilItIsOfferedAgain() {
        GatewayExports exports = exports(false);
        cluster.order("alpha", "gw", Mode.READ_WRITE);
        assertThat(exports.ended()).isEmpty();
        cluster.content("alpha").fence();
        // Its order goes with it.
        cluster.withdraw("alpha");
        assertThat(exports.ended())
                .containsExactly(new EndedExport("alpha", "FENCED: another attached it"));
        cluster.order("alpha", "gw", Mode.READ_WRITE);
        assertThat(exports.ended()).isEmpty();
        assertThat(cluster.events()).hasSize(2);
    }

    @Test
    void theSourceOfAFinishedMigrationHasLostNothing() {
        GatewayExports exports = exports(false);
        cluster.order("alpha", "gw", Mode.READ_WRITE);
        cluster.migrate("alpha", Optional.of(new Migration(1, "gw", "next", 1)));
        cluster.content("alpha").fence();
        assertThat(exports.ended()).isEmpty();
    }

    @Test
    void aSourceWithoutAnOrderKeepsTheVolumeUntilItsMigrationEnds() {
        cluster.leaveAttachment("alpha", "gw", Mode.READ_WRITE);
        cluster.migrate("alpha", Optional.of(new Migration(1, "gw", "next", 1)));
        GatewayExports exports = exports(true);
        exports.releaseLeftovers(Runnable::run);
        SessionClient.transmitting(exports, "alpha", true).disconnect();
        assertThat(cluster.events()).containsExactly("attach alpha READ_WRITE");

        cluster.migrate("alpha", Optional.empty());
        assertThat(cluster.events()).endsWith("detach alpha");
    }

    @Test
    void anExportIsGoneAtOnceAndWhyIsToldOnceItIsKnown() {
        GatewayExports exports = exports(false);
        cluster.order("alpha", "gw", Mode.READ_WRITE);
        cluster.content("alpha").fenceUnexplained("not admitted");
        assertThat(exports.ended())
                .containsExactly(new EndedExport("alpha", "FENCED: not admitted"));
        cluster.content("alpha").explain("another attached it");
        assertThat(exports.ended())
                .containsExactly(new EndedExport("alpha", "FENCED: another attached it"));
    }

    @Test
    void anOrderThatIsGivenAgainAttachesWhatWasTaken() {
        GatewayExports exports = exports(false);
        cluster.order("alpha", "gw", Mode.READ_WRITE);
        cluster.content("alpha").fence();
        exports.retryOrders();
        assertThat(cluster.events()).hasSize(1);
        // The map in between, without the order, may never have been seen.
        cluster.order("alpha", "gw", Mode.READ_WRITE);
        assertThat(cluster.events()).hasSize(2);
        // While it is attached, another order in the same mode disturbs nobody.
        cluster.order("alpha", "gw", Mode.READ_WRITE);
        assertThat(cluster.events()).hasSize(2);
    }

    @Test
    void snapshotsAreReadOnlyExportsAndAttachNothing() {
        GatewayExports exports = exports(true);
        cluster.addSnapshot("beta", "monday", Snapshot.State.READY);
        cluster.addSnapshot("beta", "tuesday", Snapshot.State.DROPPED);
        cluster.addSnapshot("beta", "wednesday", Snapshot.State.READY);
        cluster.addSnapshot("beta", "thursday", Snapshot.State.SEALING);
        try (SessionClient client = new SessionClient(exports)) {
            assertThat(client.list())
                    .containsExactly("alpha", "beta", "beta@monday", "beta@wednesday");
        }
        for (String name : List.of("beta@tuesday", "beta@thursday", "beta@", "none@monday")) {
            try (SessionClient client = new SessionClient(exports)) {
                assertThat(client.knows(name)).as(name).isFalse();
            }
        }
        assertThat(cluster.events()).isEmpty();
        try (SessionClient client = SessionClient.transmitting(exports, "beta@monday", true)) {
            assertThat(client.read(0, 1)).containsExactly(0);
        }
        assertThat(cluster.events()).containsExactly("open beta@monday", "close beta@monday");
    }

    @Test
    void anExportIsComparedWithTheSnapshotsOfItsVolume() {
        GatewayExports exports = exports(true);
        cluster.addSnapshot("alpha", "other", Snapshot.State.READY);
        cluster.addSnapshot("beta", "monday", Snapshot.State.READY);
        cluster.addSnapshot("beta", "tuesday", Snapshot.State.DROPPED);
        cluster.addSnapshot("beta", "wednesday", Snapshot.State.READY);
        assertThat(bitmaps(exports, "beta")).containsExactly("monday", "wednesday");
        assertThat(bitmaps(exports, "beta@monday")).containsExactly("wednesday");
        assertThat(cluster.events()).isEmpty();
    }

    private static List<String> bitmaps(GatewayExports exports, String name) {
        return exports.describeWithBitmaps(name, false).join().orElseThrow().bitmaps().stream()
                .map(ExportDescription.DirtyBitmap::name)
                .toList();
    }

    /** Deleted, restored by another name, and made anew, while the map here stood still. */
    @Test
    void aVolumeIsServedByWhatItIsAndNotByTheNameThatItHad() {
        GatewayExports exports = exports(true);
        cluster.replaceUnseen("alpha", "alpha-old");
        try (SessionClient now = SessionClient.transmitting(exports, "alpha", true);
                SessionClient old = SessionClient.transmitting(exports, "alpha-old", true)) {
            assertThat(cluster.events())
                    .containsExactly("attach alpha READ_WRITE", "attach alpha-old READ_WRITE");
            assertThat(now.write(0, (byte) 1).errno()).isZero();
            assertThat(old.read(0, 1)).containsExactly(0);
        }
    }

    @Test
    void anOrderedVolumeThatHasAnotherNameIsAttachedByWhatItIs() {
        GatewayExports exports = exports(false);
        cluster.failAttaches(ErrorCode.VOLUME_IN_USE);
        cluster.order("alpha", "gw", Mode.READ_WRITE);
        cluster.failAttaches(ErrorCode.OK);
        cluster.replaceUnseen("alpha", "alpha-old");
        exports.retryOrders();
        assertThat(cluster.events()).containsExactly("attach alpha-old READ_WRITE");
    }

    @Test
    void snapshotsOfVolumesThatAreServedElsewhereAreNotOffered() {
        GatewayExports exports = exports(false);
        cluster.addSnapshot("alpha", "monday", Snapshot.State.READY);
        cluster.addSnapshot("beta", "monday", Snapshot.State.READY);
        cluster.order("beta", "gw", Mode.READ_WRITE);
        try (SessionClient client = new SessionClient(exports)) {
            assertThat(client.list()).containsExactly("beta", "beta@monday");
        }
        try (SessionClient client = new SessionClient(exports)) {
            client.go("alpha@monday");
            assertThat(client.refusal()).contains("no export named 'alpha@monday'");
        }
    }

    @Test
    void aSnapshotNeverHasTheSizeOfAnEarlierOneOfItsName() {
        GatewayExports exports = exports(true);
        cluster.addSnapshot("beta", "nightly", Snapshot.State.READY);
        cluster.retakeUnseen("beta", "nightly");
        assertThat(exports.describe("beta@nightly").join().orElseThrow().sizeBytes())
                .isEqualTo(FakeCluster.SIZE_BYTES);
        cluster.retakeUnseen("beta", "nightly");
        assertThat(exports.open("beta@nightly").join().description().sizeBytes())
                .isEqualTo(2 * FakeCluster.SIZE_BYTES);
        cluster.beforeOpening(() -> cluster.retakeUnseen("beta", "nightly"));
        assertThatThrownBy(exports.open("beta@nightly")::join).hasMessageContaining("replaced");
    }

    @Test
    void theSessionOfASnapshotEndsWithIt() {
        GatewayExports exports = exports(true);
        cluster.addSnapshot("beta", "monday", Snapshot.State.READY);
        try (SessionClient client = SessionClient.transmitting(exports, "beta@monday", true)) {
            cluster.openedSnapshot().delete();
            client.runPending();
            assertThat(client.isClosed()).isTrue();
        }
    }

    @Test
    void aClientsVolumeIsAttachedBeforeTheRestOfManyThatAreAssigned() {
        int count = Backlog.AT_ONCE + 20;
        for (int n = 0; n < count; n++) {
            cluster.addVolume("vm" + n);
            cluster.order("vm" + n, "gw", Mode.READ_WRITE);
        }
        cluster.holdAttaches();
        Queue<Runnable> thread = new ConcurrentLinkedQueue<>();
        GatewayExports exports =
                new GatewayExports(cluster, "gw", true, new GatewayMetrics(), thread::add);
        cluster.onImage(exports::follow);
        exports.retryOrders();
        try (SessionClient client = new SessionClient(exports)) {
            client.go("beta");
            cluster.releaseAttaches();
            assertThat(cluster.events())
                    .hasSize(Backlog.AT_ONCE + 1)
                    .endsWith("attach beta READ_WRITE");

            while (!thread.isEmpty()) {
                thread.remove().run();
            }
            assertThat(cluster.events()).hasSize(count + 1).doesNotHaveDuplicates();
        }
    }
}
