package io.mirach.transfer;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/** Finds the end of zstd data by its headers (RFC 8878, section 3.1.1), without unpacking it. */
final class ZstdFrames {
    private static final int MAGIC = 0xfd2fb528;
    private static final int SINGLE_SEGMENT = 0x20;
    private static final int HAS_CHECKSUM = 0x4;
    private static final int BLOCK_HEADER_BYTES = 3;
    private static final int ONE_BYTE_REPEATED = 1;

    private ZstdFrames() {}

    /** Whether the bytes begin with frames, of which none is cut. Padding may follow. */
    static boolean areWhole(ByteBuffer packed) {
        ByteBuffer bytes = packed.slice().order(ByteOrder.LITTLE_ENDIAN);
        int at = 0;
        while (at + Integer.BYTES <= bytes.limit() && bytes.getInt(at) == MAGIC) {
            at += Integer.BYTES;
            if (at == bytes.limit()) {
                return false;
            }
            int descriptor = bytes.get(at) & 0xff;
            at += headerBytes(descriptor);
            for (boolean last = false; !last; ) {
                if (at + BLOCK_HEADER_BYTES > bytes.limit()) {
                    return false;
                }
                int block = (bytes.getShort(at) & 0xffff) | ((bytes.get(at + 2) & 0xff) << 16);
                last = (block & 1) != 0;
                int type = (block >> 1) & 3;
                at += BLOCK_HEADER_BYTES + (type == ONE_BYTE_REPEATED ? 1 : block >> 3);
            }
            at += (descriptor & HAS_CHECKSUM) == 0 ? 0 : Integer.BYTES;
        }
        return at > 0 && at <= bytes.limit();
    }

    private static int headerBytes(int descriptor) {
        boolean single = (descriptor & SINGLE_SEGMENT) != 0;
        int sizeFlag = descriptor >> 6;
        int windowBytes = single ? 0 : 1;
        int dictionaryBytes = (1 << (descriptor & 3)) / 2;
        int contentSizeBytes = sizeFlag == 0 && !single ? 0 : 1 << sizeFlag;
        return 1 + windowBytes + dictionaryBytes + contentSizeBytes;
    }
}
