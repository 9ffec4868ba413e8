package io.mirach.server.chunk;

import static io.mirach.server.chunk.Commands.EPOCH;
import static io.mirach.server.chunk.Commands.EXTENT_BYTES;
import static io.mirach.server.chunk.Commands.HEAD;
import static io.mirach.server.chunk.Commands.PG;
import static io.mirach.server.chunk.Commands.VOLUME;
import static io.mirach.server.chunk.Commands.filled;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.mirach.model.Block;
import io.mirach.model.LayerId;
import io.mirach.model.PlacementGroupId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.cluster.WriteGate;
import io.mirach.protocol.data.ReadReply;
import io.mirach.protocol.data.ReadRequest;
import io.mirach.server.chunk.service.ChunkService;
import io.mirach.server.chunk.service.ChunkServiceConfig;
import io.mirach.server.chunk.service.LayerReaper;
import io.mirach.server.chunk.service.PeerRoom;
import io.mirach.server.store.StoreConfigs;
import io.mirach.server.store.StoreTampering;
import io.mirach.server.store.copy.StateDigests;
import io.mirach.server.store.copy.StateExport;
import io.mirach.server.store.failure.DamagedBlockException;
import io.mirach.server.store.format.LayerWork.Kind;
import io.mirach.server.store.read.BlocksRead;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.LongStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
@Tag("slow")
class LayerReaperTest {
    private static final ChunkReply OK = ChunkReply.of(ErrorCode.OK);
    private static final ChunkReply CONFLICT = ChunkReply.of(ErrorCode.CONFLICT);
    private static final LayerId SECOND = new LayerId(200);
    private static final LayerId THIRD = new LayerId(300);

    @TempDir Path dir;
    private final PeerRoom peers = new PeerRoom(() -> 0);
    private Replica replica;
    private ChunkService service;
    private LayerReaper reaper;

    @BeforeEach
    void open() {
        replica = new Replica(dir, StoreConfigs.unflushed());
        service =
                new ChunkService(
                        new ChunkServiceConfig(1 << 20, 1 << 20, 1, 100, 4),
                        peers,
                        (volume, head) -> CompletableFuture.completedFuture(Optional.empty()),
                        ByteBufAllocator.DEFAULT);
        apply(Commands.open(VOLUME, HEAD));
        apply(Commands.admit(VOLUME, 1, EPOCH));
        reaper = new LayerReaper(service, 1 << 30);
    }

    @AfterEach
    void close() {
        reaper.close();
        service.close();
        replica.close();
    }

    private void apply(ByteBuf command) {
        assertThat(replica.apply(command)).containsExactly(OK);
    }

    private void write(LayerId head, long sequence, int offset, int length) {
        apply(
                Commands.write(
                        Commands.identity(offset, sequence, 1, head),
                        offset,
                        filled(length, (int) sequence),
                        false));
    }

    private void reap() {
        service.serve(Replica.DIR, PG, new DirectLog(replica), replica.machine);
        reaper.start();
    }

    private List<LayerId> chain() {
        return replica.machine.tables().volume(VOLUME).orElseThrow().chain();
    }

    private long blocks(LayerId layer) {
        return LongStream.range(0, 1000)
                .mapToObj(
                        extent ->
                                replica.machine
                                        .store()
                                        .extent(layer, extent, Commands.BLOCKS_PER_EXTENT))
                .flatMap(Optional::stream)
                .mapToLong(extent -> extent.present().cardinality())
                .sum();
    }

    @Test
    void theSmallerLayerOfAForgottenSnapshotGoesIntoTheLargerOne() {
        write(HEAD, 1, 0, EXTENT_BYTES);
        apply(Commands.seal(HEAD, SECOND, 100));
        write(SECOND, 2, 0, 2 * Block.BYTES);
        apply(Commands.seal(SECOND, THIRD, 200));
        write(THIRD, 3, 0, Block.BYTES);
        apply(Commands.keep(200, 200L));
        reap();
        Awaitility.await().until(() -> chain().size() == 2);
        assertThat(chain()).containsExactly(THIRD, HEAD);
        assertThat(blocks(HEAD)).isEqualTo(EXTENT_BYTES / Block.BYTES);
        assertThat(replica.machine.tables().volume(VOLUME).orElseThrow().snapshots())
                .containsOnly(Map.entry(200L, HEAD));
        assertThat(reaper.waitingBytes(Replica.GROUP)).isZero();
    }

    @Test
    void aDataDirThatHangsHoldsUpNoMergesOfAnother(@TempDir Path other) {
        write(HEAD, 1, 0, Block.BYTES);
        apply(Commands.seal(HEAD, SECOND, 100));
        write(SECOND, 2, 0, 2 * Block.BYTES);
        apply(Commands.keep(100));
        try (Replica hanging = new Replica(other, StoreConfigs.unflushed())) {
            hanging.follow(replica);
            DirectLog log = new DirectLog(hanging);
            log.hold();
            service.serve(new UUID(9, 9), new PlacementGroupId(2), log, hanging.machine);
            reaper.start();
            Awaitility.await().until(log::holdsAny);
            service.serve(Replica.DIR, PG, new DirectLog(replica), replica.machine);
            Awaitility.await().until(() -> chain().equals(List.of(SECOND)));
            reaper.close();
            log.release();
        }
    }

    @Test
    void aLiveHeadStaysAndWhatItHidesIsDropped() {
        write(HEAD, 1, 0, EXTENT_BYTES);
        apply(Commands.seal(HEAD, SECOND, 100));
        write(SECOND, 2, 0, 2 * Block.BYTES);
        apply(Commands.keep(100));
        reap();
        Awaitility.await().until(() -> blocks(HEAD) == EXTENT_BYTES / Block.BYTES - 2);
        assertThat(chain()).containsExactly(SECOND, HEAD);
    }

    @Test
    void onAFullDiskWhatIsHiddenIsDroppedAndNothingIsCopied() {
        write(HEAD, 1, 0, 4 * Block.BYTES);
        apply(Commands.seal(HEAD, SECOND, 100));
        write(SECOND, 2, 0, 3 * Block.BYTES);
        replica.usableBytes.set(0);
        Awaitility.await().until(() -> replica.machine.store().freeSpace().isLow());
        apply(Commands.keep(100));
        reap();
        Awaitility.await().until(() -> blocks(HEAD) == 1);
        assertThat(chain()).containsExactly(SECOND, HEAD);
        replica.usableBytes.set(Long.MAX_VALUE);
        Awaitility.await().until(() -> chain().equals(List.of(SECOND)));
        assertThat(blocks(SECOND)).isEqualTo(4);
    }

    @Test
    void aFullFollowerHoldsMergesUnlessTheyFitIntoItsReserve() {
        UUID follower = new UUID(7, 7);
        write(HEAD, 1, 0, 4 * Block.BYTES);
        apply(Commands.seal(HEAD, SECOND, 100));
        write(SECOND, 2, 0, 3 * Block.BYTES);
        peers.heard(follower, Set.of(Replica.GROUP), WriteGate.FULL);
        apply(Commands.keep(100));
        reap();
        Awaitility.await().during(Duration.ofMillis(300)).until(() -> blocks(HEAD) <= 1);
        assertThat(chain()).containsExactly(SECOND, HEAD);
        assertThat(blocks(HEAD)).isEqualTo(1);

        peers.heard(new UUID(8, 8), Set.of(Replica.GROUP), WriteGate.MERGES_ONLY);
        peers.heard(follower, Set.of(Replica.GROUP), WriteGate.WAIT);
        Awaitility.await().during(Duration.ofMillis(1500)).until(() -> chain().size() == 2);

        peers.heard(follower, Set.of(Replica.GROUP), WriteGate.MERGES_ONLY);
        Awaitility.await().until(() -> chain().equals(List.of(SECOND)));
    }

    @Test
    void whatIsDamagedInOneReplicaIsMovedAsDamagedAndRepaired(@TempDir Path other) {
        write(HEAD, 1, 0, 4 * Block.BYTES);
        apply(Commands.seal(HEAD, SECOND, 100));
        write(SECOND, 2, 4 * Block.BYTES, 4 * Block.BYTES);
        apply(Commands.keep(100));
        try (Replica whole = new Replica(other, StoreConfigs.unflushed())) {
            whole.follow(replica);
            replica.machine.checkpoint();
            replica.closeStores();
            StoreTampering.damageBlock(dir, Replica.GROUP, HEAD, 2);
            replica.openStores();
            apply(
                    ChunkCommandCodec.encode(
                            new ChunkCommand.MergeLayers(HEAD, SECOND, Kind.UP, 0, 64),
                            ByteBufAllocator.DEFAULT));
            whole.follow(replica);
            assertThat(chain()).containsExactly(SECOND);
            assertThat(replica.damage.blocks)
                    .extracting(RecordedDamage.Block::layer, RecordedDamage.Block::block)
                    .containsExactly(tuple(HEAD, 2L), tuple(SECOND, 2L));
            assertThatThrownBy(() -> digest(replica)).isInstanceOf(DamagedBlockException.class);
            assertThat(replica.machine.hasLayer(HEAD)).isFalse();
            assertThat(replica.machine.repair(whole.machine.copy(SECOND, 2).orElseThrow()))
                    .isCompletedWithValue(Repair.DONE);
            assertThat(digest(replica)).isEqualTo(digest(whole));
        }
    }

    private static String digest(Replica of) {
        try (StateExport state = of.machine.export()) {
            return StateDigests.of(state);
        }
    }

    /** While a layer's blocks come down into the one below, none come down into itself. */
    @Test
    void aLayerIsPartOfOneMergeAtATime() {
        LayerId fourth = new LayerId(400);
        write(HEAD, 1, 0, 4 * Block.BYTES);
        apply(Commands.seal(HEAD, SECOND, 100));
        write(SECOND, 2, 0, 4 * Block.BYTES);
        apply(Commands.seal(SECOND, THIRD, 200));
        write(THIRD, 3, 0, 4 * Block.BYTES);
        apply(Commands.seal(THIRD, fourth, 300));
        apply(Commands.keep(300));
        assertThat(replica.apply(down(HEAD, SECOND, 0))).containsExactly(OK);
        assertThat(replica.apply(down(SECOND, THIRD, 0))).containsExactly(CONFLICT);
        assertThat(replica.apply(down(HEAD, SECOND, 0)))
                .as("a late copy")
                .containsExactly(CONFLICT);
        long next = replica.machine.tables().layer(HEAD).orElseThrow().work().get().nextBlock();
        assertThat(next).isPositive();
        while (chain().contains(SECOND)) {
            next = replica.machine.tables().layer(HEAD).orElseThrow().work().get().nextBlock();
            assertThat(replica.apply(down(HEAD, SECOND, next))).containsExactly(OK);
        }
        assertThat(replica.apply(down(HEAD, THIRD, 0))).containsExactly(OK);
    }

    private static ByteBuf down(LayerId lower, LayerId upper, long from) {
        return ChunkCommandCodec.encode(
                new ChunkCommand.MergeLayers(lower, upper, Kind.DOWN, from, 1),
                ByteBufAllocator.DEFAULT);
    }

    @Test
    void oneEntryMayHoldWritesAndTheMergeThatMovesThem() {
        List<ByteBuf> entry =
                List.of(
                        Commands.write(
                                Commands.identity(0, 1, 1, HEAD),
                                0,
                                filled(3 * Block.BYTES, 1),
                                false),
                        Commands.seal(HEAD, SECOND, 100),
                        Commands.write(
                                Commands.identity(0, 2, 1, SECOND),
                                0,
                                filled(Block.BYTES, 2),
                                false),
                        Commands.keep(100),
                        ChunkCommandCodec.encode(
                                new ChunkCommand.MergeLayers(HEAD, SECOND, Kind.UP, 0, 64),
                                ByteBufAllocator.DEFAULT),
                        Commands.write(
                                Commands.identity(0, 3, 1, SECOND),
                                Block.BYTES,
                                filled(100, 3),
                                false));
        assertThat(replica.apply(entry)).containsOnly(OK);
        assertThat(chain()).containsExactly(SECOND);
        assertThat(blocks(SECOND)).isEqualTo(3);
        BlocksRead read =
                replica.machine
                        .store()
                        .read(chain(), Commands.BLOCKS_PER_EXTENT, 1, 1, ByteBufAllocator.DEFAULT);
        byte[] expected = filled(Block.BYTES, 1);
        Arrays.fill(expected, 0, 100, (byte) 3);
        assertThat(ByteBufUtil.getBytes(read.data())).isEqualTo(expected);
        read.data().release();
    }

    @Test
    void whoReadsSeesTheSameWhileLayersAreMerged() throws Exception {
        byte[] content = new byte[EXTENT_BYTES];
        new Random(5).nextBytes(content);
        apply(Commands.write(Commands.identity(0, 1, 1, HEAD), 0, content, false));
        // Before it is read as a snapshot.
        apply(Commands.seal(HEAD, SECOND, HEAD.value()));
        DirectLog log = new DirectLog(replica);
        service.serve(Replica.DIR, PG, log, replica.machine);
        reaper.start();
        AtomicBoolean over = new AtomicBoolean();
        List<CompletableFuture<Integer>> readers =
                List.of(
                        CompletableFuture.supplyAsync(() -> readOften(content, true, over)),
                        CompletableFuture.supplyAsync(() -> readOften(content, false, over)));
        Random random = new Random(6);
        LayerId head = SECOND;
        for (int sequence = 2; sequence < 150; sequence++) {
            // What is there already, so that it changes its layer and nothing else.
            int from = random.nextInt(Commands.BLOCKS_PER_EXTENT) * Block.BYTES;
            int to = from + (1 + random.nextInt(4)) * Block.BYTES;
            log.propose(
                            Commands.write(
                                    Commands.identity(from, sequence, 1, head),
                                    from,
                                    Arrays.copyOfRange(content, from, Math.min(to, EXTENT_BYTES)),
                                    false))
                    .join();
            if (sequence % 2 == 0) {
                LayerId next = new LayerId(head.value() + 1);
                log.propose(Commands.seal(head, next, head.value())).join();
                log.propose(Commands.keep(head.value(), HEAD.value(), head.value())).join();
                head = next;
            }
        }
        Awaitility.await().until(() -> chain().size() <= 3);
        over.set(true);
        for (CompletableFuture<Integer> reader : readers) {
            assertThat(reader.join()).isPositive();
        }
        assertThat(replica.damage.blocks).isEmpty();
    }

    /** Returns how often. */
    private int readOften(byte[] content, boolean ofHead, AtomicBoolean over) {
        int count = 0;
        while (!over.get()) {
            LayerId layer = ofHead ? chain().get(0) : HEAD;
            ReadReply reply;
            try {
                reply =
                        service.read(
                                        new ReadRequest(
                                                PG,
                                                VOLUME,
                                                ofHead ? Optional.of(EPOCH) : Optional.empty(),
                                                layer,
                                                0,
                                                Commands.BLOCKS_PER_EXTENT,
                                                Optional.empty()))
                                .join();
            } catch (CompletionException e) {
                assertThat(e).hasCauseInstanceOf(MirachException.class);
                assertThat(((MirachException) e.getCause()).code())
                        .isEqualTo(ErrorCode.STALE_LAYER);
                continue;
            }
            byte[] read = ByteBufUtil.getBytes(reply.data());
            reply.data().release();
            assertThat(read).isEqualTo(content);
            count++;
        }
        return count;
    }
}
