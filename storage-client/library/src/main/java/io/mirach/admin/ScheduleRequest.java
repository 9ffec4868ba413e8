package io.mirach.admin;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.mirach.model.RetentionGrace;
import io.mirach.model.SnapshotSchedule;
import java.util.Objects;
import java.util.Optional;

/**
 * When snapshots of a volume are to be taken by themselves.
 *
 * @param schedule in place of the one so far; left out: none
 * @param graceMs how long replaced rules still apply, also those of earlier changes; default: 24
 *     hours for this change
 */
public record ScheduleRequest(
        Optional<SnapshotSchedule> schedule,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Long> graceMs) {
    public ScheduleRequest {
        graceMs = RetentionGrace.check(graceMs);
        schedule = Objects.requireNonNullElse(schedule, Optional.empty());
    }

    /** With the default grace period. */
    public ScheduleRequest(Optional<SnapshotSchedule> schedule) {
        this(schedule, Optional.empty());
    }
}
