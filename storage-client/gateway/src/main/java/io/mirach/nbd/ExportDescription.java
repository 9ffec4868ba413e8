package io.mirach.nbd;

import io.mirach.model.Volume;
import io.mirach.model.VolumeKey;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;

/**
 * What a client may know of an export before it is attached.
 *
 * @param name as in LIST; at most 4096 bytes of UTF-8
 * @param text for people; may be empty
 * @param bitmaps what clients can ask for the changes since, in the order shown; empty unless they
 *     were asked for
 * @param minBlockBytes to which writes must be aligned
 */
public record ExportDescription(
        String name,
        long sizeBytes,
        boolean readOnly,
        String text,
        List<DirtyBitmap> bitmaps,
        int minBlockBytes) {
    /**
     * The blocks that differ from a snapshot, under the name that clients select.
     *
     * @param snapshotId see {@link io.mirach.client.VolumeIo#changes}; a name may be given anew
     */
    public record DirtyBitmap(String name, long snapshotId) {
        public DirtyBitmap {
            Objects.requireNonNull(name, "name");
        }
    }

    public ExportDescription {
        bitmaps = List.copyOf(bitmaps);
        Objects.requireNonNull(name, "name");
        Objects.requireNonNull(text, "text");
        if (sizeBytes < 0) {
            throw new IllegalArgumentException("size: " + sizeBytes);
        }
        if (name.getBytes(StandardCharsets.UTF_8).length > NbdProtocol.MAX_STRING_BYTES
                || text.getBytes(StandardCharsets.UTF_8).length > NbdProtocol.MAX_STRING_BYTES) {
            throw new IllegalArgumentException("NBD strings are at most 4096 bytes");
        }
    }

    public static int minBlockBytesOf(Volume volume) {
        return VolumeKey.of(volume).isPresent()
                ? VolumeKey.SECTOR_BYTES
                : NbdProtocol.MIN_BLOCK_BYTES;
    }

    /** The same export, with what it can be compared with. */
    public ExportDescription comparableWith(List<DirtyBitmap> snapshots) {
        return new ExportDescription(name, sizeBytes, readOnly, text, snapshots, minBlockBytes);
    }

    /** The transmission flags, which depend on what was agreed. */
    int transmissionFlags(HeaderStyle style) {
        // Multi-conn: nothing is cached between a connection and the volume, so a completed write
        // is seen, and is durable, on all connections.
        int flags =
                NbdProtocol.FLAG_HAS_FLAGS
                        | NbdProtocol.FLAG_SEND_FLUSH
                        | NbdProtocol.FLAG_SEND_FUA
                        | NbdProtocol.FLAG_CAN_MULTI_CONN
                        | NbdProtocol.FLAG_SEND_CACHE;
        if (style.hasChunks()) {
            flags |= NbdProtocol.FLAG_SEND_DF;
        }
        return readOnly
                ? flags | NbdProtocol.FLAG_READ_ONLY
                : flags
                        | NbdProtocol.FLAG_SEND_TRIM
                        | NbdProtocol.FLAG_SEND_WRITE_ZEROES
                        | NbdProtocol.FLAG_SEND_FAST_ZERO;
    }
}
