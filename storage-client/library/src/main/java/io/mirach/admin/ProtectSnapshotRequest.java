package io.mirach.admin;

import java.util.Objects;
import java.util.Optional;

/**
 * Protects a snapshot from being removed, or no longer.
 *
 * @param on false takes the protection away, which nobody can while the snapshot is locked
 * @param untilMs locks it until then: wall clock, milliseconds since 1970
 * @param forMs locks it for so long from now on, by the cluster's clock
 */
public record ProtectSnapshotRequest(boolean on, Optional<Long> untilMs, Optional<Long> forMs) {
    public ProtectSnapshotRequest {
        untilMs = Objects.requireNonNullElse(untilMs, Optional.empty());
        forMs = Objects.requireNonNullElse(forMs, Optional.empty());
        if (untilMs.isPresent() && forMs.isPresent()) {
            throw new IllegalArgumentException("a lock ends at a date or after a time, not both");
        }
        if (!on && (untilMs.isPresent() || forMs.isPresent())) {
            throw new IllegalArgumentException("protection that is taken away has no end");
        }
    }
}
