package io.mirach.admin;

import java.util.List;
import java.util.Optional;

/**
 * What a change of a schedule or policy would cost.
 *
 * @param expiring by volume
 * @param graceUntilMs until when the previous rules would still apply; absent without a grace
 *     period
 * @param separated the volumes of the consistency groups that would be split
 * @param unscheduled the volumes that would lose a backup schedule
 * @param undo the commands that bring back what would be replaced
 */
public record SchedulePreview(
        List<ExpiringView> expiring,
        Optional<Long> graceUntilMs,
        List<String> separated,
        List<String> unscheduled,
        List<String> undo) {}
