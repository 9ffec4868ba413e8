package io.mirach.server.store.copy;

import io.mirach.model.Block;
import io.mirach.server.store.format.BlockValue;
import io.mirach.server.store.format.ChunkKeys;
import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.zip.CRC32;

/**
 * Hashes a placement group's state, as {@link StateExport} brings it, with SHA-256: keys and values
 * with their lengths, in the stream's order. Where pages end makes no difference, nor how a replica
 * keeps its files; its position and its own records are not in the stream. So replicas that hold
 * the same at the same log position have the same digest. Confined to one thread.
 */
public final class StateDigest {
    private final MessageDigest sha256;
    private final CRC32 crc = new CRC32();
    private final ByteBuffer sum = ByteBuffer.allocate(Integer.BYTES);
    private final boolean condenses;
    private long blocks;
    private long bytes;

    /**
     * @param condenses whether a block counts by its stored CRC32C and a CRC32, and not by its
     *     data. The first alone would not do: it is the same for all blocks that end with their own
     *     CRC32C
     */
    public StateDigest(boolean condenses) {
        this.condenses = condenses;
        try {
            sha256 = MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java has SHA-256", e);
        }
    }

    /** Adds the next page; borrows its entries. */
    public void add(StatePage page) {
        ByteBuf entries = page.entries();
        bytes += entries.readableBytes();
        ByteBuffer all = entries.nioBuffer().slice();
        for (int at = 0; at < all.capacity(); ) {
            all.clear();
            int keyBytes = Byte.toUnsignedInt(all.get(at));
            int valueBytes = Short.toUnsignedInt(all.getShort(at + 1));
            int end = at + StatePage.ENTRY_HEADER_BYTES + keyBytes + valueBytes;
            boolean isBlock = keyBytes == ChunkKeys.BLOCK_KEY_BYTES;
            blocks += isBlock ? 1 : 0;
            if (condenses && isBlock && valueBytes == BlockValue.BYTES) {
                sha256.update(all.position(at).limit(end - Block.BYTES));
                crc.reset();
                crc.update(all.limit(end));
                sha256.update(sum.putInt(0, (int) crc.getValue()).array());
            } else {
                sha256.update(all.position(at).limit(end));
            }
            at = end;
        }
    }

    /** Blocks and markers so far. */
    public long blocks() {
        return blocks;
    }

    /** Bytes hashed so far. */
    public long bytes() {
        return bytes;
    }

    /** The digest in hex; nothing can be added afterwards. */
    public String end() {
        return HexFormat.of().formatHex(sha256.digest());
    }
}
