package io.mirach.transfer;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.zip.DataFormatException;
import java.util.zip.Inflater;

/**
 * Finds the cuts of a qcow2 image that {@code qemu-img map} does not show: within a table, and
 * within a compressed cluster. qemu-img takes the missing bytes of both for zeroes.
 */
final class Qcow2Tables {
    private static final long OFFSET = 0x00ff_ffff_ffff_fe00L;
    private static final long COMPRESSED = 1L << 62;
    private static final int DIRTY = 0x1;
    private static final int CORRUPT = 0x2;
    private static final int NOT_DEFLATE = 0x8;
    private static final int EXTENDED_ENTRIES = 0x10;
    private static final int MAX_TABLES = 4 << 20;
    private static final int SECTOR_BYTES = 512;

    private final ImagePart image;
    private final ByteBuffer header;
    private final int clusterBits;
    private final long features;

    Qcow2Tables(ImagePart image) throws IOException {
        this.image = image;
        this.header = table(0, 80);
        this.clusterBits = header.getInt(20);
        this.features = header.getInt(4) >= 3 ? header.getLong(72) : 0;
    }

    /** As {@code lazy_refcounts} allows after a power cut. Reading does not use these counts. */
    boolean hasOldReferenceCounts() {
        return (features & (DIRTY | CORRUPT)) == DIRTY;
    }

    /** Fails with MALFORMED. */
    void checkWhole() throws IOException {
        int tables = header.getInt(36);
        if (clusterBits < 9 || clusterBits > 21 || tables < 0 || tables > MAX_TABLES) {
            throw image.damaged("its header makes no sense");
        }
        ByteBuffer top = table(header.getLong(40), tables * Long.BYTES);
        long tableBytes = 0;
        while (top.hasRemaining()) {
            long at = top.getLong() & OFFSET;
            if (at != 0) {
                tableBytes += 1L << clusterBits;
                if (tableBytes > image.sizeBytes()) {
                    throw image.damaged("its tables are larger than the file");
                }
                checkClusters(table(at, 1 << clusterBits));
            }
        }
    }

    private ByteBuffer table(long at, int lengthBytes) throws IOException {
        ByteBuffer table = image.read(at, lengthBytes, ByteOrder.BIG_ENDIAN);
        if (table.capacity() < lengthBytes) {
            throw image.damaged("a part of its tables is missing");
        }
        return table;
    }

    private void checkClusters(ByteBuffer table) throws IOException {
        int entryBytes = (features & EXTENDED_ENTRIES) == 0 ? 8 : 16;
        int offsetBits = 62 - (clusterBits - 8);
        for (int i = 0; i < table.capacity(); i += entryBytes) {
            long entry = table.getLong(i);
            if ((entry & COMPRESSED) != 0) {
                long at = entry & ((1L << offsetBits) - 1);
                long sectors = ((entry & (COMPRESSED - 1)) >>> offsetBits) + 1;
                long end = (at / SECTOR_BYTES + sectors) * SECTOR_BYTES;
                // Its length is rounded up, and the file's need not be.
                if (end > image.sizeBytes() && !restIsWhole(at)) {
                    throw image.damaged("a part of its compressed data is missing");
                }
            }
        }
    }

    private boolean restIsWhole(long at) throws IOException {
        int restBytes = (int) Math.max(0, image.sizeBytes() - at);
        ByteBuffer rest = image.read(at, restBytes, ByteOrder.BIG_ENDIAN);
        if ((features & NOT_DEFLATE) != 0) {
            return ZstdFrames.areWhole(rest);
        }
        Inflater inflater = new Inflater(true);
        try {
            inflater.setInput(rest);
            byte[] cluster = new byte[1 << clusterBits];
            return inflater.inflate(cluster) == cluster.length;
        } catch (DataFormatException e) {
            return false;
        } finally {
            inflater.end();
        }
    }
}
