package io.mirach.model;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.Optional;

/**
 * What its owner has decided on for a volume, beside its content. Whatever is absent was written by
 * a release that did not know of it.
 *
 * @param trashed empty unless it is in the trash
 * @param schedule of its snapshots; empty if none are taken by themselves
 * @param revisedIn the version of the map that gave it its {@link Volume#revision}; empty if it has
 *     its first
 */
public record Lifecycle(
        SizeOrder size,
        Optional<Trashed> trashed,
        VolumeLabels labels,
        Optional<SnapshotSchedule> schedule,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Long> revisedIn) {
    /** As a new volume has it. */
    public static final Lifecycle NEW =
            new Lifecycle(
                    SizeOrder.NONE,
                    Optional.empty(),
                    VolumeLabels.NONE,
                    Optional.empty(),
                    Optional.empty());

    public Lifecycle {
        size = size == null ? SizeOrder.NONE : size;
        trashed = trashed == null ? Optional.empty() : trashed;
        labels = labels == null ? VolumeLabels.NONE : labels;
        schedule = schedule == null ? Optional.empty() : schedule;
        revisedIn = revisedIn == null ? Optional.empty() : revisedIn;
    }

    Lifecycle with(SizeOrder next) {
        return new Lifecycle(next, trashed, labels, schedule, revisedIn);
    }

    public Lifecycle with(Optional<Trashed> next) {
        return new Lifecycle(size, next, labels, schedule, revisedIn);
    }

    public Lifecycle with(VolumeLabels next) {
        return new Lifecycle(size, trashed, next, schedule, revisedIn);
    }

    public Lifecycle scheduled(Optional<SnapshotSchedule> next) {
        return new Lifecycle(size, trashed, labels, next, revisedIn);
    }

    public Lifecycle revised(long mapVersion) {
        return new Lifecycle(size, trashed, labels, schedule, Optional.of(mapVersion));
    }
}
