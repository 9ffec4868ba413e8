package io.mirach.server.metadata;

import io.mirach.model.IoLimitsChange;
import io.mirach.model.VolumeLabels;
import java.util.Optional;

/**
 * Where a clone differs from its parent from the start.
 *
 * @param labels the default project stands for the parent's
 * @param maxAncestors with more, it is flattened
 */
public record CloneSettings(
        Optional<VolumeLabels> labels,
        Optional<IoLimitsChange> limits,
        Optional<Integer> maxAncestors) {}
