package io.mirach.admin;

import io.mirach.model.IoLimitsChange;
import io.mirach.model.VolumeLabels;
import java.util.Objects;
import java.util.Optional;

/**
 * Settings of a volume to change; what is left out stays.
 *
 * @param strictReads whether the leader asks a majority before each read, instead of trusting its
 *     lease
 * @param limits on its requests and bytes per second
 * @param labels its project and tags
 */
public record VolumeSettings(
        Optional<Boolean> strictReads,
        Optional<IoLimitsChange> limits,
        Optional<VolumeLabels.Change> labels) {
    public VolumeSettings {
        strictReads = Objects.requireNonNullElse(strictReads, Optional.empty());
        limits = Objects.requireNonNullElse(limits, Optional.empty());
        labels = Objects.requireNonNullElse(labels, Optional.empty());
    }

    public VolumeSettings(Optional<Boolean> strictReads, Optional<IoLimitsChange> limits) {
        this(strictReads, limits, Optional.empty());
    }
}
