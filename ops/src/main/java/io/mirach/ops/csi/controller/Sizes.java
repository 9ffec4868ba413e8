package io.mirach.ops.csi.controller;

import io.grpc.Status;
import io.mirach.model.Block;
import io.mirach.model.Volume;
import io.mirach.ops.csi.rpc.Rpc;
import io.mirach.ops.csi.wire.CapacityRange;

/** The sizes in bytes that a request allows; both ends belong to them. */
record Sizes(long leastBytes, long mostBytes) {
    static Sizes of(CapacityRange range) {
        if (range.getRequiredBytes() < 0 || range.getLimitBytes() < 0) {
            throw new IllegalArgumentException("capacity_range must not be negative");
        }
        return new Sizes(
                range.getRequiredBytes(),
                range.getLimitBytes() == 0 ? Long.MAX_VALUE : range.getLimitBytes());
    }

    boolean allows(long sizeBytes) {
        return sizeBytes >= leastBytes && sizeBytes <= mostBytes;
    }

    /** The smallest that a volume can have, from a floor on. Fails with OUT_OF_RANGE. */
    long smallest(long floorBytes) {
        long wanted = Math.max(Math.max(leastBytes, floorBytes), Volume.MIN_SIZE_BYTES);
        if (wanted > Volume.MAX_SIZE_BYTES) {
            throw Rpc.failure(Status.OUT_OF_RANGE, "a volume has at most 1 PiB");
        }
        long sizeBytes = (wanted + Block.BYTES - 1) / Block.BYTES * Block.BYTES;
        if (sizeBytes > mostBytes) {
            throw Rpc.failure(
                    Status.OUT_OF_RANGE,
                    "the volume needs " + sizeBytes + " bytes, and may have " + mostBytes);
        }
        return sizeBytes;
    }
}
