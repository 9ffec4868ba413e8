package io.mirach.server.chunk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.mirach.model.LayerId;
import io.mirach.model.Proof;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.cluster.DigestPiece;
import io.mirach.protocol.cluster.GroupOrder;
import io.mirach.protocol.cluster.WriteGate;
import io.mirach.server.Seeds;
import io.mirach.server.cluster.ReplicaDigest;
import io.mirach.server.maintenance.Digests;
import io.mirach.server.store.StoreConfigs;
import io.mirach.server.store.StoreTampering;
import io.mirach.server.store.copy.StateDigest;
import io.mirach.server.store.copy.StateDigests;
import io.mirach.server.store.copy.StateExport;
import io.mirach.server.store.copy.StatePiece;
import io.mirach.server.store.failure.DamagedBlockException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Replicas are hashed where their logs order it: equal if, and only if, they hold the same. */
@Tag("slow")
class DigestTest {
    private static final UUID DIR = new UUID(3, 3);
    private static final long FAST = 1L << 40;
    private static final long DISK_BYTES = 1L << 30;
    private static final int MIN_PAGE_BYTES = 8 << 10;

    // Too long for its waits alone to count as holding back writers.
    private static final DigestPiece ALL = new DigestPiece(1, 0, Integer.MAX_VALUE);

    @TempDir Path folder;
    private Replica leader;
    private Replica follower;
    private long admissions = 1;

    @BeforeEach
    void open() {
        leader = new Replica(folder.resolve("leader"), StoreConfigs.flushed());
        follower = new Replica(folder.resolve("follower"), StoreConfigs.unflushed());
        leader.apply(
                Commands.open(Commands.VOLUME, Commands.HEAD),
                Commands.admit(Commands.VOLUME, 1, Commands.EPOCH));
    }

    @AfterEach
    void close() {
        for (Replica replica : List.of(leader, follower)) {
            replica.digestsOrdered.forEach(ordered -> ordered.state().close());
            replica.close();
        }
    }

    private static ByteBuf order(long id) {
        return Commands.order(new GroupOrder.TakeDigest(Commands.PG, id, List.of(), ALL));
    }

    private static String digest(StateExport state, Random pages) {
        StateDigest digest = new StateDigest(false);
        StateDigests.forEachPage(
                state, () -> MIN_PAGE_BYTES + pages.nextInt(200 << 10), digest::add);
        assertThat(digest.blocks()).isEqualTo(state.countBlocks());
        return digest.end();
    }

    private static String digestNow(Replica replica) {
        try (StateExport state = replica.machine.export()) {
            return digest(state, new Random(1));
        }
    }

    @Test
    void aCondensedDigestTellsBlocksWithTheSameCrc32cApart() {
        Set<Long> crcs = new HashSet<>();
        Set<String> digests = new HashSet<>();
        for (int content = 1; content <= 2; content++) {
            ByteBuffer block =
                    ByteBuffer.allocate(4096).order(ByteOrder.LITTLE_ENDIAN).putInt(0, content);
            CRC32C crc = new CRC32C();
            crc.update(block.array(), 0, 4092);
            block.putInt(4092, (int) crc.getValue());
            crc.update(block.array(), 4092, 4);
            crcs.add(crc.getValue());
            try (Replica replica =
                    new Replica(folder.resolve("of" + content), StoreConfigs.unflushed())) {
                replica.apply(
                        Commands.open(Commands.VOLUME, Commands.HEAD),
                        Commands.admit(Commands.VOLUME, 1, Commands.EPOCH));
                replica.apply(Commands.write(0, 1, block.array()));
                StateDigest digest = new StateDigest(true);
                try (StateExport state = replica.machine.export()) {
                    StateDigests.forEachPage(state, () -> MIN_PAGE_BYTES, digest::add);
                }
                assertThat(digest.blocks()).isEqualTo(1);
                digests.add(digest.end());
            }
        }
        assertThat(crcs).hasSize(1);
        assertThat(digests).hasSize(2);
    }

    @Test
    void layersAndSnapshotsArePartOfIt() {
        LayerId next = new LayerId(200);
        follower.apply(
                Commands.open(Commands.VOLUME, Commands.HEAD),
                Commands.admit(Commands.VOLUME, 1, Commands.EPOCH));
        for (Replica replica : List.of(leader, follower)) {
            replica.apply(Commands.write(0, 1, Commands.filled(4096, 1)));
        }
        String before = digestNow(leader);
        assertThat(digestNow(follower)).isEqualTo(before);
        // The same blocks in the same layers, but another snapshot.
        leader.apply(Commands.seal(Commands.HEAD, next, 100));
        follower.apply(Commands.seal(Commands.HEAD, next, 101));
        assertThat(digestNow(leader)).isNotEqualTo(before).isNotEqualTo(digestNow(follower));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "01070000000000000102",
                "01080000000000000102" + "00000001" + "00000000000000030000000000000004"
            })
    void aDigestOfTheWholeStateInAnOldLogIsReplayedWithoutEffect(String entry) {
        String before = digestNow(leader);

        List<ChunkReply> replies =
                leader.apply(Unpooled.wrappedBuffer(HexFormat.of().parseHex(entry)));

        assertThat(replies).extracting(ChunkReply::code).containsExactly(ErrorCode.OK);
        assertThat(leader.digestsOrdered).isEmpty();
        assertThat(digestNow(leader)).isEqualTo(before);
    }

    static List<Long> seeds() {
        return Seeds.upTo(3);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void replicasAreEqualWhereTheOrderStandsHoweverTheyKeepTheirFiles(long seed) {
        Random random = new Random(seed);
        RandomWriter writer = new RandomWriter(random);
        for (int round = 1; round <= 8; round++) {
            write(writer, random, 10);
            List<ByteBuf> entry = new ArrayList<>();
            // Its entry counts as a whole, also what stands behind the order.
            entry.add(writer.command());
            entry.add(order(round));
            entry.add(writer.command());
            leader.apply(entry);
            assertThat(last(leader).state().position()).isEqualTo(leader.machine.appliedPosition());
            write(writer, random, 3);
            if (random.nextBoolean()) {
                follower.follow(leader);
                follower.machine.checkpoint();
            }
            if (random.nextBoolean()) {
                forget(follower);
                follower.restart();
            }
            if (random.nextBoolean()) {
                leader.machine.checkpoint();
            }
            follower.follow(leader);
            Replica.Ordered asLed = last(leader);
            assertThat(asLed.id()).isEqualTo(round);
            if (!follower.digestsOrdered.isEmpty() && last(follower).id() == round) {
                Replica.Ordered asFollowed = last(follower);
                assertThat(asFollowed.state().position()).isEqualTo(asLed.state().position());
                assertThat(digest(asFollowed.state(), random))
                        .as("seed %s round %s", seed, round)
                        .isEqualTo(digest(asLed.state(), random))
                        .isNotEqualTo(digestNow(leader));
            }
            assertThat(digestNow(follower)).isEqualTo(digestNow(leader));
        }
        writer.release();
    }

    private void write(RandomWriter writer, Random random, int entries) {
        for (int i = 0; i < entries; i++) {
            List<ByteBuf> batch = new ArrayList<>();
            for (int n = random.nextInt(4); n >= 0; n--) {
                batch.add(writer.command());
            }
            leader.apply(batch);
        }
        // What always changes.
        leader.apply(Commands.admit(Commands.VOLUME, ++admissions, Commands.EPOCH));
    }

    private static Replica.Ordered last(Replica replica) {
        return replica.digestsOrdered.get(replica.digestsOrdered.size() - 1);
    }

    private static void forget(Replica replica) {
        replica.digestsOrdered.forEach(ordered -> ordered.state().close());
        replica.digestsOrdered.clear();
    }

    // ---- What must not stay hidden ----

    private String tampered(Consumer<Path> tampering) {
        for (int block = 0; block < 20; block++) {
            leader.apply(
                    Commands.write(
                            (long) block * 4096, block + 1, Commands.filled(4096, 1 + block)));
        }
        follower.follow(leader);
        follower.machine.checkpoint();
        assertThat(digestNow(follower)).isEqualTo(digestNow(leader));
        follower.closeStores();
        tampering.accept(follower.dir);
        follower.openStores();
        return digestNow(follower);
    }

    @Test
    void anotherByteInABlockWithARightChecksumShows() {
        String changed =
                tampered(
                        dir ->
                                StoreTampering.replaceBlock(
                                        dir, Replica.GROUP, Commands.HEAD, 7, 200));
        assertThat(changed).isNotEqualTo(digestNow(leader));
    }

    @Test
    void windowThatDiffersShows() {
        String changed =
                tampered(
                        dir ->
                                StoreTampering.removeWindow(
                                        dir,
                                        Replica.GROUP,
                                        Commands.VOLUME,
                                        Commands.EPOCH,
                                        Commands.slotOf(0)));
        assertThat(changed).isNotEqualTo(digestNow(leader));
    }

    @Test
    void missingBlockIsDamage() {
        assertThatThrownBy(
                        () ->
                                tampered(
                                        dir ->
                                                StoreTampering.removeBlock(
                                                        dir, Replica.GROUP, Commands.HEAD, 7)))
                .isInstanceOf(DamagedBlockException.class)
                .hasMessageContaining("block 7 of layer 100");
    }

    @Test
    void wrongChecksumIsDamage() {
        assertThatThrownBy(
                        () ->
                                tampered(
                                        dir ->
                                                StoreTampering.damageBlock(
                                                        dir, Replica.GROUP, Commands.HEAD, 7)))
                .isInstanceOf(DamagedBlockException.class)
                .hasMessageContaining("block 7 of layer 100");
    }

    // ---- In the background ----

    private final RecordedDamage damage = new RecordedDamage();
    private final AtomicReference<WriteGate> gate = new AtomicReference<>(WriteGate.OPEN);
    private Duration maxHold = Duration.ofHours(1);

    private Digests digests(long bytesPerSecond) {
        return new Digests(
                (dir, group) -> OptionalLong.of(99),
                dir -> damage,
                new Digests.Pace(bytesPerSecond, FAST, maxHold),
                ByteBufAllocator.DEFAULT);
    }

    private void begin(Digests digests, long id) {
        begin(digests, id, List.of());
    }

    private void begin(Digests digests, long id, List<UUID> only) {
        digests.begin(
                DIR,
                Replica.GROUP,
                new DigestOrder(id, only, ALL),
                leader.machine.export(),
                gate::get,
                DISK_BYTES);
    }

    @Test
    void aCertificationOvertakesAScrubAndEachDirHasItsOwnPace() {
        UUID other = new UUID(5, 55);
        DigestPiece piece = new DigestPiece(1, 0, 100);
        try (Digests digests = digests(1)) {
            for (UUID dir : List.of(DIR, other)) {
                digests.begin(
                        dir,
                        Replica.GROUP,
                        new DigestOrder(1, List.of(), piece),
                        leader.machine.export(),
                        () -> WriteGate.OPEN,
                        DISK_BYTES);
                ReplicaDigest.Query query = new ReplicaDigest.Query(dir, Replica.GROUP, 1);
                await().atMost(Duration.ofSeconds(30))
                        .until(() -> digests.answer(query).bytes() > 0);
            }
            digests.begin(
                    DIR,
                    Replica.GROUP,
                    new DigestOrder(2, List.of(DIR), piece),
                    leader.machine.export(),
                    () -> WriteGate.OPEN,
                    DISK_BYTES);
            assertThat(ended(digests, 2).nextExtent()).hasValue(Proof.Cursor.END);
            assertThat(answer(digests, 1).state()).isEqualTo(ReplicaDigest.State.RUNNING);
        }
    }

    private static ReplicaDigest answer(Digests digests, long id) {
        return digests.answer(new ReplicaDigest.Query(DIR, Replica.GROUP, id));
    }

    private static ReplicaDigest ended(Digests digests, long id) {
        return Awaitility.await()
                .atMost(Duration.ofSeconds(60))
                .until(
                        () -> answer(digests, id),
                        digest -> digest.state() != ReplicaDigest.State.RUNNING);
    }

    private void fill() {
        for (int extent = 0; extent < 16; extent++) {
            int offset = extent * Commands.EXTENT_BYTES;
            leader.apply(
                    Commands.write(offset, 1, Commands.filled(Commands.EXTENT_BYTES, 5 + extent)));
        }
    }

    @Test
    void resultIsKeptAndTheFirstOrderOfAnIdCounts() {
        fill();
        StateDigest all = new StateDigest(false);
        try (StateExport state = leader.machine.export()) {
            for (StatePiece piece = StatePiece.of(state, ALL); piece.hasMore(); ) {
                piece.hashPage(all, MIN_PAGE_BYTES, ByteBufAllocator.DEFAULT, found -> {});
            }
        }
        String expected = all.end();
        try (Digests digests = digests(FAST)) {
            assertThat(answer(digests, 5).state()).isEqualTo(ReplicaDigest.State.UNKNOWN);
            assertThat(answer(digests, 5).index()).isEqualTo(99);
            long index = leader.machine.appliedPosition().index();
            begin(digests, 5);
            leader.apply(Commands.zero(0, 2, 4096));
            begin(digests, 5);
            ReplicaDigest digest = ended(digests, 5);
            assertThat(digest.state()).isEqualTo(ReplicaDigest.State.DONE);
            assertThat(digest.sha256()).isEqualTo(expected);
            assertThat(digest.index()).isEqualTo(index);
            assertThat(digest.doneBlocks()).isEqualTo(256);
            assertThat(digest.totalBlocks()).isEqualTo(256);
            begin(digests, 6);
            assertThat(ended(digests, 6).sha256()).isNotEqualTo(expected);
            for (long id = 7; id < 12; id++) {
                begin(digests, id);
            }
            assertThat(answer(digests, 5).state()).isEqualTo(ReplicaDigest.State.UNKNOWN);
        }
    }

    @Test
    void digestOfSomeIsTakenAtItsOwnPace() {
        fill();
        try (Digests digests = digests(1)) {
            begin(digests, 1, List.of(DIR));
            assertThat(ended(digests, 1).state()).isEqualTo(ReplicaDigest.State.DONE);
        }
    }

    @Test
    void newerOrderReplacesOneThatIsNotDone() {
        fill();
        try (Digests digests = digests(1)) {
            begin(digests, 1);
            begin(digests, 2);
            assertThat(answer(digests, 1).state()).isEqualTo(ReplicaDigest.State.FAILED);
            assertThat(answer(digests, 1).detail()).contains("newer");
            assertThat(answer(digests, 2).state()).isEqualTo(ReplicaDigest.State.RUNNING);
            digests.close();
            assertThat(answer(digests, 2).state()).isEqualTo(ReplicaDigest.State.FAILED);
        }
    }

    @Test
    void stateIsLetGoWhenTheDiskIsNearlyFullOrTheReplicaIsClosed() {
        fill();
        try (Digests digests = digests(FAST)) {
            gate.set(WriteGate.FULL);
            begin(digests, 1);
            assertThat(ended(digests, 1).detail()).contains("nearly full");
            gate.set(WriteGate.OPEN);
            StateExport state = leader.machine.export();
            leader.closeStores();
            digests.begin(
                    DIR,
                    Replica.GROUP,
                    new DigestOrder(2, List.of(), ALL),
                    state,
                    gate::get,
                    DISK_BYTES);
            assertThat(ended(digests, 2).state()).isEqualTo(ReplicaDigest.State.FAILED);
            leader.openStores();
        }
    }

    @Test
    void aLongHoldGivesWayToWritersThatAreHeavilySlowed() {
        fill();
        maxHold = Duration.ZERO;
        try (Digests digests = digests(FAST)) {
            gate.set(WriteGate.slowedBy(0.4));
            begin(digests, 1);
            assertThat(ended(digests, 1).state()).isEqualTo(ReplicaDigest.State.DONE);
            gate.set(WriteGate.slowedBy(0.6));
            begin(digests, 2);
            assertThat(ended(digests, 2).detail()).contains("writers wait");
        }
    }

    @Test
    void aCertificationWorksOnAFullDiskButLetsTheCleanerGoFirst() {
        fill();
        assertThat(certify(WriteGate.FULL, WriteGate.FULL)).isEqualTo(ReplicaDigest.State.DONE);
        assertThat(certify(WriteGate.OPEN, WriteGate.WAIT)).isEqualTo(ReplicaDigest.State.DONE);
        assertThat(certify(WriteGate.WAIT, WriteGate.OPEN)).isEqualTo(ReplicaDigest.State.FAILED);
    }

    private ReplicaDigest.State certify(WriteGate atFirst, WriteGate later) {
        gate.set(atFirst);
        DigestOrder order = new DigestOrder(1, List.of(DIR), new DigestPiece(1, 0, 100));
        try (Digests digests = digests(FAST)) {
            digests.begin(
                    DIR,
                    Replica.GROUP,
                    order,
                    leader.machine.export(),
                    () -> gate.getAndSet(later),
                    DISK_BYTES);
            return ended(digests, 1).state();
        }
    }

    @Test
    void recordsAreHashedOnAFullDiskSinceAVoteWaitsForThem() {
        fill();
        try (Digests digests = digests(FAST)) {
            DigestOrder order = new DigestOrder(1, List.of(DIR), DigestPiece.RECORDS);
            gate.set(WriteGate.WAIT);
            digests.begin(
                    DIR, Replica.GROUP, order, leader.machine.export(), gate::get, DISK_BYTES);
            assertThat(ended(digests, 1).state()).isEqualTo(ReplicaDigest.State.DONE);
        }
    }

    @Test
    void damageIsReported() {
        fill();
        leader.machine.checkpoint();
        leader.closeStores();
        StoreTampering.damageBlock(leader.dir, Replica.GROUP, new LayerId(100), 21);
        leader.openStores();
        try (Digests digests = digests(FAST)) {
            begin(digests, 1);
            assertThat(ended(digests, 1).state()).isEqualTo(ReplicaDigest.State.DAMAGED);
            assertThat(answer(digests, 1).detail()).contains("block 21 of layer 100");
            assertThat(damage.blocks).extracting(RecordedDamage.Block::block).containsExactly(21L);
        }
    }
}
