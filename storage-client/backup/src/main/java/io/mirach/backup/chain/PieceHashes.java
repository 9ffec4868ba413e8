package io.mirach.backup.chain;

import io.mirach.backup.format.Part;
import io.mirach.backup.format.Ranges;
import io.mirach.model.Block;
import io.mirach.transfer.ContentDigest;
import io.mirach.transfer.Difference;
import java.io.IOException;
import java.nio.LongBuffer;
import java.util.List;
import java.util.Optional;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Goes through the blocks of a piece. It keeps the hashes of one part in place of its blocks, so
 * all pieces of a region can be laid over each other in little memory. Confined to one thread.
 */
final class PieceHashes {
    private static final long END = Long.MAX_VALUE;

    /**
     * @param hashes of the blocks of data, in order
     */
    record Hashed(Ranges ranges, LongBuffer hashes) {
        static Hashed of(Part part) throws IOException, InterruptedException {
            LongBuffer hashes =
                    LongBuffer.allocate(
                            (int) Block.indexOf(part.ranges().dataBytes()) * ContentDigest.LANES);
            ContentDigest hasher = ContentDigest.ofNothing();
            part.giveTo(
                    new Difference.Sink() {
                        @Override
                        public void data(
                                long offsetBytes, byte[] from, int start, int lengthBytes) {
                            for (int at = 0; at < lengthBytes; at += Block.BYTES) {
                                hasher.putHash(
                                        Block.indexOf(offsetBytes + at), from, start + at, hashes);
                            }
                        }

                        @Override
                        public void zeroes(long offsetBytes, int lengthBytes) {}
                    });
            return new Hashed(part.ranges(), hashes.flip());
        }
    }

    private final int parts;
    private final IntFunction<Optional<Hashed>> fetch;
    private @Nullable Hashed current;
    private int nextPart;
    private int range;
    private long block;
    private long rangeEnd;

    /**
     * @param fetch gives a part by its index; empty ends the piece
     */
    PieceHashes(int parts, IntFunction<Optional<Hashed>> fetch) {
        this.parts = parts;
        this.fetch = fetch;
        nextRange();
    }

    /** Of what the pieces give when they are applied in this order. */
    static String digest(List<PieceHashes> pieces) {
        ContentDigest digest = ContentDigest.ofNothing();
        ContentDigest overwritten = ContentDigest.ofNothing();
        while (true) {
            long lowest = END;
            for (PieceHashes piece : pieces) {
                lowest = Math.min(lowest, piece.block);
            }
            if (lowest == END) {
                return digest.toString();
            }
            ContentDigest into = digest;
            for (int i = pieces.size() - 1; i >= 0; i--) {
                if (pieces.get(i).block == lowest) {
                    pieces.get(i).takeBlock(into);
                    into = overwritten;
                }
            }
        }
    }

    private void takeBlock(ContentDigest into) {
        if (current != null && current.ranges().isData(range)) {
            into.addHash(current.hashes());
        }
        if (++block == rangeEnd) {
            nextRange();
        }
    }

    private void nextRange() {
        if (current == null || ++range == current.ranges().count()) {
            current = nextPart == parts ? null : fetch.apply(nextPart++).orElse(null);
            range = 0;
        }
        block = current == null ? END : current.ranges().get(range).firstBlock();
        rangeEnd = current == null ? END : current.ranges().get(range).endBlock();
    }
}
