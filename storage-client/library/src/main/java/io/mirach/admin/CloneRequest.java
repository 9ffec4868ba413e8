package io.mirach.admin;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.mirach.model.IoLimitsChange;
import io.mirach.model.Pool;
import io.mirach.model.Volume;
import io.mirach.model.VolumeLabels;
import io.mirach.model.VolumeName;
import java.util.Objects;
import java.util.Optional;

/**
 * A new volume that begins as another one is, or was.
 *
 * @param name of the new volume
 * @param snapshot of the parent; empty: as the parent is now
 * @param sizeBytes no less than the parent's; empty: the same
 * @param labels in place of the parent's tags; without a project, or with {@code default}, it is in
 *     the parent's
 * @param limits those that are to differ from the parent's
 * @param flattenDeep whether the cluster flattens it if it has more than 8 ancestors; may be left
 *     out
 * @param pool where the caller expects it. A clone lies in its parent's pool, so any other is
 *     refused
 */
public record CloneRequest(
        String name,
        Optional<String> snapshot,
        Optional<Long> sizeBytes,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<VolumeLabels> labels,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<IoLimitsChange> limits,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) Boolean flattenDeep,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<String> pool) {
    public CloneRequest {
        VolumeName.check(name);
        snapshot = Objects.requireNonNullElse(snapshot, Optional.empty());
        snapshot.ifPresent(VolumeName::check);
        sizeBytes = Objects.requireNonNullElse(sizeBytes, Optional.empty());
        sizeBytes.ifPresent(Volume::checkSize);
        flattenDeep = Objects.requireNonNullElse(flattenDeep, false);
        pool.ifPresent(named -> Pool.checkName("pool", named));
    }

    /** With its parent's labels and limits. */
    public static CloneRequest of(
            String name, Optional<String> snapshot, Optional<Long> sizeBytes) {
        return new CloneRequest(
                name,
                snapshot,
                sizeBytes,
                Optional.empty(),
                Optional.empty(),
                false,
                Optional.empty());
    }

    /** With its parent's labels and limits. */
    public CloneRequest(String name, Optional<String> snapshot, Optional<Long> sizeBytes) {
        this(
                name,
                snapshot,
                sizeBytes,
                Optional.empty(),
                Optional.empty(),
                false,
                Optional.empty());
    }
}
