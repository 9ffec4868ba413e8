package io.mirach.ops.csi;

import static io.grpc.Status.Code.ABORTED;
import static io.grpc.Status.Code.ALREADY_EXISTS;
import static io.grpc.Status.Code.FAILED_PRECONDITION;
import static io.grpc.Status.Code.INVALID_ARGUMENT;
import static io.grpc.Status.Code.NOT_FOUND;
import static io.grpc.Status.Code.OK;
import static io.grpc.Status.Code.OUT_OF_RANGE;
import static io.grpc.Status.Code.RESOURCE_EXHAUSTED;
import static io.grpc.Status.Code.UNAUTHENTICATED;
import static io.mirach.ops.csi.CsiCaller.BLOCK;
import static io.mirach.ops.csi.CsiCaller.EXT4;
import static io.mirach.ops.csi.CsiCaller.MIB;
import static io.mirach.ops.csi.CsiCaller.block;
import static io.mirach.ops.csi.CsiCaller.creation;
import static io.mirach.ops.csi.CsiCaller.deletion;
import static io.mirach.ops.csi.CsiCaller.expansion;
import static io.mirach.ops.csi.CsiCaller.mount;
import static io.mirach.ops.csi.CsiCaller.publication;
import static io.mirach.ops.csi.CsiCaller.range;
import static io.mirach.ops.csi.CsiCaller.snapshotOf;
import static io.mirach.ops.csi.CsiCaller.source;
import static io.mirach.ops.csi.CsiCaller.withdrawal;
import static io.mirach.ops.csi.CsiCluster.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.Context;
import io.grpc.Status;
import io.mirach.admin.HostOrderView;
import io.mirach.admin.PlatformClient;
import io.mirach.admin.TrashedView;
import io.mirach.admin.VolumeView;
import io.mirach.model.IoLimits;
import io.mirach.model.VolumeLabels;
import io.mirach.ops.clients.Command;
import io.mirach.ops.clients.TestCluster;
import io.mirach.ops.csi.rpc.NodeId;
import io.mirach.ops.csi.wire.ControllerExpandVolumeResponse;
import io.mirach.ops.csi.wire.CreateVolumeRequest;
import io.mirach.ops.csi.wire.DeleteSnapshotRequest;
import io.mirach.ops.csi.wire.ListSnapshotsRequest;
import io.mirach.ops.csi.wire.ListSnapshotsResponse;
import io.mirach.ops.csi.wire.Snapshot;
import io.mirach.ops.csi.wire.ValidateVolumeCapabilitiesRequest;
import io.mirach.ops.csi.wire.ValidateVolumeCapabilitiesResponse;
import io.mirach.ops.csi.wire.Volume;
import io.mirach.ops.csi.wire.VolumeCapability;
import io.mirach.ops.csi.wire.VolumeCapability.Mode;
import io.mirach.raft.LoopbackPorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;

/**
 * CSI's rules, over gRPC against a closed cluster. {@link CsiGuestIT} has those that need disks.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
public abstract class CsiCases {
    private final Path folder;
    private final CsiCluster cluster;
    private Command.Running controller;
    private Command.Running gatewayB;
    @AutoClose private CsiCaller csi;
    private NodeId a;
    private NodeId b;
    private LostNode lost;

    protected CsiCases(TestCluster formed) {
        folder = formed.dir();
        cluster = new CsiCluster(formed);
    }

    @BeforeAll
    void start() throws IOException {
        cluster.admitDriver();
        controller = cluster.startController();
        a = NodeId.of("a", folder.resolve("a"));
        b = NodeId.of("b", folder.resolve("b"));
        cluster.startGateway("a", LoopbackPorts.findFree(1));
        gatewayB = cluster.startGateway("b", LoopbackPorts.findFree(1));
        csi = new CsiCaller(folder.resolve("controller.sock"));
        lost = new LostNode(cluster, csi);
        lost.dieWithAVolume();
        csi.enrol(a);
        csi.enrol(b);
    }

    private String volume(String name) {
        return csi.create(creation(name, 8 * MIB)).getVolumeId();
    }

    private List<String> hosts(String volume) {
        return cluster.root().volume(volume).hosts().stream().map(HostOrderView::host).toList();
    }

    private static DeleteSnapshotRequest.Builder dropping(String snapshot) {
        return DeleteSnapshotRequest.newBuilder().setSnapshotId(snapshot);
    }

    private ListSnapshotsResponse list(ListSnapshotsRequest.Builder request) {
        return csi.call(request, ListSnapshotsResponse.getDefaultInstance());
    }

    @Test
    void aClaimBecomesOneVolumeWithItsTagsAndLimits() {
        CreateVolumeRequest.Builder request =
                creation("pvc-\t\u00e4", 8 * MIB + 1)
                        .putParameters("readIops", "500")
                        .putParameters("writeBytesPerSecond", "10Mi")
                        .putParameters("csi.storage.k8s.io/pvc/name", "data")
                        .putParameters("csi.storage.k8s.io/pvc/namespace", "shop")
                        .putParameters("csi.storage.k8s.io/pv/name", "pv");
        Volume made = csi.create(request);
        assertThat(made.getCapacityBytes()).isEqualTo(8 * MIB + 4096);
        VolumeView view = cluster.root().volume(made.getVolumeId());
        assertThat(view.labels())
                .isEqualTo(
                        new VolumeLabels(
                                "k8s",
                                Map.of(
                                        "claim",
                                        "data",
                                        "namespace",
                                        "shop",
                                        "csi-pool",
                                        "default",
                                        "csi-name",
                                        "pvc- \u00e4")));
        assertThat(view.limits()).isEqualTo(new IoLimits(500, 0, 0, 10 * MIB, 1000));

        assertThat(csi.create(request)).isEqualTo(made);
        assertThat(csi.create(request.clone().setCapacityRange(range(MIB, 0)))).isEqualTo(made);
        csi.refuses(request.clone().setCapacityRange(range(9 * MIB, 0)), ALREADY_EXISTS, "size");
        csi.refuses(request.clone().setCapacityRange(range(MIB, MIB)), ALREADY_EXISTS, "size");
        csi.refuses(request.clone().putParameters("readIops", "1"), ALREADY_EXISTS, "limit");
        csi.refuses(request.clone().setVolumeContentSource(source("x")), ALREADY_EXISTS, "source");

        Volume clone = csi.create(creation("plain", 0).setVolumeContentSource(source(view.name())));
        assertThat(cluster.root().volume(clone.getVolumeId()).limits()).isEqualTo(IoLimits.NONE);
        assertThat(cluster.root().volume(clone.getVolumeId()).labels().tags())
                .doesNotContainKey("claim");
        for (String id : List.of(view.name(), view.name(), "No volume/..")) {
            csi.call(deletion(id));
        }
        assertThat(cluster.root().volumes()).noneMatch(each -> each.id() == view.id());
    }

    @Test
    void classesChooseAndChangeThePool() {
        new PooledClaims(cluster, csi, a).check();
    }

    @Test
    void whatCannotBeMadeIsRefusedWithItsCode() {
        csi.refuses(creation("", MIB), INVALID_ARGUMENT, "name");
        csi.refuses(creation("x", MIB).clearVolumeCapabilities(), INVALID_ARGUMENT, "capabilities");
        csi.refuses(creation("x", -1), INVALID_ARGUMENT, "negative");
        csi.refuses(creation("x", Long.MAX_VALUE), OUT_OF_RANGE, "1 PiB");
        csi.refuses(
                creation("x", 0).setCapacityRange(range(MIB + 1, MIB + 2)), OUT_OF_RANGE, "needs");
        csi.refuses(creation("x", MIB).putParameters("iops", "1"), INVALID_ARGUMENT, "readIops");
        csi.refuses(creation("x", MIB).putParameters("readIops", "-1"), INVALID_ARGUMENT, "5000");
        csi.refuses(
                creation("x", MIB).putParameters("readBytesPerSecond", "1"),
                INVALID_ARGUMENT,
                "64 KiB");
        csi.refuses(
                creation("x", MIB).putAttributes("readIops", "1"), INVALID_ARGUMENT, "have pool");
        csi.refuses(
                creation("x", MIB).addVolumeCapabilities(mount("ntfs", Mode.SINGLE_NODE_WRITER)),
                INVALID_ARGUMENT,
                "ntfs");
        VolumeCapability shared = mount("", Mode.MULTI_NODE_MULTI_WRITER);
        csi.refuses(creation("x", MIB).addVolumeCapabilities(shared), INVALID_ARGUMENT, "Block");
        for (String id : List.of("none", "none@none", "No", "No@")) {
            csi.refuses(creation("x", MIB).setVolumeContentSource(source(id)), NOT_FOUND, "no");
        }
        csi.refuses(deletion(""), INVALID_ARGUMENT, "volume_id");
        assertThat(csi.create(creation("default", 0)).getCapacityBytes()).isEqualTo(1024 * MIB);
        Volume xfs =
                csi.create(
                        creation("xfs", MIB)
                                .setVolumeCapabilities(0, mount("xfs", Mode.SINGLE_NODE_WRITER)));
        assertThat(xfs.getCapacityBytes()).isEqualTo(300 * MIB);

        ValidateVolumeCapabilitiesRequest.Builder question =
                ValidateVolumeCapabilitiesRequest.newBuilder().setVolumeId(xfs.getVolumeId());
        ValidateVolumeCapabilitiesResponse answer =
                ValidateVolumeCapabilitiesResponse.getDefaultInstance();
        csi.refuses(question, INVALID_ARGUMENT, "capabilities");
        assertThat(
                        csi.call(question.addVolumeCapabilities(BLOCK), answer)
                                .getConfirmed()
                                .getVolumeCapabilitiesList())
                .containsExactly(BLOCK);
        assertThat(csi.call(question.addVolumeCapabilities(shared), answer).hasConfirmed())
                .isFalse();
        csi.refuses(question.setVolumeId("none"), NOT_FOUND, "none");
    }

    @Test
    void snapshotsVolumesAndClonesGoInAnyOrder() {
        String volume = volume("parent");
        Snapshot first = csi.snapshot(volume, "first");
        String id = first.getSnapshotId();
        assertThat(first.getReadyToUse()).isTrue();
        assertThat(first.getSizeBytes()).isEqualTo(8 * MIB);
        Snapshot second = csi.snapshot(volume, "second");
        csi.refuses(snapshotOf(volume("other"), "first"), ALREADY_EXISTS, volume);
        csi.refuses(snapshotOf("none", "third"), NOT_FOUND, "none");
        csi.refuses(snapshotOf(volume, ""), INVALID_ARGUMENT, "name");
        csi.refuses(snapshotOf("", "third"), INVALID_ARGUMENT, "id");
        csi.refuses(dropping(""), INVALID_ARGUMENT, "snapshot_id");

        csi.call(deletion(volume));
        assertThat(csi.snapshot(volume, "first")).isEqualTo(first);
        ListSnapshotsRequest.Builder pages =
                ListSnapshotsRequest.newBuilder().setSourceVolumeId(volume).setMaxEntries(1);
        ListSnapshotsResponse page = list(pages);
        assertThat(page.getEntriesList())
                .extracting(each -> each.getSnapshot())
                .containsExactly(first);
        assertThat(list(ListSnapshotsRequest.newBuilder().setSnapshotId(id)).getEntriesList())
                .isEqualTo(page.getEntriesList());
        csi.refuses(pages.clone().setStartingToken("x"), ABORTED, "starting_token");

        CreateVolumeRequest.Builder restore =
                creation("restored", 16 * MIB).setVolumeContentSource(source(id));
        csi.refuses(restore.clone().setCapacityRange(range(MIB, MIB)), OUT_OF_RANGE, "needs");
        Volume restored = csi.create(restore);
        assertThat(restored.getCapacityBytes()).isEqualTo(16 * MIB);
        assertThat(restored.getContentSource()).isEqualTo(source(id));
        for (String each : List.of(id, id, "no snapshot")) {
            csi.call(dropping(each));
            assertThat(list(ListSnapshotsRequest.newBuilder().setSnapshotId(each)).getEntriesList())
                    .isEmpty();
        }
        assertThat(csi.create(restore)).isEqualTo(restored);
        csi.refuses(restore.setName("too late"), NOT_FOUND, "no");
        page = list(pages.setStartingToken(page.getNextToken()));
        assertThat(page.getEntriesList())
                .extracting(each -> each.getSnapshot())
                .containsExactly(second);
        assertThat(page.getNextToken()).isEmpty();

        csi.call(dropping(second.getSnapshotId()));
        csi.call(deletion(restored.getVolumeId()));
        assertThat(trashed()).contains(volume, restored.getVolumeId());
    }

    private List<String> trashed() {
        return cluster.root().trash().stream().map(TrashedView::name).toList();
    }

    @Test
    void aDeletedVolumeIsInTheTrashUnlessThatIsFull() {
        String name = volume("mistaken");
        long id = cluster.root().volume(name).id();
        csi.call(deletion(name));
        csi.call(deletion(name));
        assertThat(volume("mistaken")).isEqualTo(name);
        assertThat(cluster.root().volume(name).id()).isNotEqualTo(id);

        cluster.asRoot(1, "project set k8s --max-trash 1MiB");
        try {
            csi.call(deletion(name));
        } finally {
            cluster.asRoot(1, "project set k8s --max-trash none");
        }
        await().atMost(LIMIT).until(() -> trashed().stream().filter(name::equals).count() == 1);
        cluster.asRoot(1, "trash restore " + name);
        assertThat(cluster.root().volume(name).id()).isEqualTo(id);
        csi.call(deletion(name));
    }

    @Test
    void aVolumeIsAtOneNodeUnlessItsModeSaysOtherwise() {
        String volume = volume("moved");
        csi.call(withdrawal(volume, a));
        Map<String, String> context = csi.publish(volume, a, EXT4);
        assertThat(csi.publish(volume, a, EXT4)).isEqualTo(context);
        VolumeCapability shared = block(Mode.MULTI_NODE_MULTI_WRITER);
        VolumeCapability reading = mount("", Mode.MULTI_NODE_READER_ONLY);
        csi.refuses(publication(volume, a, shared), ALREADY_EXISTS, "READ_WRITE");
        csi.refuses(publication(volume, b, EXT4), FAILED_PRECONDITION, a.gateway());
        csi.refuses(publication(volume, "stranger", EXT4), NOT_FOUND, "stranger");
        csi.refuses(publication("none", a, EXT4), NOT_FOUND, "none");
        csi.refuses(publication(volume, "", EXT4), INVALID_ARGUMENT, "node_id");
        csi.refuses(
                publication(volume, a, EXT4).clearVolumeCapability(),
                INVALID_ARGUMENT,
                "capability");
        csi.refuses(deletion(volume), FAILED_PRECONDITION, "VOLUME_IN_USE");

        ControllerExpandVolumeResponse grown =
                ControllerExpandVolumeResponse.newBuilder()
                        .setCapacityBytes(16 * MIB)
                        .setNodeExpansionRequired(true)
                        .build();
        for (long sizeBytes : List.of(16 * MIB - 1, 16 * MIB, MIB)) {
            assertThat(csi.call(expansion(volume, sizeBytes), grown)).isEqualTo(grown);
        }
        csi.refuses(expansion(volume, 0), INVALID_ARGUMENT, "capacity_range");
        csi.refuses(expansion("none", MIB), NOT_FOUND, "none");

        csi.call(withdrawal(volume, b));
        csi.call(withdrawal(volume, "stranger"));
        csi.call(withdrawal("none", a));
        assertThat(hosts(volume)).containsExactly(a.host().nqn());
        csi.call(withdrawal(volume, a));
        assertThat(csi.publish(volume, a, shared).get("subsystem"))
                .isNotEqualTo(context.get("subsystem"));
        csi.refuses(publication(volume, b, reading), FAILED_PRECONDITION, "SHARED");
        assertThat(csi.publish(volume, b, shared))
                .containsEntry("namespace", context.get("namespace"));
        csi.call(withdrawal(volume, ""));
        csi.publish(volume, a, reading);
        csi.publish(volume, b, reading);
        assertThat(cluster.root().volume(volume).hosts())
                .hasSize(2)
                .noneMatch(order -> order.mode().writes());
        csi.call(withdrawal(volume, ""));
        csi.call(deletion(volume));
    }

    @Test
    void nodesLearnWhichVolumesHaveHeldData() throws Exception {
        new UsedClaims(cluster, csi, a).check();
    }

    @Test
    void aNodeThatWasInstalledAnewGivesUpWhatItHadUnderItsFormerKey() {
        String volume = volume("reinstalled");
        csi.publish(volume, a, EXT4);

        csi.call(withdrawal(volume, new NodeId("other", b.keySha256())));
        assertThat(hosts(volume)).hasSize(1);
        csi.call(withdrawal(volume, new NodeId(a.name(), b.keySha256())));

        assertThat(hosts(volume)).isEmpty();
    }

    @Test
    void aSilentNodeIsFencedAndNoCallThatWasCutOffEndsLate() {
        String held = volume("held");
        String cut = volume("cut");
        csi.publish(held, b, EXT4);
        CsiCluster.signal("STOP", gatewayB);
        try {
            csi.call(withdrawal(held, b));
            assertThat(cluster.root().volume(held).attachments()).isEmpty();
            csi.publish(held, a, EXT4);

            Context.CancellableContext caller = Context.current().withCancellation();
            CompletableFuture<Status.Code> call =
                    CompletableFuture.supplyAsync(
                            () -> csi.outcome(publication(cut, b, EXT4)),
                            task -> new Thread(caller.wrap(task)).start());
            await().atMost(LIMIT).until(() -> !hosts(cut).isEmpty());
            caller.close();
            assertThat(call.join()).isEqualTo(Status.Code.CANCELLED);
            csi.refuses(withdrawal(cut, b), ABORTED, cut);
            csi.refuses(deletion(cut), ABORTED, cut);
            csi.call(withdrawal(held, a));

            // Now the publication is half done, and nobody remembers it.
            controller.process().destroyForcibly().onExit().join();
            controller = cluster.startController();
        } finally {
            CsiCluster.signal("CONT", gatewayB);
        }
        String subsystem = cluster.root().volume(cut).hosts().get(0).subsystem();
        assertThat(csi.publish(cut, b, EXT4)).containsEntry("subsystem", subsystem);
        csi.call(withdrawal(cut, b));
        assertThat(hosts(cut)).isEmpty();
    }

    @Test
    void aLateRequestUndoesNoOrderNorWithdrawalAndSparesTheNextVolumeOfItsName() throws Exception {
        String volume = volume("late");
        csi.publish(volume, a, EXT4);
        try (LateRequests late = new LateRequests(cluster)) {
            late.csi.call(withdrawal(volume, a));
            late.csi.call(withdrawal(volume, a));
            csi.publish(volume, a, EXT4);
            assertThat(late.deliverChanges()).containsExactly(412, 412);
            assertThat(hosts(volume)).hasSize(1);

            late.csi.publish(volume, a, EXT4);
            csi.call(withdrawal(volume, a));
            assertThat(late.deliverChanges()).containsExactly(412);
            assertThat(hosts(volume)).isEmpty();

            late.csi.call(deletion(volume));
            assertThat(volume("late")).isEqualTo(volume);
            assertThat(late.deliverChanges()).containsExactly(412);
        }
    }

    @Test
    void callsAtOnceMakeOneVolume() {
        List<CompletableFuture<Status.Code>> calls =
                Stream.generate(
                                () ->
                                        CompletableFuture.supplyAsync(
                                                () -> csi.outcome(creation("rush", MIB)),
                                                task -> new Thread(task).start()))
                        .limit(16)
                        .toList();
        assertThat(calls.stream().map(CompletableFuture::join))
                .contains(OK)
                .isSubsetOf(OK, ABORTED);
        assertThat(new PlatformClient(cluster.root()).volumesTagged("csi-name=rush")).hasSize(1);
    }

    @Test
    void aRefusedTokenIsReadAgainAndStaysInItsProject() throws IOException {
        String own = volume("same name");
        cluster.asRoot(3, "project set small --max-volumes 1");
        Files.writeString(folder.resolve("token"), cluster.token("second", "small"));
        cluster.asRoot(3, "access revoke user csi");
        try {
            String other = volume("same name");
            assertThat(cluster.root().volume(other).labels().project()).isEqualTo("small");
            csi.refuses(creation("one more", MIB), RESOURCE_EXHAUSTED, "OVER_QUOTA");
            csi.refuses(expansion(own, 16 * MIB), NOT_FOUND, own);
            csi.call(deletion(own));
            assertThat(cluster.root().volume(own).sizeBytes()).isEqualTo(8 * MIB);
        } finally {
            cluster.asRoot(3, "access revoke user second");
            csi.refuses(deletion(own), UNAUTHENTICATED, "UNAUTHENTICATED");
            Files.writeString(folder.resolve("token"), cluster.token("csi", "k8s"));
        }
        csi.call(deletion(own));
    }

    @Test
    void aCallDuringWhichTheTokenChangesMakesOneVolume() throws IOException {
        TokenChange.makesOneVolume(cluster);
    }

    /** Last, so that the other tests run while the cluster notices the loss. */
    @Test
    @Order(Integer.MAX_VALUE)
    void upkeepRenewsTheTokenAndRemovesWhatHeldNothingForAWeek() {
        lost.checkUpkeep();
    }
}
