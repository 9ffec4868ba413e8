package io.mirach.admin.backup;

import io.mirach.model.RetentionGrace;
import io.mirach.model.backup.BackupPolicy;
import java.util.Objects;
import java.util.Optional;

/**
 * Creates a backup policy, or replaces the one of that name.
 *
 * @param graceMs how long replaced rules still apply, also those of earlier changes; default: 24
 *     hours for this change
 */
public record BackupPolicyRequest(BackupPolicy policy, Optional<Long> graceMs) {
    public BackupPolicyRequest {
        Objects.requireNonNull(policy, "policy");
        graceMs = RetentionGrace.check(graceMs);
    }
}
