package io.mirach.server.chunk;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.Block;
import io.mirach.model.Proof;
import io.mirach.protocol.cluster.DigestPiece;
import io.mirach.server.Seeds;
import io.mirach.server.store.copy.BlockCopy;
import io.mirach.server.store.copy.StateDigest;
import io.mirach.server.store.copy.StateExport;
import io.mirach.server.store.copy.StatePiece;
import io.mirach.server.store.format.BlockValue;
import io.mirach.server.store.format.LayerRecord;
import io.netty.buffer.ByteBufAllocator;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.LongStream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * One of two replicas gets a wrong block with a right checksum, and they are compared in pieces.
 * Between the pieces, volumes are written, sealed, cloned, flattened, rolled back and dropped, and
 * layers are merged. Replicas whose pieces were all equal must be equal as a whole. Run one seed
 * again with {@code -Dmirach.seed=N}.
 */
class ProofModelTest {
    private static final int PROOFS = 40;
    private static final int VOLUME_BLOCKS = 24;
    private static final int PAGE_BYTES = 9 << 10;

    private record Hashed(String sha256, long blocks, long nextExtent) {}

    @TempDir Path dir;

    static List<Long> seeds() {
        return Seeds.upTo(2);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    @Tag("slow")
    void noWrongBlockEscapesThePieces(long seed) {
        try (LayerRun run = new LayerRun(dir, seed)) {
            int foundLate = 0;
            for (int proof = 0; proof < PROOFS; proof++) {
                run.writeMuch(run.any(run.guests));
                change(run);
                boolean planted = run.random.nextInt(6) > 0;
                if (planted) {
                    plant(run);
                }
                long cursor = prove(run);
                if (cursor != Proof.Cursor.END) {
                    assertThat(planted).as("pieces of equal replicas differ").isTrue();
                    foundLate += cursor > 0 ? 1 : 0;
                    heal(run);
                }
                run.requireSame(run.lagging);
            }
            // Else it shows nothing.
            assertThat(foundLate).isGreaterThan(5);
            assertThat(run.merged).isGreaterThan(10);
        }
    }

    @Test
    void piecesHaveEachBlockOnceAndTheRecordsHaveNone() {
        try (LayerRun run = new LayerRun(dir, 1)) {
            LayerRun.Guest guest = run.guests.get(0);
            run.writeMuch(guest);
            run.seal(guest);
            run.writeMuch(guest);
            List<Hashed> pieces =
                    LongStream.range(0, 3)
                            .mapToObj(from -> hash(run.first, new DigestPiece(0, from, 1)))
                            .toList();
            assertThat(pieces)
                    .extracting(Hashed::nextExtent)
                    .containsExactly(1L, 2L, Proof.Cursor.END);
            assertThat(pieces.stream().mapToLong(Hashed::blocks).sum())
                    .isEqualTo(blocks(run.first).stream().filter(b -> !b.isAbsent()).count());

            run.lagging.follow(run.first);
            BlockCopy wrong = plant(run);
            Hashed records = hash(run.first, DigestPiece.RECORDS);
            assertThat(hash(run.lagging, DigestPiece.RECORDS)).isEqualTo(records);
            put(run.lagging, wrong, new byte[0]);
            assertThat(hash(run.lagging, DigestPiece.RECORDS)).isNotEqualTo(records);
        }
    }

    /** Returns where the first piece begins that differs. */
    private static long prove(LayerRun run) {
        long cursor = 0;
        while (cursor != Proof.Cursor.END) {
            DigestPiece piece = new DigestPiece(0, cursor, 1 + run.random.nextInt(20));
            Hashed right = hash(run.first, piece);
            if (!right.equals(hash(run.lagging, piece))) {
                break;
            }
            assertThat(right.nextExtent()).isGreaterThan(cursor);
            cursor = right.nextExtent();
            change(run);
        }
        return cursor;
    }

    private static void change(LayerRun run) {
        for (int left = run.random.nextInt(10); left > 0; left--) {
            LayerRun.Guest guest = run.any(run.guests);
            switch (run.random.nextInt(16)) {
                case 0, 1 -> run.seal(guest);
                case 2 -> run.forget(guest);
                case 3, 4 -> run.cloneOne();
                case 5 -> run.flatten(guest);
                case 6 -> run.rollBack(guest);
                case 7 -> run.drop(guest);
                case 8, 9 -> run.write();
                default -> run.merge();
            }
        }
        run.lagging.follow(run.first);
    }

    private static Hashed hash(Replica replica, DigestPiece order) {
        try (StateExport state = replica.machine.export()) {
            StatePiece piece = StatePiece.of(state, order);
            StateDigest digest = new StateDigest(true);
            while (piece.hasMore()) {
                piece.hashPage(
                        digest,
                        PAGE_BYTES,
                        ByteBufAllocator.DEFAULT,
                        damage -> {
                            throw damage;
                        });
            }
            return new Hashed(digest.end(), digest.blocks(), piece.nextExtent());
        }
    }

    private static List<BlockCopy> blocks(Replica replica) {
        List<BlockCopy> all = new ArrayList<>();
        for (LayerRecord layer : replica.machine.store().tables().layers()) {
            for (int block = 0; block < VOLUME_BLOCKS; block++) {
                all.add(replica.machine.copy(layer.layer(), block).orElseThrow());
            }
        }
        return all;
    }

    private static BlockCopy plant(LayerRun run) {
        BlockCopy block =
                run.any(
                        blocks(run.lagging).stream()
                                .filter(b -> !b.isAbsent() && !b.isZero())
                                .toList());
        byte[] value = block.value().clone();
        value[BlockValue.HEADER_BYTES + run.random.nextInt(Block.BYTES)] ^= 1;
        CRC32C crc = new CRC32C();
        crc.update(value, BlockValue.HEADER_BYTES, Block.BYTES);
        ByteBuffer.wrap(value).putInt(1, (int) crc.getValue());
        put(run.lagging, block, value);
        return block;
    }

    private static void heal(LayerRun run) {
        for (BlockCopy right : blocks(run.first)) {
            BlockCopy own = run.lagging.machine.copy(right.layer(), right.block()).orElseThrow();
            if (!Arrays.equals(own.value(), right.value())) {
                put(run.lagging, right, right.value());
            }
        }
    }

    private static void put(Replica replica, BlockCopy at, byte[] value) {
        assertThat(
                        replica.machine.repair(
                                new BlockCopy(
                                        at.layer(),
                                        at.block(),
                                        at.position(),
                                        at.changedIndex(),
                                        value)))
                .isCompletedWithValue(Repair.DONE);
    }
}
