package io.mirach.ops.csi;

import static io.grpc.Status.Code.ALREADY_EXISTS;
import static io.grpc.Status.Code.FAILED_PRECONDITION;
import static io.grpc.Status.Code.NOT_FOUND;
import static io.grpc.Status.Code.OK;
import static io.mirach.ops.csi.CsiCaller.BLOCK;
import static io.mirach.ops.csi.CsiCaller.EXT4;
import static io.mirach.ops.csi.CsiCaller.MIB;
import static io.mirach.ops.csi.CsiCaller.creation;
import static io.mirach.ops.csi.CsiCaller.expansion;
import static io.mirach.ops.csi.CsiCaller.mount;
import static io.mirach.ops.csi.CsiCaller.range;
import static io.mirach.ops.csi.CsiCaller.source;
import static io.mirach.ops.csi.CsiCaller.withdrawal;
import static io.mirach.ops.csi.CsiCluster.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.MessageLite;
import io.mirach.ops.clients.Command;
import io.mirach.ops.csi.rpc.NodeId;
import io.mirach.ops.csi.wire.NodeExpandVolumeRequest;
import io.mirach.ops.csi.wire.NodeGetVolumeStatsRequest;
import io.mirach.ops.csi.wire.NodeGetVolumeStatsResponse;
import io.mirach.ops.csi.wire.NodePublishVolumeRequest;
import io.mirach.ops.csi.wire.NodeStageVolumeRequest;
import io.mirach.ops.csi.wire.NodeUnpublishVolumeRequest;
import io.mirach.ops.csi.wire.NodeUnstageVolumeRequest;
import io.mirach.ops.csi.wire.VolumeCapability;
import io.mirach.ops.csi.wire.VolumeCapability.Mode;
import io.mirach.raft.LoopbackPorts;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/**
 * The node plug-in on a real kernel. It takes minutes, so only {@code ops/testing/csi-guest} runs
 * it.
 */
@EnabledIfSystemProperty(
        named = "mirach.guest.kernel",
        matches = ".+",
        disabledReason = "ops/testing/csi-guest runs it")
class CsiGuestIT {
    private static final VolumeCapability XFS = mount("xfs", Mode.SINGLE_NODE_WRITER, "nosuid");

    @TempDir static Path folder;
    private static CsiCluster cluster;
    private static CsiGuest guest;
    private static CsiCaller controller;
    private static CsiCaller node;
    private static Command.Running gateway;
    private static NodeId id;
    private static int port;

    /** A volume that is published at the guest. */
    private record Claim(String volume, VolumeCapability capability, Map<String, String> context) {
        static Claim of(
                io.mirach.ops.csi.wire.CreateVolumeRequest.Builder request,
                VolumeCapability capability) {
            String volume =
                    controller.create(request.setVolumeCapabilities(0, capability)).getVolumeId();
            return new Claim(volume, capability, Map.of()).as(capability);
        }

        /** Takes it from the guest, whatever that does with it, and gives it anew. */
        Claim as(VolumeCapability next) {
            controller.call(withdrawal(volume, id));
            return new Claim(volume, next, controller.publish(volume, id, next));
        }

        NodeStageVolumeRequest.Builder stage() {
            return NodeStageVolumeRequest.newBuilder()
                    .setVolumeId(volume)
                    .setStagingTargetPath("/k/stage " + volume)
                    .setVolumeCapability(capability)
                    .putAllPublishContext(context);
        }

        NodeUnstageVolumeRequest.Builder unstage() {
            return NodeUnstageVolumeRequest.newBuilder()
                    .setVolumeId(volume)
                    .setStagingTargetPath("/k/stage " + volume);
        }

        NodePublishVolumeRequest.Builder publish(String path) {
            return NodePublishVolumeRequest.newBuilder()
                    .setVolumeId(volume)
                    .setStagingTargetPath("/k/stage " + volume)
                    .setTargetPath(path)
                    .setVolumeCapability(capability)
                    .putAllPublishContext(context);
        }

        NodeUnpublishVolumeRequest.Builder unpublish(String path) {
            return NodeUnpublishVolumeRequest.newBuilder().setVolumeId(volume).setTargetPath(path);
        }

        NodeGetVolumeStatsResponse stats(String path) {
            return node.call(
                    NodeGetVolumeStatsRequest.newBuilder().setVolumeId(volume).setVolumePath(path),
                    NodeGetVolumeStatsResponse.getDefaultInstance());
        }

        long totalBytes(String path) {
            return stats(path).getUsage(0).getTotal();
        }

        void expand(String path, long sizeBytes) {
            controller.call(expansion(volume, sizeBytes));
            twice(
                    NodeExpandVolumeRequest.newBuilder()
                            .setVolumeId(volume)
                            .setVolumePath(path)
                            .setCapacityRange(range(sizeBytes, 0)));
        }
    }

    private static void twice(MessageLite.Builder... requests) {
        for (MessageLite.Builder request : requests) {
            node.call(request);
            node.call(request);
        }
    }

    @BeforeAll
    static void start() throws IOException {
        cluster = new CsiCluster(folder);
        id = NodeId.of("a", folder.resolve("a"));
        guest = new CsiGuest(folder, System.getProperty("mirach.guest.kernel"));
        cluster.form();
        cluster.startController();
        port = LoopbackPorts.findFree(1);
        gateway = cluster.startGateway("a", port);
        guest.prepare(port);
        controller = new CsiCaller(folder.resolve("controller.sock"));
        controller.enrol(id);
        node =
                new CsiCaller(
                        new InetSocketAddress(
                                java.net.InetAddress.getLoopbackAddress(), guest.plugInPort));
    }

    @AfterEach
    void nothingIsLeft() throws IOException {
        System.out.println(guest.run("cat /log; : >/log"));
        assertThat(
                        guest.run(
                                "ls /sys/class/nvme; /opt/bin/losetup; find /k /run/udev/mirach -mindepth 1 ! -name 'stage *'"))
                .isEmpty();
    }

    @AfterAll
    static void stop() throws IOException {
        Stream.of(controller, node).filter(Objects::nonNull).forEach(CsiCaller::close);
        Optional.ofNullable(guest).ifPresent(CsiGuest::close);
        cluster.close();
    }

    @Test
    void ext4IsUsedAndGrowsAcrossRestartsOfPlugInAndGateway() throws IOException {
        Claim claim = Claim.of(creation("ext4", 64 * MIB), EXT4);
        node.refuses(claim.publish("/k/a"), FAILED_PRECONDITION, "not staged");
        twice(claim.stage(), claim.publish("/k/a"), claim.publish("/k/ro").setReadonly(true));
        node.refuses(claim.stage().setVolumeCapability(BLOCK), ALREADY_EXISTS, "capability");
        node.refuses(claim.publish("/k/ro"), ALREADY_EXISTS, "another way");
        node.refuses(claim.unstage(), FAILED_PRECONDITION, "/k/a");
        node.refuses(claim.unpublish("/k/a").setVolumeId("other"), NOT_FOUND, "another volume");
        assertThat(guest.run("echo one >/k/a/file; sync; cat /k/ro/file; touch /k/ro/new || true"))
                .contains("one", "Read-only file system");
        assertThat(claim.totalBytes("/k/a")).isBetween(48 * MIB, 64 * MIB);
        assertThat(claim.stats("/k/a").getUsage(1).getUsed()).as("inodes").isEqualTo(12);

        gateway.process().destroyForcibly().onExit().join();
        guest.run("echo two >>/k/a/file");
        guest.startPlugIn();
        node.close();
        node =
                new CsiCaller(
                        new InetSocketAddress(
                                java.net.InetAddress.getLoopbackAddress(), guest.plugInPort));
        assertThat(claim.stats("/k/a").getVolumeCondition().getAbnormal()).isTrue();
        gateway = cluster.startGateway("a", port);
        twice(claim.stage(), claim.publish("/k/a"));
        claim.expand("/k/a", 256 * MIB);
        assertThat(claim.totalBytes("/k/ro")).isGreaterThan(200 * MIB);
        assertThat(claim.stats("/k/a").getVolumeCondition().getAbnormal()).isFalse();

        // As a container does that has the host's root.
        guest.run(
                "/opt/bin/unshare --mount sleep 1000 >/dev/null & until grep -q sleep /proc/$!/comm; do sleep 1; done");
        twice(claim.unpublish("/k/a"), claim.unpublish("/k/ro"), claim.unstage());
        node.refuses(claim.stage().setVolumeCapability(XFS), FAILED_PRECONDITION, "TYPE=ext4");

        Claim reader = claim.as(mount("", Mode.MULTI_NODE_READER_ONLY));
        twice(reader.stage(), reader.publish("/k/a"));
        assertThat(guest.run("cat /k/a/file; touch /k/a/new || true"))
                .contains("one\ntwo", "Read-only");
        twice(reader.unpublish("/k/a"), reader.unstage());
    }

    @Test
    void aVolumeThatHasLostItsFirstExtentIsNotFormattedAgain() throws IOException {
        Claim claim = Claim.of(creation("lost start", 64 * MIB), EXT4);
        twice(claim.stage(), claim.unstage());
        twice(
                claim.stage().setVolumeCapability(BLOCK),
                claim.publish("/k/a").setVolumeCapability(BLOCK));
        guest.run("dd if=/dev/zero of=/k/a bs=1M count=4 conv=fsync");
        twice(claim.unpublish("/k/a"), claim.unstage());
        node.refuses(claim.stage(), FAILED_PRECONDITION, "not formatted again");

        await().atMost(LIMIT)
                .until(() -> cluster.root().volume(claim.volume()).allocatedBytes().orElse(0) > 0);
        node.refuses(claim.as(EXT4).stage(), FAILED_PRECONDITION, "not formatted again");

        Claim next = Claim.of(creation("next", 64 * MIB), EXT4);
        twice(next.stage(), next.unstage());
        assertThat(guest.run("ls /state/mounted"))
                .contains(next.context().get("subsystem"))
                .doesNotContain(claim.context().get("subsystem"));
    }

    @Test
    void aLargerCloneOfXfsIsMountedBesideItsParent() throws IOException {
        Claim parent = Claim.of(creation("xfs", MIB), XFS);
        twice(parent.stage(), parent.publish("/k/a"));
        node.refuses(parent.publish("/k/b"), FAILED_PRECONDITION, "one user");
        guest.run("echo old >/k/a/file; sync");
        String snapshot = controller.snapshot(parent.volume(), "old").getSnapshotId();
        guest.run("echo new >/k/a/file; sync");
        Claim clone =
                Claim.of(
                        creation("clone", 600 * MIB).setVolumeContentSource(source(snapshot)), XFS);
        twice(clone.stage(), clone.publish("/k/b").setReadonly(true));
        node.refuses(clone.publish("/k/a"), ALREADY_EXISTS, "another volume");
        assertThat(guest.run("cat /k/a/file /k/b/file; grep ' /k/b ' /proc/mounts"))
                .contains("new\nold", "xfs ro,nosuid");
        assertThat(clone.totalBytes("/k/b")).isGreaterThan(500 * MIB);
        parent.expand("/k/stage " + parent.volume(), 600 * MIB);
        assertThat(parent.totalBytes("/k/a")).isGreaterThan(500 * MIB);
        twice(parent.unpublish("/k/a"), parent.unstage(), clone.unpublish("/k/b"), clone.unstage());
    }

    @Test
    void aRawDiskIsNeverFormattedNorWrittenByAReader() throws IOException {
        Claim claim = Claim.of(creation("raw", 8 * MIB), BLOCK);
        node.refuses(
                claim.stage().setVolumeCapability(mount("", Mode.SINGLE_NODE_READER_ONLY)),
                FAILED_PRECONDITION,
                "no file system");
        twice(claim.stage(), claim.publish("/k/a"), claim.publish("/k/ro").setReadonly(true));
        node.refuses(claim.publish("/k/a").setReadonly(true), ALREADY_EXISTS, "another way");
        guest.run(
                "cd /run/udev; grep mirach_guest rules.d/*.rules; test -f mirach/$(cat /sys/class/nvme/*/subsysnqn)");
        guest.run(
                "mkswap /k/a; echo -n mine | dd of=/k/a conv=fsync; if echo -n evil | dd of=/k/ro conv=fsync; then false; fi");
        assertThat(guest.run("head -c 4 /k/a; head -c 4 /k/ro")).isEqualTo("minemine");
        claim.expand("/k/ro", 16 * MIB);
        assertThat(guest.run("blockdev --getsize64 /k/a; blockdev --getsize64 /k/ro"))
                .isEqualTo("16777216\n16777216");
        assertThat(claim.totalBytes("/k/ro")).isEqualTo(16 * MIB);
        twice(claim.unpublish("/k/a"));
        node.refuses(claim.unstage(), FAILED_PRECONDITION, "/k/ro");
        twice(claim.unpublish("/k/ro"), claim.unstage());
        node.refuses(claim.stage().setVolumeCapability(EXT4), FAILED_PRECONDITION, "TYPE=swap");
        twice(claim.unstage(), claim.stage(), claim.publish("/k/a"));
        guest.run("echo -n unknown to blkid | dd of=/k/a bs=4096 conv=sync,fsync");
        twice(claim.unpublish("/k/a"), claim.unstage());
        node.refuses(claim.stage().setVolumeCapability(EXT4), FAILED_PRECONDITION, "unknown data");
    }

    @Test
    void aFencedNodeLosesItsOldPagesAndGetsTheVolumeBack() throws IOException {
        Claim old = Claim.of(creation("fenced", 64 * MIB), EXT4);
        twice(old.stage(), old.publish("/k/old"), old.publish("/k/same"));
        guest.run("echo kept >/k/old/file; sync; kill -STOP $(cat /pid)");
        Claim again = old.as(EXT4);
        guest.run(
                "(echo lost >/k/old/file; sync) >/dev/null 2>&1 & sleep 2; kill -CONT $(cat /pid)");
        twice(again.publish("/k/new"), again.stage());
        node.refuses(old.stage(), FAILED_PRECONDITION, "withdrawn");
        assertThat(guest.run("cat /k/new/file")).isEqualTo("kept");
        // The former pod must not write to the node's own folder.
        guest.run("if echo lost | dd of=/k/old/other conv=fsync; then false; fi");
        twice(again.publish("/k/same"));
        assertThat(guest.run("cat /k/same/file")).isEqualTo("kept");
        twice(old.unpublish("/k/old"), again.unpublish("/k/same"));

        // This time nothing new comes, and the kubelet cleans up.
        controller.call(withdrawal(again.volume(), id));
        guest.run("(echo lost >/k/new/file; sync) >/dev/null 2>&1 & true");
        await().atMost(LIMIT).until(() -> guest.run("ls /sys/class/nvme").isEmpty());
        assertThat(again.stats("/k/new").getVolumeCondition().getMessage()).contains("taken");
        await().atMost(LIMIT).until(() -> node.outcome(again.unpublish("/k/new")) == OK);
        twice(again.unstage());
    }
}
