package io.mirach.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.mirach.admin.CreateVolumeRequest;
import io.mirach.admin.InitRequest;
import io.mirach.admin.PgView;
import io.mirach.admin.StatusView;
import io.mirach.admin.VerificationOrder;
import io.mirach.admin.VerificationView;
import io.mirach.client.AttachedVolume;
import io.mirach.model.Attachment;
import io.mirach.model.Block;
import io.mirach.server.node.config.NodeConfig;
import io.netty.buffer.Unpooled;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** A replica that the log no longer reaches catches up by what differs. */
class CatchUpIT {
    private static final Duration SOON = Duration.ofSeconds(120);
    private static final int MIB = 1 << 20;
    private static final int VOLUME_BYTES = 50 * MIB;
    private static final int HOT_BYTES = 256 << 10;

    private final SplittableRandom random = new SplittableRandom(1);
    private final ListAppender<ILoggingEvent> said = new ListAppender<>();
    private final ch.qos.logback.classic.Logger log =
            (ch.qos.logback.classic.Logger)
                    LoggerFactory.getLogger("io.mirach.server.maintenance.BackfillJob");
    private InProcessCluster cluster;
    private AttachedVolume volume;

    @BeforeEach
    void start(@TempDir Path folder) throws Exception {
        said.list = new CopyOnWriteArrayList<>();
        said.start();
        log.setLevel(Level.INFO);
        log.addAppender(said);
        NodeConfig.Replication slowCopies =
                new NodeConfig.Replication(
                        32 * MIB,
                        16 * MIB,
                        MIB,
                        1024 * MIB,
                        16 * MIB,
                        Duration.ZERO,
                        Duration.ZERO);
        cluster =
                new InProcessCluster(
                        folder,
                        3,
                        1,
                        config ->
                                NodeDraft.edited(config, draft -> draft.replication = slowCopies));
        cluster.startAll();
        cluster.admin().initCluster(new InitRequest(cluster.httpAddresses(), 1));
        awaitWhole();
        cluster.admin().createVolume(new CreateVolumeRequest("vm1", VOLUME_BYTES, 0));
        volume =
                cluster.client("gw1")
                        .attach("vm1", Attachment.Mode.READ_WRITE)
                        .get(60, TimeUnit.SECONDS);
    }

    @AfterEach
    void end() {
        log.detachAppender(said);
        cluster.close();
    }

    @Test
    void itReceivesWhatItMissedAlsoFromALeaderThatNeedsIt() throws Exception {
        writeAll();
        awaitWhole();
        requireEqual();
        missAScatteredHundredth();
        loseTheLeaderAmidACopy();
        assertThat(cluster.failures).isEmpty();
    }

    private void missAScatteredHundredth() throws Exception {
        cluster.stop(2);
        said.list.clear();
        for (int bytes = HOT_BYTES; bytes < VOLUME_BYTES / 100; bytes += Block.BYTES) {
            write(random.nextInt(VOLUME_BYTES / Block.BYTES) * Block.BYTES, Block.BYTES);
        }
        overwrite(56 * MIB);
        outrunTheLogs();
        cluster.start(2);
        awaitWhole();
        requireEqual();
        long receivedKiB =
                said.list.stream()
                        .filter(event -> event.getMessage().contains("has received"))
                        .mapToLong(event -> (long) event.getArgumentArray()[1])
                        .sum();
        assertThat(receivedKiB << 10).isBetween((long) HOT_BYTES, VOLUME_BYTES / 50L);
    }

    /** At the configured rate this copy would take 50 s, and a write waits 30 s at most. */
    private void loseTheLeaderAmidACopy() throws Exception {
        cluster.stop(2);
        writeAll();
        outrunTheLogs();
        cluster.start(2);
        StatusView.Copying copying =
                await().atMost(SOON)
                        .ignoreExceptions()
                        .until(
                                () -> cluster.admin().status().pgs().copying().orElseThrow(),
                                seen -> seen.doneBytes() >= MIB && seen.secondsLeft() > 0);
        assertThat(copying.leftBytes()).isBetween(1L, (long) VOLUME_BYTES);

        write(0, Block.BYTES);
        for (int node : List.of(2, 1, 0)) {
            cluster.stop(node);
        }
        cluster.start(2);
        cluster.start(1);
        write(MIB, Block.BYTES);
        cluster.start(0);
        awaitWhole();
        requireEqual();
    }

    private void outrunTheLogs() throws Exception {
        while (group().members().stream().noneMatch(PgView.Member::needsBackfill)) {
            overwrite(8 * MIB);
        }
    }

    private void overwrite(int bytes) throws Exception {
        for (int done = 0; done < bytes; done += HOT_BYTES) {
            write(0, HOT_BYTES);
        }
    }

    private void writeAll() throws Exception {
        for (int offset = 0; offset < VOLUME_BYTES; offset += MIB) {
            write(offset, MIB);
        }
    }

    private void write(int offset, int length) throws Exception {
        byte[] bytes = new byte[length];
        random.nextBytes(bytes);
        volume.write(offset, Unpooled.wrappedBuffer(bytes)).get(30, TimeUnit.SECONDS);
    }

    private PgView group() {
        return cluster.admin().placementGroups().stream()
                .filter(pg -> pg.id() == 1)
                .findAny()
                .orElseThrow();
    }

    private void awaitWhole() {
        await().atMost(SOON)
                .ignoreExceptions()
                .until(
                        this::group,
                        pg ->
                                pg.state() == PgView.Condition.HEALTHY
                                        && pg.members().stream()
                                                .allMatch(
                                                        m ->
                                                                m.appliedIndex()
                                                                        == pg.appliedIndex()));
    }

    private void requireEqual() {
        VerificationOrder order = cluster.admin().verify(1);
        VerificationView view =
                await().atMost(SOON)
                        .until(
                                () -> cluster.admin().verification(order),
                                VerificationView::settled);
        assertThat(view.verdict()).as("%s", view).isEqualTo(VerificationView.Verdict.EQUAL);
    }
}
