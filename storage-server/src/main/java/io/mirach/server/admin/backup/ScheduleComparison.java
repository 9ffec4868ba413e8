package io.mirach.server.admin.backup;

import io.mirach.admin.ExpiringView;
import io.mirach.admin.SchedulePreview;
import io.mirach.config.WrittenTime;
import io.mirach.model.ShellWord;
import io.mirach.model.backup.BackupPolicy;
import io.mirach.model.backup.BackupRule;
import io.mirach.server.metadata.backup.Backups;
import io.mirach.server.metadata.backup.Chain;
import io.mirach.server.metadata.backup.Retention;
import io.mirach.server.metadata.backup.Schedule;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** What the schedules of one state retain, and the rules of another do not. Pure. */
public record ScheduleComparison(Backups before, Backups after, long nowMs) {
    /** As if a backup were taken now, and without the grace period of the later state. */
    Optional<ExpiringView> expiring(Chain chain) {
        Schedule old = before.scheduleOf(chain.id()).orElseThrow();
        Schedule next = after.scheduleOf(chain.id()).orElseThrow();
        Set<Long> lostMs = Retention.wantedMs(before.chainsOf(old), old, nowMs);
        lostMs.removeAll(Retention.wantedMs(after.chainsOf(next), next.rules(), nowMs));
        return ExpiringView.of(
                chain.name(),
                chain.kept().size(),
                chain.kept().stream().mapToLong(Chain.Kept::takenAtMs).filter(lostMs::contains));
    }

    public SchedulePreview preview() {
        List<ExpiringView> expiring = new ArrayList<>();
        List<Long> graceEndsMs = new ArrayList<>();
        List<String> separated = new ArrayList<>();
        List<String> unscheduled = new ArrayList<>();
        List<String> undo = new ArrayList<>();
        for (Schedule old : before.schedules().values()) {
            if (old.equals(after.schedules().get(old.id()))) {
                continue;
            }
            List<Chain> chains = before.chainsOf(old);
            for (Chain chain : chains) {
                Optional<Schedule> next = after.scheduleOf(chain.id());
                if (next.isPresent()) {
                    expiring(chain).ifPresent(expiring::add);
                    Retention.graceInForce(next.get(), nowMs)
                            .ifPresent(grace -> graceEndsMs.add(grace.firstEndMs()));
                } else if (successors(chain).findAny().isEmpty()) {
                    unscheduled.add(chain.name());
                }
            }
            List<String> names = chains.stream().map(Chain::name).toList();
            List<Schedule> successors =
                    chains.stream().flatMap(this::successors).distinct().toList();
            if (successors.size() > 1) {
                separated.addAll(names);
            }
            String command =
                    "mirach backup schedule " + String.join(" ", names) + " --to " + old.store();
            boolean replaced =
                    successors.stream()
                            .anyMatch(
                                    next ->
                                            !next.rules().equals(old.rules())
                                                    || next.chains().size() != chains.size());
            if (old.policies().isEmpty() && replaced) {
                undo.add(command + optionsOf(old.rules()));
            } else if (!old.policies().isEmpty()
                    && successors.stream().anyMatch(next -> next.policies().isEmpty())) {
                undo.add(command + " --off");
            }
        }
        before.policies().values().stream()
                .filter(old -> !old.equals(after.policies().get(old.name())))
                .forEach(old -> undo.add(commandOf(old)));
        return new SchedulePreview(
                expiring, graceEndsMs.stream().min(Long::compare), separated, unscheduled, undo);
    }

    /** The later schedule of its volume in its store, also with a new chain. */
    private Stream<Schedule> successors(Chain chain) {
        return after.schedulesOf(chain.volume()).stream()
                .filter(next -> next.store().equals(chain.store()));
    }

    private static String commandOf(BackupPolicy policy) {
        return "mirach backup policy set "
                + policy.name()
                + option("--project", policy.project())
                + option("--tag", policy.tag())
                + option("--except-tag", policy.exceptTag())
                + " --to "
                + policy.store()
                + optionsOf(policy.rules())
                + option("--keep-deleted", policy.keepDeletedMs().map(WrittenTime::format));
    }

    private static String option(String name, Optional<String> value) {
        return value.map(text -> " " + name + " " + ShellWord.of(text)).orElse("");
    }

    private static String optionsOf(List<BackupRule> rules) {
        return rules.stream()
                .map(
                        rule ->
                                " "
                                        + WrittenTime.asOptions(rule.everyMs(), rule.keepMs())
                                        + (rule.lock() ? " --lock" : ""))
                .collect(Collectors.joining());
    }
}
