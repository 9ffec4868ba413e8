package io.mirach.server.store.format;

import io.netty.buffer.ByteBuf;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * What moves have done to a volume in one group. A move's phase is kept by the root of its family.
 *
 * <pre>
 * u64 version, u8 phase, u64 moving bits, u64 since, u64 until, {@link MoveCursor}
 * </pre>
 *
 * @param version the placement version: of the newest map by which the slots were set; 0 if they
 *     never were
 * @param since at a target, the entry of the source's log up to which all has arrived; -1 at first
 * @param until the same for the round under way, below {@code cursor}. Once the target has opened,
 *     the entry of its own log that did that
 */
@NullMarked
public record SlotState(
        long version, Phase phase, long movingBits, long since, long until, MoveCursor cursor) {
    public static final SlotState NEVER_MOVED = of(0, Phase.SETTLED, 0);

    /** Their order is stored. */
    public enum Phase {
        SETTLED,
        /** The source serves the moving slots. */
        LEAVING,
        /** The source has them, and serves them no more. */
        FROZEN,
        ARRIVING,
        /** The target serves them, and the source still has its copy. */
        OPENED,
        /**
         * There may be blocks of slots that are not served. They stay until an order says
         * otherwise.
         */
        KEPT,
        /** Such blocks are being deleted. */
        PURGING,
        /** Nothing is left of the volume but its placement version. */
        GONE;

        /**
         * Whether the layers of the volume and its clones must stay as they are: no merge, and no
         * flattening.
         */
        public boolean holdsLayers() {
            return this != SETTLED && this != KEPT && this != GONE;
        }
    }

    public static SlotState of(long version, Phase phase, long movingBits) {
        return new SlotState(version, phase, movingBits, -1, -1, MoveCursor.END);
    }

    public boolean is(long move, Phase expected) {
        return version == move && phase == expected;
    }

    /** Whether this group was the target of the move that set the version. */
    public boolean isOfTarget() {
        return movingBits != 0 && phase != Phase.LEAVING && phase != Phase.FROZEN;
    }

    /** Keeps {@link #isOfTarget}, since a clone may outlast its root's phase, or be flattened. */
    public SlotState ofClone() {
        return of(version, Phase.SETTLED, isOfTarget() ? movingBits : 0);
    }

    public SlotState in(Phase next) {
        return new SlotState(version, next, movingBits, since, until, cursor);
    }

    public SlotState at(long newSince, long newUntil, MoveCursor newCursor) {
        return new SlotState(version, phase, movingBits, newSince, newUntil, newCursor);
    }

    /** At a target, the entry of the source's log up to which no change is missing. */
    public long completeThrough() {
        return cursor.equals(MoveCursor.END) ? until : since;
    }

    /** Whether blocks of slots that are not served may be deleted. */
    public boolean purges() {
        return phase == Phase.PURGING || (phase == Phase.ARRIVING && until < 0);
    }

    void encode(ByteBuf out) {
        cursor.encode(
                out.writeLong(version)
                        .writeByte(List.of(Phase.values()).indexOf(phase))
                        .writeLong(movingBits)
                        .writeLong(since)
                        .writeLong(until));
    }

    static SlotState decode(ByteBuf in) {
        return new SlotState(
                in.readLong(),
                Phase.values()[in.readUnsignedByte()],
                in.readLong(),
                in.readLong(),
                in.readLong(),
                MoveCursor.decode(in));
    }
}
