package io.mirach.server.chunk.service;

import io.mirach.model.VolumeId;

/** Told of each request for a volume's blocks that was answered as asked. Thread-safe; quick. */
public interface VolumeTimes {
    /** Nobody wants to know. */
    VolumeTimes NONE = (volume, kind, bytes, begunNanos) -> {};

    /** What was asked for. */
    enum Kind {
        READ,
        WRITE,
        /** Zeroes or a discard: no data came with it. */
        ZERO
    }

    /**
     * @param begunNanos when it arrived, by {@link System#nanoTime}; the answer is ready now
     */
    void answered(VolumeId volume, Kind kind, long bytes, long begunNanos);
}
