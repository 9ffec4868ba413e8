package io.mirach.admin;

import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * The ranges of a volume that may read otherwise in one version than in another; all else reads
 * alike. A snapshot's changes never change; those of the head are as of the call.
 *
 * @param from the snapshot that is compared with
 * @param to a snapshot; empty for the volume as it is now
 * @param sizeBytes of the version {@code to}
 * @param endBytes the answer holds below it: ask again from there on, until it is the size
 * @param changedBytes the sum of the ranges
 * @param ranges ascending, disjoint and not adjacent
 */
public record ChangesView(
        String volume,
        String from,
        Optional<String> to,
        long sizeBytes,
        long endBytes,
        long changedBytes,
        List<Range> ranges) {
    /** A range of bytes, in whole blocks. */
    public record Range(long offsetBytes, long lengthBytes) {
        public long endBytes() {
            return offsetBytes + lengthBytes;
        }
    }

    public ChangesView {
        Objects.requireNonNull(volume, "volume");
        Objects.requireNonNull(from, "from");
        Objects.requireNonNull(to, "to");
        ranges = List.copyOf(ranges);
    }
}
