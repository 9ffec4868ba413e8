package io.mirach.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.admin.AddDiskRequest;
import io.mirach.admin.AddNodeRequest;
import io.mirach.admin.CloneRequest;
import io.mirach.admin.CreateSnapshotRequest;
import io.mirach.admin.CreateVolumeRequest;
import io.mirach.admin.DiskClient;
import io.mirach.admin.InitRequest;
import io.mirach.admin.NodeDutyRequest;
import io.mirach.admin.PgView;
import io.mirach.admin.pool.PoolClient;
import io.mirach.admin.pool.PoolSettings;
import io.mirach.client.AttachedVolume;
import io.mirach.client.MirachClient;
import io.mirach.model.Attachment;
import io.mirach.model.NodeDuty;
import io.mirach.model.Pool;
import io.mirach.model.SnapshotName;
import io.mirach.model.Stripes;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.raft.FileStores;
import io.mirach.server.node.config.NodeConfig;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The ways out of a full cluster. Three nodes have a small disk each, and a fourth is spare. */
class FullClusterIT {
    private static final Duration SOON = Duration.ofSeconds(90);
    private static final int MIB = 1 << 20;
    // Writes stop at 160 MiB of free space, and resume by 200.
    private static final int GAP_MIB = 40;
    private static final long DISK_BYTES = 384L * MIB;
    private static final int OLD_MIB = 112;

    @TempDir Path folder;
    private final Map<Path, CountedDisk> disks = new ConcurrentHashMap<>();
    private InProcessCluster cluster;
    private MirachClient client;
    private AttachedVolume volume;
    private int writtenMib;

    @BeforeEach
    void start() throws Exception {
        FileStores.replace(this::disk);
        NodeConfig.Replication quick =
                new NodeConfig.Replication(
                        32 * MIB,
                        16 * MIB,
                        0,
                        1024 * MIB,
                        1024 * MIB,
                        Duration.ZERO,
                        Duration.ZERO);
        cluster =
                new InProcessCluster(
                        folder,
                        4,
                        1,
                        config -> NodeDraft.edited(config, draft -> draft.replication = quick));
        for (int node = 0; node < 3; node++) {
            cluster.start(node);
        }
        cluster.admin().initCluster(new InitRequest(cluster.httpAddresses().subList(0, 3), 2));
        InProcessCluster.useWideVolumes(cluster.admin());
        awaitWhole();
        client = cluster.client("gw1");
        volume = create("vm");
    }

    @AfterEach
    void end() {
        try {
            cluster.close();
        } finally {
            FileStores.restore();
        }
        assertThat(cluster.failures).isEmpty();
    }

    @Test
    void aDiscardReachesANodeThatReturnsWithoutSpaceForItsBacklog() throws Exception {
        for (; writtenMib < 16; writtenMib++) {
            write(volume, writtenMib);
        }
        awaitWhole();
        cluster.stop(2);
        // Many entries, but so few bytes that the logs keep them.
        for (int i = 0; i < 128; i++) {
            volume.write((long) (i % 8) * MIB, Unpooled.wrappedBuffer(content(i % 8), 0, 8192))
                    .get();
        }
        while (writtenMib > 8) {
            volume.discard((long) --writtenMib * MIB, MIB).get();
        }
        CountedDisk away = disk(cluster.config(2).dataDirs().get(0));
        away.maxUsableBytes = 56L * MIB;
        cluster.start(2);
        awaitWhole();
        away.maxUsableBytes = DISK_BYTES;
        awaitWrites();
        requireContent();
    }

    @Test
    void deletingSnapshotsFreesWhatOnlyTheHeadHidesAlsoOnANodeThatWasDown() throws Exception {
        AttachedVolume old = createOld();
        List<String> names = List.of("first", "second");
        names.forEach(
                name -> cluster.admin().createSnapshot("old", new CreateSnapshotRequest(name)));
        for (int mib = 0; mib < OLD_MIB; mib++) {
            old.discard((long) mib * MIB, MIB).get();
        }
        fill();
        cluster.stop(2);
        names.forEach(name -> cluster.admin().deleteSnapshot(new SnapshotName("old", name)));
        awaitWrites();
        cluster.start(2);
        awaitWhole();
        awaitGrowth();
        requireContent();
    }

    @Test
    void aFlattenThatDoesNotFitWaitsUntilAVolumeIsDeleted() throws Exception {
        createOld().detach().get();
        for (; writtenMib < 8; writtenMib++) {
            write(volume, writtenMib);
        }
        cluster.admin()
                .cloneVolume("vm", new CloneRequest("clone", Optional.empty(), Optional.empty()));
        cluster.admin().flattenVolume("clone");
        await().during(Duration.ofSeconds(4)).atMost(SOON).until(() -> !isFlat());
        cluster.admin().deleteVolume("old");
        await().atMost(SOON).until(this::isFlat);
    }

    private boolean isFlat() {
        return cluster.admin().volume("clone").parent().isEmpty();
    }

    /** Of a wide volume a replica moves, and of a narrow one slots do. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aLostDiskIsRebuiltOnANewNodeAndNewDisksBringWritesBack(boolean isNarrow) throws Exception {
        if (isNarrow) {
            new PoolClient(cluster.admin())
                    .set(Pool.DEFAULT, PoolSettings.NONE.withStripes(Stripes.AUTO));
            volume = create("narrow");
        }
        fill();
        cluster.stop(2);
        disk(cluster.config(3).dataDirs().get(0)).totalBytes = (isNarrow ? 3 : 2) * DISK_BYTES;
        cluster.start(3);
        cluster.admin().addNode(new AddNodeRequest(cluster.httpAddresses().get(3), false));
        cluster.admin()
                .setDuty(
                        cluster.name(2),
                        new NodeDutyRequest(
                                Optional.of(NodeDuty.State.DRAINING), OptionalLong.empty()));
        for (int node = 0; node < 2; node++) {
            Path added = Files.createDirectory(folder.resolve("added-" + node));
            new DiskClient(cluster.admin())
                    .add(cluster.name(node), new AddDiskRequest(added.toString()));
        }
        awaitGrowth();
        awaitWhole();
        requireContent();
    }

    private CountedDisk disk(Path path) {
        return disks.computeIfAbsent(
                folder.resolve(folder.relativize(path).getName(0)),
                dir -> new CountedDisk(dir, DISK_BYTES));
    }

    private AttachedVolume create(String name) throws Exception {
        cluster.admin().createVolume(new CreateVolumeRequest(name, DISK_BYTES, 0));
        return client.attach(name, Attachment.Mode.READ_WRITE).get(60, TimeUnit.SECONDS);
    }

    private AttachedVolume createOld() throws Exception {
        AttachedVolume old = create("old");
        for (int mib = 0; mib < OLD_MIB; mib++) {
            assertThat(write(old, mib)).isTrue();
        }
        return old;
    }

    private void fill() throws Exception {
        while (write(volume, writtenMib)) {
            writtenMib++;
        }
    }

    /** Returns false if there is no space. */
    private static boolean write(AttachedVolume to, int mib) throws Exception {
        try {
            to.write((long) mib * MIB, Unpooled.wrappedBuffer(content(mib)))
                    .get(SOON.toSeconds(), TimeUnit.SECONDS);
            return true;
        } catch (ExecutionException e) {
            if (e.getCause() instanceof MirachException refusal
                    && refusal.code() == ErrorCode.NO_SPACE) {
                return false;
            }
            throw e;
        }
    }

    private static byte[] content(int mib) {
        byte[] bytes = new byte[MIB];
        new SplittableRandom(mib).nextBytes(bytes);
        return bytes;
    }

    /** In two extents, so in both groups. */
    private void awaitWrites() {
        await().atMost(SOON).until(() -> write(volume, 0));
        await().atMost(SOON).until(() -> write(volume, 4));
    }

    /** More than a disk that has refused writes may take without anything being freed. */
    private void awaitGrowth() {
        for (int end = writtenMib + GAP_MIB; writtenMib < end; writtenMib++) {
            await().pollDelay(Duration.ZERO).atMost(SOON).until(() -> write(volume, writtenMib));
        }
    }

    private void requireContent() throws Exception {
        for (int mib = 0; mib < writtenMib; mib++) {
            ByteBuf read = volume.read((long) mib * MIB, MIB).get();
            assertThat(ByteBufUtil.getBytes(read)).isEqualTo(content(mib));
            read.release();
        }
    }

    private void awaitWhole() {
        await().atMost(SOON)
                .ignoreExceptions()
                .until(
                        () -> cluster.admin().placementGroups(),
                        all -> all.size() > 2 && all.stream().allMatch(FullClusterIT::isWhole));
    }

    private static boolean isWhole(PgView pg) {
        return pg.state() == PgView.Condition.HEALTHY
                && pg.members().stream()
                        .allMatch(member -> member.appliedIndex() == pg.appliedIndex());
    }
}
