package io.mirach.admin.backup;

import io.mirach.model.backup.Problem;
import java.util.Optional;

/**
 * A volume that has no schedule of backups, or no backup yet.
 *
 * @param scheduled whether its first backup is to come
 * @param problem why its schedule or policy cannot back it up
 */
public record UnprotectedView(
        String volume,
        String project,
        long sizeBytes,
        boolean scheduled,
        Optional<Problem> problem) {}
