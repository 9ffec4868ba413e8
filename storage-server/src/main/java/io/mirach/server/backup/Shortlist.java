package io.mirach.server.backup;

import io.mirach.admin.backup.work.JobId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The jobs whose turn is near. Workers ask after every step, so planning all chains each time would
 * make a round of backups quadratic. Many chains are therefore planned once a second, and in
 * between only the head of each lane is. Thread-safe.
 */
final class Shortlist {
    static final int PER_LANE = 64;
    private static final long FRESH_MS = 1_000;

    private List<JobId> next = List.of();
    private long madeAtMs;

    synchronized List<BackupPlan.Due> due(BackupPlan plan, Workers workers) {
        if (plan.backups().chains().size() <= PER_LANE) {
            return plan.due();
        }
        if (Math.abs(plan.time().nowMs() - madeAtMs) >= FRESH_MS) {
            madeAtMs = plan.time().nowMs();
            Map<String, Integer> counts = new HashMap<>();
            next = new ArrayList<>();
            for (BackupPlan.Due due : workers.inTurn(plan.due())) {
                if (counts.merge(due.id().lane(), 1, Integer::sum) <= PER_LANE) {
                    next.add(due.id());
                }
            }
        }
        return plan.dueAmong(next);
    }
}
