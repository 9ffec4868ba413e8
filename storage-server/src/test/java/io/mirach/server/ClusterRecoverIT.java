package io.mirach.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.mirach.admin.AddNodeRequest;
import io.mirach.admin.AdminClient;
import io.mirach.admin.ChangesView;
import io.mirach.admin.ClusterRecoverRequest;
import io.mirach.admin.CreateSnapshotRequest;
import io.mirach.admin.CreateVolumeRequest;
import io.mirach.admin.PgView;
import io.mirach.admin.ResizeRequest;
import io.mirach.cli.CliClock;
import io.mirach.cli.CliContext;
import io.mirach.cli.MirachCli;
import io.mirach.cli.cluster.ClusterCommandProvider;
import io.mirach.cli.transfer.TransferCommands;
import io.mirach.cli.volume.VolumeCommandProvider;
import io.mirach.client.AttachedVolume;
import io.mirach.client.MirachClient;
import io.mirach.client.VolumeIo;
import io.mirach.client.transport.EventLoops;
import io.mirach.client.transport.NodeConnections;
import io.mirach.client.transport.TransportConfig;
import io.mirach.model.Attachment;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Snapshot;
import io.mirach.model.SnapshotName;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.JsonBody;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.cluster.GroupOrder;
import io.mirach.raft.ratis.disk.ReplicaFiles;
import io.mirach.server.node.config.SecurityConfig;
import io.mirach.server.store.ChunkStores;
import io.mirach.server.store.StoreMemory;
import io.mirach.transfer.PausedTransfer;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Two of three nodes lose their disks, and the survivor's map is behind its placement groups. */
class ClusterRecoverIT {
    private static final Duration SOON = Duration.ofSeconds(120);
    private static final int EXTENT_BYTES = 64 << 10;
    private static final int MIB = 1 << 20;

    @TempDir Path folder;
    private InProcessCluster cluster;

    @AfterEach
    void close() {
        cluster.close();
        assertThat(cluster.failures).isEmpty();
    }

    @Test
    void theClusterServesAgainWithAllThatTheSurvivorHad() throws Exception {
        cluster = new InProcessCluster(folder, 3);
        cluster.startAll();
        cluster.init();
        cluster.awaitHealthy();
        AdminClient admin = cluster.admin(0);
        UUID metaGroup = admin.placementGroups().get(0).raftGroupId();
        // From here on, the survivor has all that is acknowledged.
        cluster.stop(2);
        awaitLeaders();
        admin.createVolume(new CreateVolumeRequest("db", MIB, EXTENT_BYTES));
        AttachedVolume before = attach("db", "gw1");
        write(before, MIB, 1);
        cluster.stop(0);
        copyMetaLog(metaGroup, dataDir(0).resolve("raft"), folder.resolve("old"));
        cluster.reconfigure(
                0,
                config ->
                        NodeDraft.edited(
                                config,
                                draft ->
                                        draft.security =
                                                new SecurityConfig(
                                                        Optional.of(folder.resolve("state")),
                                                        Optional.empty(),
                                                        Optional.empty(),
                                                        false)));
        cluster.start(0);
        write(before, MIB, 1);
        awaitLeaders();
        assertThat(mirach("cluster recover --dry-run")).contains("has a quorum");
        assertThatThrownBy(() -> admin.recoverCluster(new ClusterRecoverRequest(true)))
                .hasMessageContaining("admin socket");
        String snapshot =
                "recovered-" + admin.createSnapshot("db", new CreateSnapshotRequest("missed")).id();
        write(before, MIB, 2);
        admin.resizeVolume("db", new ResizeRequest(2 * MIB, false, false));
        String volume =
                "recovered-"
                        + admin.createVolume(new CreateVolumeRequest("new", MIB, EXTENT_BYTES))
                                .id();
        AttachedVolume unknown = attach("new", "gw2");
        write(unknown, MIB, 3);
        SnapshotName missed = new SnapshotName("db", "missed");
        await().atMost(SOON).until(() -> admin.snapshot(missed).state() == Snapshot.State.READY);
        ThrowingCallable endOfExport = new PausedTransfer(admin, missed).begin();
        cluster.stop(1);
        cluster.stop(0);
        turnBack(metaGroup);
        cluster.start(0);

        assertThat(mirach("cluster recover --accept-data-loss")).contains("not confirmed");
        CompletableFuture<String> recovery =
                CompletableFuture.supplyAsync(
                        () -> mirach("cluster recover --accept-data-loss --yes"),
                        task -> new Thread(task).start());
        cluster.restartForAnotherMap(0);
        assertThat(done(recovery)).contains("mirach pg recover all");
        assertThatThrownBy(endOfExport).hasMessageContaining("the metadata group was recovered");
        assertThat(mirach("cluster recover --dry-run")).contains("recovered already");
        assertThat(mirach("cluster recover --discard-old")).contains("CONFLICT");
        assertThat(mirach("pg recover all --accept-data-loss --yes")).contains("recovered 3 of");

        await().atMost(SOON)
                .untilAsserted(
                        () ->
                                assertThat(mirach("status --detail"))
                                        .contains(
                                                "volume db: snapshots found: "
                                                        + snapshot
                                                        + "; was resized",
                                                "volume " + volume + ": was not in the map",
                                                "a replica of metadata group " + metaGroup));
        await().atMost(SOON)
                .until(
                        () ->
                                admin.volumes().stream()
                                        .allMatch(each -> each.state() == Volume.State.AVAILABLE));
        AttachedVolume db = attach("db", "gw3");
        require(db, MIB, 2);
        require(attach(volume, "gw4"), MIB, 3);
        for (AttachedVolume fenced : List.of(before, unknown)) {
            assertThatThrownBy(() -> write(fenced, MIB, 9))
                    .hasRootCauseInstanceOf(MirachException.class);
        }
        assertThatThrownBy(() -> write(db, MIB, 9)).hasMessageContaining("is not accepted");
        assertThat(mirach("volume ls")).contains("IN_DOUBT");
        assertThat(mirach("volume show db")).contains("mirach volume accept db");
        assertThat(mirach("volume export db " + folder.resolve("db.raw"))).contains("--in-doubt");
        assertThat(folder.resolve("db.raw")).doesNotExist();
        assertThat(mirach("volume accept --all")).contains("one disk alone", "1 more");
        assertThat(mirach("volume accept --all --force"))
                .contains("volume db is accepted", volume + " is accepted");
        assertThat(admin.changes(new SnapshotName("db", snapshot), Optional.empty()).ranges())
                .containsExactly(new ChangesView.Range(0, 2 * MIB));
        write(db, 2 * MIB, 4);
        admin.createSnapshot("db", new CreateSnapshotRequest("after"));
        SnapshotName after = new SnapshotName("db", "after");
        await().atMost(SOON).until(() -> admin.snapshot(after).state() == Snapshot.State.READY);
        assertThat(admin.changes(after, Optional.empty()).ranges()).isEmpty();
        write(db, 2 * MIB, 5);
        requireNoOrdersFromFormerMembers();

        for (int lost = 1; lost <= 2; lost++) {
            Files.move(dataDir(lost), folder.resolve("lost-" + lost));
            cluster.start(lost);
            AddNodeRequest replace = new AddNodeRequest(cluster.httpAddresses().get(lost), true);
            admin.addNode(replace);
        }
        await().atMost(SOON)
                .ignoreExceptions()
                .until(
                        () ->
                                admin.placementGroups().stream()
                                        .allMatch(
                                                pg ->
                                                        pg.state() == PgView.Condition.HEALTHY
                                                                && pg.move().isEmpty()));
        assertThat(mirach("cluster recover --discard-old") + mirach("pg recover all --discard-old"))
                .doesNotContain("error");
        await().atMost(SOON)
                .untilAsserted(
                        () ->
                                assertThat(mirach("status"))
                                        .contains("health")
                                        .doesNotContain("_RECOVERED", "REPLICAS_KEPT"));
        cluster.stop(0);
        require(db, 2 * MIB, 5);
        MirachClient reader = cluster.client("reader");
        require(done(reader.openSnapshot(new SnapshotName("db", snapshot))), MIB, 1);
        require(done(reader.openSnapshot(new SnapshotName("db", "after"))), 2 * MIB, 4);
    }

    @Test
    void groupsWhoseLogsAreAllDamagedGoOnFromAStore() throws Exception {
        cluster = new InProcessCluster(folder, 3, 1, VerifyIT::flushedOnClose);
        cluster.startAll();
        cluster.init();
        cluster.awaitHealthy();
        AdminClient admin = cluster.admin(0);
        List<PgView> groups = admin.placementGroups();
        // From here on, the survivor has all that is acknowledged.
        cluster.stop(2);
        awaitLeaders();
        admin.createVolume(new CreateVolumeRequest("db", MIB, EXTENT_BYTES));
        write(attach("db", "gw1"), MIB, 1);
        cluster.stop(1);
        cluster.stop(0);
        for (int node = 0; node < cluster.size(); node++) {
            for (PgView group : groups) {
                damageHeaders(dataDir(node).resolve("raft/" + group.raftGroupId() + "/current"));
            }
        }
        // The second start finds the replicas quarantined, as after an upgrade.
        cluster.start(0);
        cluster.stop(0);
        cluster.reconfigure(
                0,
                config ->
                        NodeDraft.edited(
                                config,
                                draft ->
                                        draft.security =
                                                new SecurityConfig(
                                                        Optional.of(folder.resolve("state")),
                                                        Optional.empty(),
                                                        Optional.empty(),
                                                        false)));
        cluster.start(0);

        assertThat(mirach("cluster recover --dry-run")).contains("is quarantined, but readable");
        CompletableFuture<String> recovery =
                CompletableFuture.supplyAsync(
                        () -> mirach("cluster recover --accept-data-loss --yes"),
                        task -> new Thread(task).start());
        cluster.restartForAnotherMap(0);
        assertThat(done(recovery)).contains("mirach pg recover all");
        for (int node = 1; node < cluster.size(); node++) {
            cluster.start(node);
            cluster.restartForAnotherMap(node);
        }
        assertThat(mirach("pg recover pg1 --empty --dry-run")).contains("need not begin empty");
        assertThat(mirach("pg recover all --accept-data-loss --yes")).contains("recovered 3 of");

        cluster.awaitHealthy();
        await().atMost(SOON).until(() -> admin.volumes().get(0).state() == Volume.State.AVAILABLE);
        require(attach("db", "gw2"), MIB, 1);
    }

    private static void damageHeaders(Path log) throws IOException {
        try (var segments = Files.newDirectoryStream(log, "log_*")) {
            for (Path segment : segments) {
                Files.write(segment, new byte[] {1}, StandardOpenOption.WRITE);
            }
        }
    }

    private void awaitLeaders() {
        await().atMost(SOON)
                .ignoreExceptions()
                .until(
                        () ->
                                cluster.admin(0).placementGroups().stream()
                                        .allMatch(
                                                pg ->
                                                        pg.leader()
                                                                .filter(
                                                                        node ->
                                                                                !node.equals(
                                                                                        cluster
                                                                                                .name(
                                                                                                        2)))
                                                                .isPresent()));
    }

    /** The survivor leads all groups, and would obey a node of its own generation. */
    private void requireNoOrdersFromFormerMembers() {
        try (EventLoops loops = EventLoops.start("former", 1);
                NodeConnections former =
                        new NodeConnections(
                                loops, TransportConfig.DEFAULT, "node-2", Optional::empty)) {
            ByteBuf drop =
                    JsonBody.encode(
                            new GroupOrder.DropVolume(new PlacementGroupId(1), new VolumeId(1)),
                            ByteBufAllocator.DEFAULT);
            assertThatThrownBy(
                            () ->
                                    done(
                                            former.request(
                                                    cluster.config(0).nativeAddress().toString(),
                                                    Opcode.GROUP_ORDER,
                                                    drop,
                                                    SOON)))
                    .hasMessageContaining(ErrorCode.NOT_LEADER.name());
        }
    }

    private Path dataDir(int node) {
        return cluster.config(node).dataDirs().get(0);
    }

    /** The survivor gets its old log of the meta group back, and no state. */
    private void turnBack(UUID metaGroup) throws IOException {
        Path raft = dataDir(0).resolve("raft");
        ReplicaFiles.open(raft).remove(metaGroup);
        copyMetaLog(metaGroup, folder.resolve("old"), raft);
        try (StoreMemory memory = new StoreMemory(cluster.config(0).store());
                ChunkStores stores = ChunkStores.open(dataDir(0).resolve("store"), memory)) {
            stores.drop(metaGroup);
        }
    }

    private static void copyMetaLog(UUID metaGroup, Path from, Path to) throws IOException {
        Files.createDirectories(to);
        try (Stream<Path> files = Files.walk(from.resolve(metaGroup.toString()))) {
            for (Path file : files.toList()) {
                Files.copy(file, to.resolve(from.relativize(file)));
            }
        }
    }

    /** All that it prints, at the survivor's admin socket. */
    private String mirach(String line) {
        StringWriter text = new StringWriter();
        MirachCli.commandLine(
                        new CliContext(
                                Map.of(
                                        CliContext.ENDPOINT_VARIABLE,
                                        "unix:" + folder.resolve("state/admin.sock")),
                                folder,
                                false,
                                CliClock.system(),
                                InputStream.nullInputStream()),
                        List.of(
                                new ClusterCommandProvider(),
                                new VolumeCommandProvider(),
                                new TransferCommands()))
                .setOut(new PrintWriter(text))
                .setErr(new PrintWriter(text))
                .execute(line.split(" "));
        return text.toString();
    }

    private AttachedVolume attach(String volume, String gateway) throws Exception {
        return done(cluster.client(gateway).attach(volume, Attachment.Mode.READ_WRITE));
    }

    private static byte[] content(int bytes, int seed) {
        byte[] content = new byte[bytes];
        new Random(seed).nextBytes(content);
        return content;
    }

    private static void write(VolumeIo volume, int bytes, int seed) throws Exception {
        done(volume.write(0, Unpooled.wrappedBuffer(content(bytes, seed))));
    }

    private static void require(VolumeIo volume, int bytes, int seed) throws Exception {
        ByteBuf read = done(volume.read(0, bytes));
        try {
            assertThat(Arrays.mismatch(ByteBufUtil.getBytes(read), content(bytes, seed)))
                    .isEqualTo(-1);
        } finally {
            read.release();
        }
    }

    private static <T> T done(Future<T> future) throws Exception {
        return future.get(SOON.toSeconds(), TimeUnit.SECONDS);
    }
}
