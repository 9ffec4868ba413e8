package io.mirach.admin;

import io.mirach.model.SnapshotSchedule;
import java.util.Objects;
import java.util.Optional;

/**
 * When snapshots of a volume are to be taken by themselves.
 *
 * @param schedule in place of the one so far; left out: none
 */
public record ScheduleRequest(Optional<SnapshotSchedule> schedule) {
    public ScheduleRequest {
        schedule = Objects.requireNonNullElse(schedule, Optional.empty());
    }
}
