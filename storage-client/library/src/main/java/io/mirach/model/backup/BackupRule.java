package io.mirach.model.backup;

import io.mirach.model.SnapshotSchedule;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;

/**
 * One backup of each period, kept for a while.
 *
 * @param everyMs a period's length; periods are those of the wall clock in UTC
 * @param keepMs counted back from the newest backup
 * @param lock whether the store keeps anybody from deleting these backups for that long
 */
public record BackupRule(long everyMs, long keepMs, Boolean lock) {
    public static final long MIN_EVERY_MS = 10_000;
    public static final int MAX_BACKUPS = 2000;
    private static final int MAX_RULES = 16;
    static final long MAX_KEEP_MS = 3660L * 24 * 3600 * 1000;

    public BackupRule {
        lock = Objects.requireNonNullElse(lock, false);
        if (everyMs < MIN_EVERY_MS || keepMs < everyMs || keepMs > MAX_KEEP_MS) {
            throw new IllegalArgumentException(
                    "a schedule takes a backup every 10 s at most, and keeps it for one period to ten years");
        }
    }

    /** Fails with IllegalArgumentException unless they make a schedule. */
    public static List<BackupRule> check(List<BackupRule> rules) {
        if (rules.isEmpty() || rules.size() > MAX_RULES) {
            throw new IllegalArgumentException("a schedule has 1 to " + MAX_RULES + " rules");
        }
        long count = rules.stream().mapToLong(rule -> rule.keepMs / rule.everyMs + 1).sum();
        if (count > MAX_BACKUPS) {
            throw new IllegalArgumentException(
                    "this would keep " + count + " backups; a schedule has at most " + MAX_BACKUPS);
        }
        return List.copyOf(rules);
    }

    /** The one that takes backups most often. */
    public static BackupRule shortest(List<BackupRule> rules) {
        return Collections.min(rules, Comparator.comparingLong(BackupRule::everyMs));
    }

    public SnapshotSchedule.Rule periods() {
        return new SnapshotSchedule.Rule(everyMs, keepMs);
    }
}
