package io.mirach.transfer;

import io.mirach.model.Block;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.nio.ByteBuffer;
import java.nio.LongBuffer;
import java.security.DigestException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.IntStream;

/**
 * A digest of the content of a disk that follows changes at the cost of what changed: the SHA-256
 * of each block with its number, as four integers of 64 bits, summed up without carry. A block that
 * is all zero counts nothing, so holes and the disk's size do not either.
 *
 * <p>Two disks with one digest hold the same, unless somebody went about to make two that do not:
 * sums of hashes can be steered by who chooses very many blocks (Wagner, A generalized birthday
 * problem, 2002). A tree of hashes cannot, but needs all leaves at hand. Not thread-safe.
 */
public final class ContentDigest {
    /** So many numbers make the hash of a block. */
    public static final int LANES = 4;

    private static final int THREAD_BYTES = 128 << 10;
    private static final byte[] ZEROES = new byte[Block.BYTES];

    private final MessageDigest sha256;
    private final ByteBuffer number = ByteBuffer.allocate(Long.BYTES);
    private final byte[] hash = new byte[LANES * Long.BYTES];
    private final long[] sums;
    private long grownBytes;

    private ContentDigest(long[] sums) {
        this.sums = sums;
        try {
            this.sha256 = MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java has SHA-256", e);
        }
    }

    /** Of a disk that is all zero. */
    public static ContentDigest ofNothing() {
        return new ContentDigest(new long[LANES]);
    }

    /** The inverse of {@link #toString}. */
    public static ContentDigest parse(String hex) {
        try {
            byte[] bytes = HexFormat.of().parseHex(hex);
            if (bytes.length == LANES * Long.BYTES) {
                long[] sums = new long[LANES];
                ByteBuffer.wrap(bytes).asLongBuffer().get(sums);
                return new ContentDigest(sums);
            }
        } catch (IllegalArgumentException e) {
            throw malformed(hex, e);
        }
        throw malformed(hex, null);
    }

    private static MirachException malformed(String hex, Throwable cause) {
        return new MirachException(ErrorCode.MALFORMED, "'" + hex + "' is not a digest", cause);
    }

    static boolean isZero(byte[] bytes, int from) {
        return Arrays.equals(bytes, from, from + Block.BYTES, ZEROES, 0, Block.BYTES);
    }

    /** A block that was all zero holds this now. */
    void add(long block, byte[] bytes, int from) {
        if (!isZero(bytes, from)) {
            ByteBuffer lanes = hash(block, bytes, from);
            for (int i = 0; i < LANES; i++) {
                sums[i] += lanes.getLong();
            }
            grownBytes += Block.BYTES;
        }
    }

    /** A block that held this is all zero now. */
    void remove(long block, byte[] bytes, int from) {
        if (!isZero(bytes, from)) {
            ByteBuffer lanes = hash(block, bytes, from);
            for (int i = 0; i < LANES; i++) {
                sums[i] -= lanes.getLong();
            }
            grownBytes -= Block.BYTES;
        }
    }

    /** Blocks that were all zero hold this now. */
    public void addAll(long offsetBytes, byte[] bytes, int from, int lengthBytes) {
        for (int at = 0; at < lengthBytes; at += Block.BYTES) {
            add(Block.indexOf(offsetBytes + at), bytes, from + at);
        }
    }

    /** Blocks that held one content hold another now. Several threads hash a long range. */
    void replace(long offsetBytes, byte[] before, byte[] after, int lengthBytes) {
        if (lengthBytes <= THREAD_BYTES) {
            replace(offsetBytes, before, after, 0, lengthBytes);
            return;
        }
        List<ContentDigest> changes =
                IntStream.range(0, (lengthBytes + THREAD_BYTES - 1) / THREAD_BYTES)
                        .parallel()
                        .map(part -> part * THREAD_BYTES)
                        .mapToObj(
                                from ->
                                        ofNothing()
                                                .replace(
                                                        offsetBytes,
                                                        before,
                                                        after,
                                                        from,
                                                        Math.min(lengthBytes, from + THREAD_BYTES)))
                        .toList();
        for (ContentDigest change : changes) {
            add(change);
            grownBytes += change.grownBytes;
        }
    }

    private ContentDigest replace(
            long offsetBytes, byte[] before, byte[] after, int from, int end) {
        for (int at = from; at < end; at += Block.BYTES) {
            if (!Arrays.equals(before, at, at + Block.BYTES, after, at, at + Block.BYTES)) {
                remove(Block.indexOf(offsetBytes + at), before, at);
                add(Block.indexOf(offsetBytes + at), after, at);
            }
        }
        return this;
    }

    public void add(ContentDigest other) {
        Arrays.setAll(sums, i -> sums[i] + other.sums[i]);
    }

    public void remove(ContentDigest other) {
        Arrays.setAll(sums, i -> sums[i] - other.sums[i]);
    }

    /** Notes what a block that is not zero would add, for {@link #addHash}. */
    public void putHash(long block, byte[] bytes, int from, LongBuffer into) {
        into.put(hash(block, bytes, from).asLongBuffer());
    }

    /** Takes the next hash. */
    public void addHash(LongBuffer hashes) {
        for (int i = 0; i < LANES; i++) {
            sums[i] += hashes.get();
        }
    }

    /** Of the blocks that were added by their bytes and are not zero, less those removed so. */
    public long grownBytes() {
        return grownBytes;
    }

    private ByteBuffer hash(long block, byte[] bytes, int from) {
        sha256.update(number.clear().putLong(block).flip());
        sha256.update(bytes, from, Block.BYTES);
        try {
            sha256.digest(hash, 0, hash.length);
        } catch (DigestException e) {
            throw new IllegalStateException("SHA-256 has 32 bytes", e);
        }
        return ByteBuffer.wrap(hash);
    }

    /** 64 hexadecimal digits. */
    @Override
    public String toString() {
        ByteBuffer bytes = ByteBuffer.allocate(LANES * Long.BYTES);
        bytes.asLongBuffer().put(sums);
        return HexFormat.of().formatHex(bytes.array());
    }
}
