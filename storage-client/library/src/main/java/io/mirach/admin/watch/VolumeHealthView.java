package io.mirach.admin.watch;

import io.mirach.admin.StatusView;
import java.util.List;
import java.util.Optional;

/**
 * Whether a volume is well.
 *
 * @param problems the worst first
 * @param load of the last 10 s; empty if it was not measured
 */
public record VolumeHealthView(
        StatusView.Health health, List<Problem> problems, Optional<LoadView> load) {}
