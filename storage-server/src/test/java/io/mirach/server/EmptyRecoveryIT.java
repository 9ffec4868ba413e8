package io.mirach.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.mirach.admin.AdminClient;
import io.mirach.admin.ChangesView;
import io.mirach.admin.CreateSnapshotRequest;
import io.mirach.admin.CreateVolumeRequest;
import io.mirach.admin.PgView;
import io.mirach.admin.RecoverRequest;
import io.mirach.admin.SnapshotView;
import io.mirach.admin.VolumeView;
import io.mirach.admin.doubt.AcceptRequest;
import io.mirach.admin.doubt.DoubtCalls;
import io.mirach.admin.move.MoveClient;
import io.mirach.admin.pool.CreatePoolRequest;
import io.mirach.admin.pool.PoolClient;
import io.mirach.admin.pool.PoolSettings;
import io.mirach.client.AttachedVolume;
import io.mirach.model.Attachment;
import io.mirach.model.BlockRange;
import io.mirach.model.Snapshot;
import io.mirach.model.SnapshotName;
import io.mirach.model.Volume;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.store.ChunkStores;
import io.mirach.server.store.StoreMemory;
import io.mirach.transfer.PausedTransfer;
import io.mirach.transfer.VolumeExport;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** All replicas of a placement group are gone for good; the rest of the cluster goes on. */
class EmptyRecoveryIT {
    private static final Duration SOON = Duration.ofSeconds(120);
    private static final int EXTENT_BYTES = 1 << 20;
    private static final int EXTENTS = 16;
    private static final SnapshotName SNAPSHOT = new SnapshotName("vm1", "s1");
    private static final PoolSettings ONE_GROUP =
            new PoolSettings(
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty(),
                    Optional.of(1),
                    Optional.empty(),
                    Optional.empty());

    @TempDir Path folder;
    private InProcessCluster cluster;
    private PgView group;
    private String lostDigest;

    @BeforeEach
    void loseAGroup() throws Exception {
        cluster = new InProcessCluster(folder, 3, 1, VerifyIT::flushedOnClose);
        cluster.startAll();
        cluster.init();
        cluster.awaitHealthy();
        cluster.admin().createVolume(volume("vm1"));
        AttachedVolume volume = attach("vm1");
        for (int extent = 0; extent < EXTENTS; extent++) {
            volume.write(
                            (long) extent * EXTENT_BYTES,
                            Unpooled.wrappedBuffer(new byte[] {7}, new byte[4095]))
                    .get(60, TimeUnit.SECONDS);
        }
        cluster.admin().createSnapshot("vm1", new CreateSnapshotRequest(SNAPSHOT.name()));
        await().atMost(SOON)
                .until(() -> cluster.admin().snapshot(SNAPSHOT).state() != Snapshot.State.SEALING);
        lostDigest = exportedDigest("before.mbk");
        lose(cluster.admin().placementGroups().get(1));
    }

    private void lose(PgView lost) throws IOException {
        group = lost;
        for (int i = 0; i < cluster.size(); i++) {
            cluster.stop(i);
        }
        for (int i = 0; i < cluster.size(); i++) {
            deleteAll(
                    cluster.config(i)
                            .dataDirs()
                            .get(0)
                            .resolve("raft")
                            .resolve(group.raftGroupId().toString()));
            try (StoreMemory memory = new StoreMemory(cluster.config(i).store());
                    ChunkStores stores =
                            ChunkStores.open(
                                    cluster.config(i).dataDirs().get(0).resolve("store"), memory)) {
                stores.drop(group.raftGroupId());
            }
        }
        cluster.startAll();
    }

    @AfterEach
    void close() {
        assertThat(cluster.failures).isEmpty();
        cluster.close();
    }

    private static CreateVolumeRequest volume(String name) {
        return new CreateVolumeRequest(name, (long) EXTENTS * EXTENT_BYTES, EXTENT_BYTES);
    }

    private AttachedVolume attach(String name) throws Exception {
        return cluster.client("gw-" + name)
                .attach(name, Attachment.Mode.READ_WRITE)
                .get(60, TimeUnit.SECONDS);
    }

    private static void deleteAll(Path dir) throws IOException {
        assertThat(dir).isDirectory();
        try (Stream<Path> files = Files.walk(dir)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }

    private Optional<VolumeView> find(String name) {
        return cluster.admin().volumes().stream().filter(v -> v.name().equals(name)).findFirst();
    }

    private void awaitRecoverable() {
        await().atMost(SOON)
                .ignoreExceptions()
                .until(() -> cluster.admin().emptyRecovery(group.id()).refusal().isEmpty());
    }

    /** Returns once the export has opened the snapshot. */
    private Future<String> beginExport(String file) throws InterruptedException {
        CountDownLatch begun = new CountDownLatch(1);
        VolumeExport export =
                new VolumeExport(
                        new VolumeExport.Order(
                                SNAPSHOT.toString(),
                                folder.resolve(file).toString(),
                                Optional.empty(),
                                Optional.empty(),
                                false,
                                false),
                        cluster::admin,
                        new Onlooker(begun::countDown));
        FutureTask<String> result = new FutureTask<>(() -> export.run(false));
        new Thread(result, "export").start();
        assertThat(begun.await(60, TimeUnit.SECONDS)).isTrue();
        return result;
    }

    private String exportedDigest(String file) throws Exception {
        beginExport(file).get(60, TimeUnit.SECONDS);
        SnapshotView snapshot = cluster.admin().snapshot(SNAPSHOT);
        assertThat(snapshot.digestConfirmed()).isTrue();
        return snapshot.digest().orElseThrow();
    }

    /** It may have read some of the group's blocks before, and the others as zeroes. */
    @Test
    void anExportThatSpansItFailsAndLeavesNoDigest() throws Exception {
        AdminClient admin = cluster.admin();
        awaitRecoverable();
        List<Future<String>> exports = List.of(beginExport("s1.raw"), beginExport("s1.mbk"));
        String raftGroups = cluster.client("reader").image().raftGroupsFingerprint();

        admin.recover(group.id(), new RecoverRequest(Optional.empty(), true, true));

        for (Future<String> export : exports) {
            assertThatThrownBy(() -> export.get(60, TimeUnit.SECONDS))
                    .cause()
                    .hasMessageContaining("was recovered")
                    .isInstanceOfSatisfying(
                            MirachException.class,
                            e -> assertThat(e.code()).isEqualTo(ErrorCode.CONFLICT));
        }
        assertThat(folder).isDirectoryNotContaining("glob:**s1.*");
        // As from an export that had read all, and whose request was held up until now.
        assertThatThrownBy(() -> admin.recordDigest(SNAPSHOT, lostDigest, raftGroups))
                .isInstanceOfSatisfying(
                        MirachException.class,
                        e -> assertThat(e.code()).isEqualTo(ErrorCode.CONFLICT));
        assertThat(admin.snapshot(SNAPSHOT).digest()).isEmpty();
        assertThat(exportedDigest("s1.mbk")).isNotEqualTo(lostDigest);
    }

    @Test
    void allBlocksCountAsChangedSinceASnapshotFromBeforeIt() throws Exception {
        AdminClient admin = cluster.admin();
        awaitRecoverable();
        admin.recover(group.id(), new RecoverRequest(Optional.empty(), true, true));
        await().atMost(SOON).until(() -> admin.volume("vm1").state() == Volume.State.AVAILABLE);

        long sizeBytes = (long) EXTENTS * EXTENT_BYTES;
        assertThat(admin.changes(SNAPSHOT, Optional.empty()).ranges())
                .containsExactly(new ChangesView.Range(0, sizeBytes));
        AttachedVolume volume = attach("vm1");
        long id = admin.snapshot(SNAPSHOT).id();
        assertThat(volume.changes(id, 0, sizeBytes, 1).get(60, TimeUnit.SECONDS).changed())
                .containsExactly(BlockRange.covering(0, sizeBytes));
    }

    /** Otherwise an increment would name a base that the snapshot no longer holds. */
    @Test
    void aTransferThatConnectsAfterItIgnoresTheDigestsThatItSawBefore() throws Exception {
        awaitRecoverable();
        PausedTransfer transfer = new PausedTransfer(cluster.admin(), SNAPSHOT);

        cluster.admin().recover(group.id(), new RecoverRequest(Optional.empty(), true, true));

        assertThat(transfer.digest()).isNotEqualTo(lostDigest).isEqualTo(exportedDigest("s1.mbk"));
    }

    @Test
    void anExportAlsoFailsIfTheGroupHasLeftTheMapByItsEnd() throws Exception {
        recover();
        new PoolClient(cluster.admin()).create(new CreatePoolRequest("old", 3, ONE_GROUP));
        cluster.awaitHealthy();
        lose(ofPool("old").orElseThrow());
        awaitRecoverable();
        ThrowingCallable endOfExport = new PausedTransfer(cluster.admin(), SNAPSHOT).begin();

        recoverAndRemove("old");

        assertThatThrownBy(endOfExport).hasMessageContaining("pg" + group.id() + " was recovered");
    }

    private void recover() {
        awaitRecoverable();
        cluster.admin().recover(group.id(), new RecoverRequest(Optional.empty(), true, true));
        cluster.awaitHealthy();
    }

    private void recoverAndRemove(String pool) {
        recover();
        cluster.admin().discardReplaced(group.id());
        new MoveClient(cluster.admin()).removePool(pool);
        await().atMost(SOON).until(() -> ofPool(pool).isEmpty());
    }

    private Optional<PgView> ofPool(String pool) {
        return cluster.admin().placementGroups().stream()
                .filter(each -> each.pool().equals(Optional.of(pool)))
                .findFirst();
    }

    @Test
    void itBeginsAnewAndNothingWaitsForIt() throws Exception {
        AdminClient admin = cluster.admin();
        awaitRecoverable();
        assertThat(admin.emptyRecovery(group.id()).volumes()).containsExactly("vm1");
        assertThatThrownBy(
                        () -> admin.recover(group.id(), new RecoverRequest(Optional.empty(), true)))
                .isInstanceOfSatisfying(
                        MirachException.class,
                        e -> {
                            assertThat(e.code()).isEqualTo(ErrorCode.NOT_ENOUGH_NODES);
                            assertThat(e.remedy()).contains("--empty");
                        });
        int other = admin.placementGroups().get(2).id();
        assertThatThrownBy(
                        () ->
                                admin.recover(
                                        other, new RecoverRequest(Optional.empty(), true, true)))
                .isInstanceOfSatisfying(
                        MirachException.class,
                        e -> assertThat(e.code()).isEqualTo(ErrorCode.CONFLICT));

        admin.recover(group.id(), new RecoverRequest(Optional.empty(), true, true));

        cluster.awaitHealthy();
        assertThat(admin.placementGroups().get(1).recovery().orElseThrow().appliedIndex())
                .isEqualTo(-1);
        await().atMost(SOON)
                .until(() -> find("vm1").orElseThrow().state() == Volume.State.AVAILABLE);
        // What the other groups have is there, and what this one had reads as zeroes.
        AttachedVolume volume = attach("vm1");
        int zeroes = 0;
        for (int extent = 0; extent < EXTENTS; extent++) {
            ByteBuf read =
                    volume.read((long) extent * EXTENT_BYTES, 4096).get(60, TimeUnit.SECONDS);
            zeroes += read.getByte(0) == 0 ? 1 : 0;
            assertThat(read.getByte(0)).isIn((byte) 0, (byte) 7);
            read.release();
        }
        assertThat(zeroes).isBetween(1, EXTENTS - 1);
        assertThatThrownBy(() -> volume.discard(0, 4096).get(60, TimeUnit.SECONDS))
                .hasMessageContaining("reads zeroes");
        admin.calls().call(DoubtCalls.accept("vm1", new AcceptRequest(true)));
        volume.write(0, Unpooled.wrappedBuffer(new byte[4096])).get(60, TimeUnit.SECONDS);
        volume.detach().get(60, TimeUnit.SECONDS);
        admin.createVolume(volume("vm2"));
        admin.deleteVolume("vm2");
        await().atMost(SOON).until(() -> find("vm2").isEmpty());
    }
}
