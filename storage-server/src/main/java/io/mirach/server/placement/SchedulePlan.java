package io.mirach.server.placement;

import io.mirach.model.RetentionGrace;
import io.mirach.model.Snapshot;
import io.mirach.model.SnapshotSchedule;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * What a schedule asks for now. Pure: the same schedule, snapshots and moment give the same plan,
 * so that nothing has to be remembered and a new meta leader goes on.
 *
 * @param take whether a snapshot is due
 * @param delete those that no rule wants any longer, the oldest first
 */
public record SchedulePlan(boolean take, List<Snapshot> delete) {

    public SchedulePlan {
        delete = List.copyOf(delete);
    }

    /**
     * @param snapshots that the schedule has taken and that are there, in any order; others are
     *     none of its business
     * @param expires whether their ages can be trusted. Their number always can, so a schedule goes
     *     on within its bounds whatever the clocks do.
     */
    public static SchedulePlan of(
            SnapshotSchedule schedule, List<Snapshot> snapshots, long nowMs, boolean expires) {
        List<Snapshot> oldestFirst =
                snapshots.stream().sorted(Comparator.comparing(Snapshot::id)).toList();
        boolean take = false;
        Set<Long> wanted = new HashSet<>();
        for (SnapshotSchedule.Rule rule : schedule.rules()) {
            Deque<Snapshot> firsts = firsts(rule, oldestFirst);
            take |= beginsPeriod(rule, firsts, nowMs);
            wanted.addAll(retained(rule, firsts, nowMs, expires));
        }
        int byRules = wanted.size();
        for (var old : RetentionGrace.previousOf(schedule.grace()).toList()) {
            if (!expires || nowMs < old.untilMs()) {
                List<Snapshot> earlier =
                        oldestFirst.stream()
                                .filter(each -> each.createdAtMs() <= old.changedAtMs())
                                .toList();
                if (old.rules().isEmpty()) {
                    earlier.forEach(each -> wanted.add(each.id()));
                }
                for (SnapshotSchedule.Rule rule : old.rules()) {
                    wanted.addAll(retained(rule, firsts(rule, earlier), nowMs, expires));
                }
            }
        }
        // A grace period must leave room for backups, clones and rollbacks.
        take &= wanted.size() == byRules || wanted.size() < SnapshotSchedule.MAX_SNAPSHOTS;
        return new SchedulePlan(
                take, oldestFirst.stream().filter(s -> !wanted.contains(s.id())).toList());
    }

    /** The first of a period stands for it. The newest comes first here. */
    private static Deque<Snapshot> firsts(SnapshotSchedule.Rule rule, List<Snapshot> oldestFirst) {
        Deque<Snapshot> firsts = new ArrayDeque<>();
        for (Snapshot snapshot : oldestFirst) {
            if (beginsPeriod(rule, firsts, snapshot.createdAtMs())) {
                firsts.push(snapshot);
            }
        }
        return firsts;
    }

    private static List<Long> retained(
            SnapshotSchedule.Rule rule, Deque<Snapshot> firsts, long nowMs, boolean expires) {
        return firsts.stream()
                // More periods than these do not fit into the time to keep, even in part.
                .limit(rule.keepMs() / rule.everyMs() + 2)
                .filter(snapshot -> !expires || nowMs - snapshot.createdAtMs() < rule.keepMs())
                .map(Snapshot::id)
                .toList();
    }

    private static boolean beginsPeriod(
            SnapshotSchedule.Rule rule, Deque<Snapshot> firsts, long atMs) {
        return firsts.isEmpty() || rule.beginsPeriod(firsts.getFirst().createdAtMs(), atMs);
    }
}
