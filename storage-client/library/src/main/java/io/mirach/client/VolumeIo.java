package io.mirach.client;

import io.mirach.model.BlockRange;
import io.mirach.model.Reservations;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.cluster.ReservationChange;
import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Block I/O on a volume, or on a snapshot of one. Thread-safe; never blocks. Any byte range within
 * the volume is accepted; a range outside it fails with OUT_OF_RANGE. On an encrypted volume,
 * writes and zeroings must cover whole sectors of 512 bytes. Requests may complete in any order;
 * two that overlap and are in flight together take effect in either order, block by block. Failures
 * are {@link MirachException}s; retries and re-routing happen inside.
 */
public interface VolumeIo {
    /**
     * Told how long each request waited on this side before anything of it was sent: for the
     * volume's limits, or for an earlier one. Thread-safe; quick.
     */
    interface Waits {
        /** Nobody wants to know. */
        Waits NONE =
                new Waits() {
                    @Override
                    public void read(long nanos) {}

                    @Override
                    public void changed(long nanos) {}
                };

        void read(long nanos);

        /** A write, zeroing or discard. */
        void changed(long nanos);
    }

    /** From now on, tells these, and no others. */
    default void tell(Waits waits) {}

    /** The same volume, for requests that {@link Requester#cancel} cancels wherever they wait. */
    default VolumeIo forRequester(Requester requester) {
        return this;
    }

    default Turns readTurns() {
        return Turns.UNLIMITED;
    }

    /** For writes, zeroings and discards. */
    default Turns writeTurns() {
        return Turns.UNLIMITED;
    }

    /** {@code VOLUME} or {@code VOLUME@SNAPSHOT}. */
    String name();

    long sizeBytes();

    boolean readOnly();

    /**
     * Reads {@code lengthBytes} bytes, at most 32 MiB. The caller owns the buffer, which may be
     * composite, read-only, or a slice of what was received; holes are filled with zeroes. Every
     * block's checksum was verified.
     */
    CompletableFuture<ByteBuf> read(long offsetBytes, int lengthBytes);

    /**
     * Writes the readable bytes, at most 32 MiB. Takes ownership. Durable on a majority when
     * complete.
     */
    CompletableFuture<Void> write(long offsetBytes, ByteBuf data);

    /**
     * Makes the range read as zeroes. A long range runs in steps, here and in {@link #discard}: QoS
     * limits and the request timeout apply to each step. After a failure, a part may be zeroed.
     *
     * @param keepAllocated store the zeroes (no hole); otherwise the range takes no space
     *     afterwards
     */
    CompletableFuture<Void> writeZeroes(long offsetBytes, long lengthBytes, boolean keepAllocated);

    /** Gives the whole blocks inside the range back (rounded inward); they read as zeroes. */
    CompletableFuture<Void> discard(long offsetBytes, long lengthBytes);

    /** Completes once every write that was acknowledged before the call is durable. */
    CompletableFuture<Void> flush();

    /**
     * The allocated runs of blocks that touch the range, ascending and disjoint; the rest are
     * holes.
     *
     * @param maxRuns when there are more, the answer covers less than the range, at least one block
     */
    CompletableFuture<Allocation> allocation(long offsetBytes, long lengthBytes, int maxRuns);

    /**
     * The runs of blocks that touch the range and may read otherwise than in a snapshot, ascending
     * and disjoint; all others read alike. What lies beyond the snapshot's end is compared with
     * zeroes. All blocks count as changed since a snapshot from before a recovery, which may no
     * longer be what the caller has copied. Fails with NO_SUCH_SNAPSHOT also when the snapshot is
     * deleted meanwhile.
     *
     * @param snapshotId of this volume, older or newer than this
     * @param maxRuns as for {@link #allocation}
     */
    default CompletableFuture<Changes> changes(
            long snapshotId, long offsetBytes, long lengthBytes, int maxRuns) {
        return CompletableFuture.failedFuture(
                new MirachException(ErrorCode.NO_SUCH_SNAPSHOT, name() + " has no snapshots"));
    }

    /** As {@link #changes}, for a caller that compares with what the snapshot holds now. */
    default CompletableFuture<Changes> differences(
            long snapshotId, long offsetBytes, long lengthBytes, int maxRuns) {
        return changes(snapshotId, offsetBytes, lengthBytes, maxRuns);
    }

    /**
     * The runs of blocks that touch the range and were written, or emptied, since the newest
     * snapshot that this rests on, a clone's parent's included; all that is allocated if there is
     * none. Ascending and disjoint.
     *
     * @param maxRuns as for {@link #allocation}
     */
    default CompletableFuture<Changes> ownBlocks(long offsetBytes, long lengthBytes, int maxRuns) {
        return allocation(offsetBytes, lengthBytes, maxRuns)
                .thenApply(told -> new Changes(told.coveredEndBlock(), told.allocated()));
    }

    /**
     * The reservations in force. Only for what {@link MirachClient#takeOver} gave for a host that
     * is not exclusive.
     */
    default CompletableFuture<Reservations> reservations() {
        return notShared();
    }

    /**
     * Changes them for the host of a shared mapping. Once complete, no write lands that the change
     * excludes.
     */
    default CompletableFuture<Void> reserve(ReservationChange change) {
        return notShared();
    }

    private static <T> CompletableFuture<T> notShared() {
        return CompletableFuture.failedFuture(
                new MirachException(
                        ErrorCode.INVALID_ARGUMENT, "reservations need a shared host mapping"));
    }

    /** Completes when this ends: normally when its user ends it, else exceptionally. */
    CompletableFuture<Void> closed();

    /**
     * @param coveredEndBlock the answer holds for blocks below it
     */
    record Allocation(long coveredEndBlock, List<BlockRange> allocated) {
        public Allocation {
            allocated = List.copyOf(allocated);
        }
    }

    /**
     * @param coveredEndBlock the answer holds for blocks below it
     */
    record Changes(long coveredEndBlock, List<BlockRange> changed) {
        public Changes {
            changed = List.copyOf(changed);
        }
    }
}
