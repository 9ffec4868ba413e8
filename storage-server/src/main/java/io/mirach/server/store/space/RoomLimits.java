package io.mirach.server.store.space;

import io.mirach.protocol.cluster.WriteGate;

/**
 * When room on a disk is low and scarce.
 *
 * @param reserveBytes with less than so many free, room is low
 * @param enoughBytes with so many free it is low no longer
 * @param scarceBytes with less than so many free, room is scarce; ample again with a little more
 */
record RoomLimits(long reserveBytes, long enoughBytes, long scarceBytes) {
    private static final long MIB = 1 << 20;
    private static final int SMALL_RESERVE_PART = 50;
    private static final long MAX_SMALL_RESERVE_BYTES = 1024 * MIB;
    // On a full disk, each further hundredth costs an eighth more moves.
    private static final int RESERVE_PART = 100;
    // Writes that were taken before room was low stand in queues, in entries and in the Raft log,
    // and a compaction writes before it deletes.
    private static final long LOG_AND_COMPACTION_BYTES = 128 * MIB;
    // The least reserve with default buffers and its gap, the ballast, and the logs of 8 groups.
    private static final long FIXED_OVERHEAD_BYTES = (320 + 64 + 192) * MIB;
    private static final int GAP_PART = 4;
    private static final int NARROW_GAP_PART = 16;
    private static final long MAX_GAP_BYTES = 512 * MIB;
    private static final int SCARCE_GAP_PART = 16;
    // Enough to move one segment, and to flush its records.
    private static final long LAST_BYTES = 16 * MIB;
    // The more garbage there is, the emptier are the segments, so the cleaner starts late.
    private static final int GARBAGE_PER_SPARE = 5;
    // It has a lead on the throttle.
    private static final int GARBAGE_PER_THROTTLED = 2 * GARBAGE_PER_SPARE;
    // More headroom than this and the reserve slows nobody, whatever garbage a deletion leaves.
    private static final long MAX_THROTTLED_BYTES = 2048 * MIB;

    RoomLimits {
        if (reserveBytes < 0 || enoughBytes < reserveBytes || scarceBytes < enoughBytes) {
            throw new IllegalArgumentException(
                    "reserve " + reserveBytes + ", " + enoughBytes + ", scarce " + scarceBytes);
        }
    }

    /**
     * Keeps back a fiftieth of the disk up to 1 GiB, or a hundredth if that is more. It is at least
     * what it takes to flush all write buffers and to go on logging, and at most half of the disk.
     *
     * @param writeBufferBytes that are flushed to this disk if it comes to that
     */
    static RoomLimits of(long totalBytes, long writeBufferBytes) {
        long part =
                Math.max(
                        totalBytes / RESERVE_PART,
                        Math.min(totalBytes / SMALL_RESERVE_PART, MAX_SMALL_RESERVE_BYTES));
        long reserve =
                Math.min(
                        totalBytes / 2,
                        Math.max(part, writeBufferBytes + LOG_AND_COMPACTION_BYTES));
        // A gap, so that writes do not stop and go with every file that comes or goes: purging the
        // Raft log gives some 64 MiB back.
        long enough = reserve + Math.min(reserve / GAP_PART, MAX_GAP_BYTES);
        // The collecting must begin early enough to have room for what it moves.
        long scarce = enough + reserve / 2;
        return new RoomLimits(reserve, enough, scarce);
    }

    /** On a disk below 8 GiB the fixed overhead counts. A twelfth of the rest is for garbage. */
    static long maxLiveBytes(long totalBytes) {
        long rest = totalBytes - Math.min(FIXED_OVERHEAD_BYTES, totalBytes / 4 * 3);
        return Math.min(totalBytes / 100 * FreeSpace.MAX_LIVE_PERCENT, rest / 12 * 11);
    }

    /**
     * The gap is narrow unless cleaning can free all of it. Live data may have grown into it, and
     * overwrites would then be refused for good.
     */
    RoomLimits reachable(long usableBytes, Garbage garbage) {
        long narrow = reserveBytes + resumingBytes();
        return canBeCleaned(usableBytes, garbage)
                ? this
                : new RoomLimits(reserveBytes, narrow, scarceBytes);
    }

    boolean canBeCleaned(long usableBytes, Garbage garbage) {
        return garbage.freeableBytes() + garbage.laterBytes() >= enoughBytes - usableBytes;
    }

    /** What a claim must leave free. The cleaner and flushes may use that. */
    long floorBytes(Claim claim) {
        return switch (claim) {
            case BULK -> reserveBytes / 2;
            case ESSENTIAL -> Math.min(reserveBytes / 4, LAST_BYTES);
        };
    }

    /**
     * What writers and the cleaner may take: while cleaning can help, a quarter of the reserve too.
     */
    long headroomBytes(long usableBytes) {
        return usableBytes - reserveBytes / 4 * 3;
    }

    long spareBytes(long usableBytes) {
        return Math.max(0, usableBytes - enoughBytes);
    }

    boolean needsCleaning(long usableBytes, Garbage garbage) {
        return garbage.freeableBytes() / GARBAGE_PER_SPARE > spareBytes(usableBytes);
    }

    /** Writes that have stopped resume with so much headroom. */
    long resumingBytes() {
        return (enoughBytes - reserveBytes) / NARROW_GAP_PART;
    }

    /**
     * @param returningBytes see {@link FreeSpace#expect}
     * @param before the gate when it was last judged
     */
    WriteGate gate(
            long usableBytes, long returningBytes, Room room, Garbage garbage, WriteGate before) {
        if (!canBeCleaned(usableBytes, garbage)) {
            return room == Room.LOW ? WriteGate.FULL : WriteGate.OPEN;
        }
        if (headroomBytes(usableBytes) < (before.admitsWrites() ? 0 : resumingBytes())) {
            return WriteGate.WAIT;
        }
        long most = Math.max(MAX_THROTTLED_BYTES, reserveBytes);
        long throttled =
                Math.max(
                        headroomBytes(enoughBytes),
                        Math.min(most, garbage.freeableBytes() / GARBAGE_PER_THROTTLED));
        return WriteGate.slowedBy(
                1 - (double) headroomBytes(usableBytes + returningBytes) / throttled);
    }

    /**
     * @param before what there was when it was last judged
     */
    Room judge(long usableBytes, Room before) {
        if (usableBytes < (before == Room.LOW ? enoughBytes : reserveBytes)) {
            return Room.LOW;
        }
        // What is done about it should not begin and end with every file either.
        long gap = before == Room.AMPLE ? 0 : scarceBytes / SCARCE_GAP_PART;
        return usableBytes < scarceBytes + gap ? Room.SCARCE : Room.AMPLE;
    }
}
