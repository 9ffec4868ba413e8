package io.mirach.server.store.format;

import io.mirach.model.Block;
import io.mirach.model.LayerId;
import io.mirach.model.Slot;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeKey;
import io.netty.buffer.ByteBuf;
import java.util.Objects;
import java.util.Optional;

/**
 * A volume as its placement group knows it.
 *
 * <pre>
 * u8  format (1, 2 once it was resized, 3 once it has a placement version, 4 if encrypted)
 * u64 head layer
 * u32 bytes per extent
 * u64 bytes of the volume
 * u64 slots served here: bit i is slot i
 * u64 version of the size; from format 2 on
 * {@link SlotState}; from format 3 on
 * {@link KeyFields}; in format 4
 * </pre>
 *
 * @param slotBits one bit per slot that is served here
 * @param sizeVersion of the order that gave it its size; 0: it was created with it
 * @param key kept here too, since a recovered cluster map may lack it
 */
public record VolumeRecord(
        VolumeId volume,
        LayerId head,
        int extentBytes,
        long sizeBytes,
        long slotBits,
        long sizeVersion,
        SlotState slots,
        Optional<VolumeKey> key) {
    private static final int FORMAT = 1;
    private static final int RESIZED_FORMAT = 2;
    private static final int PLACED_FORMAT = 3;
    private static final int ENCRYPTED_FORMAT = 4;
    private static final int MAX_EXTENT_BYTES = 16 << 20;

    public VolumeRecord {
        Objects.requireNonNull(volume, "volume");
        Objects.requireNonNull(head, "head");
        if (!isValid(extentBytes, sizeBytes)) {
            throw new IllegalArgumentException(
                    volume + " of " + sizeBytes + " bytes with extents of " + extentBytes);
        }
    }

    /** Whether a volume may have these; a log entry may say anything. */
    public static boolean isValid(int extentBytes, long sizeBytes) {
        return Integer.bitCount(extentBytes) == 1
                && extentBytes >= Block.BYTES
                && extentBytes <= MAX_EXTENT_BYTES
                && sizeBytes > 0
                && Block.isAligned(sizeBytes);
    }

    public int blocksPerExtent() {
        return extentBytes / Block.BYTES;
    }

    public boolean serves(Slot slot) {
        return (slotBits >>> slot.index() & 1) != 0;
    }

    public VolumeRecord withHead(LayerId newHead) {
        return new VolumeRecord(
                volume, newHead, extentBytes, sizeBytes, slotBits, sizeVersion, slots, key);
    }

    public VolumeRecord withSize(long newSizeBytes, long newSizeVersion) {
        return new VolumeRecord(
                volume, head, extentBytes, newSizeBytes, slotBits, newSizeVersion, slots, key);
    }

    public VolumeRecord withSlots(long newSlotBits, SlotState next) {
        return new VolumeRecord(
                volume, head, extentBytes, sizeBytes, newSlotBits, sizeVersion, next, key);
    }

    public boolean servesAll(long bits) {
        return (bits & ~slotBits) == 0;
    }

    public void encode(ByteBuf out) {
        int plain =
                slots.version() != 0 ? PLACED_FORMAT : sizeVersion != 0 ? RESIZED_FORMAT : FORMAT;
        int format = key.isPresent() ? ENCRYPTED_FORMAT : plain;
        out.writeByte(format)
                .writeLong(head.value())
                .writeInt(extentBytes)
                .writeLong(sizeBytes)
                .writeLong(slotBits);
        if (format >= RESIZED_FORMAT) {
            out.writeLong(sizeVersion);
        }
        if (format >= PLACED_FORMAT) {
            slots.encode(out);
        }
        key.ifPresent(present -> KeyFields.encode(present, out));
    }

    public static VolumeRecord decode(VolumeId volume, ByteBuf in) {
        int found = in.isReadable() ? in.getByte(in.readerIndex()) : FORMAT;
        int format = Math.max(FORMAT, Math.min(found, ENCRYPTED_FORMAT));
        return RecordFormat.decode(
                "volume",
                in,
                format,
                body ->
                        new VolumeRecord(
                                volume,
                                new LayerId(body.readLong()),
                                body.readInt(),
                                body.readLong(),
                                body.readLong(),
                                format >= RESIZED_FORMAT ? body.readLong() : 0,
                                format >= PLACED_FORMAT
                                        ? SlotState.decode(body)
                                        : SlotState.NEVER_MOVED,
                                format == ENCRYPTED_FORMAT
                                        ? Optional.of(KeyFields.decode(body))
                                        : Optional.empty()));
    }
}
