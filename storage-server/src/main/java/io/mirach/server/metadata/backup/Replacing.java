package io.mirach.server.metadata.backup;

import io.mirach.model.RetentionGrace;
import io.mirach.model.RetentionGrace.Previous;
import io.mirach.model.SnapshotSchedule;
import io.mirach.server.metadata.backup.RuleChange.Cause;
import io.mirach.server.metadata.backup.RuleChange.Old;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** How a log entry replaces retention rules: as a {@link RuleChange}, or as level 5 did. */
public interface Replacing {
    /**
     * The grace period of a schedule with the next rules.
     *
     * @param before the schedules that its backups come from
     */
    Optional<RetentionGrace> grace(
            List<Old> before,
            List<SnapshotSchedule.Rule> next,
            Cause cause,
            Optional<Long> graceMs);

    static long longestMs(List<SnapshotSchedule.Rule> rules) {
        return rules.stream().mapToLong(SnapshotSchedule.Rule::keepMs).max().orElseThrow();
    }

    /**
     * The effect of the released commands, which must not change. It trusts the entry's time, and
     * forgets rules as soon as the next ones cover them.
     */
    record AtLevel5(long atMs) implements Replacing {
        @Override
        public Optional<RetentionGrace> grace(
                List<Old> before,
                List<SnapshotSchedule.Rule> next,
                Cause cause,
                Optional<Long> graceMs) {
            Optional<RetentionGrace> grace =
                    RetentionGrace.of(
                            before.stream()
                                    .flatMap(old -> withPresent(old, cause))
                                    .filter(each -> !Retention.covers(next, each)),
                            atMs,
                            graceMs);
            if (cause != Cause.POLICY || graceMs.orElse(0L) == 0) {
                return grace;
            }
            Stream<Previous> earlier =
                    before.stream()
                            .flatMap(old -> RetentionGrace.previousOf(old.grace()))
                            .filter(each -> !Retention.covers(next, each));
            return RetentionGrace.of(
                    Stream.concat(earlier, RetentionGrace.previousOf(grace)),
                    atMs,
                    Optional.empty());
        }

        private Stream<Previous> withPresent(Old old, Cause cause) {
            Previous present =
                    cause == Cause.COVERAGE
                            ? new Previous(old.rules(), atMs, atMs + longestMs(old.rules()))
                            : Previous.replaced(old.rules(), atMs);
            return Stream.concat(RetentionGrace.previousOf(old.grace()), Stream.of(present));
        }
    }
}
