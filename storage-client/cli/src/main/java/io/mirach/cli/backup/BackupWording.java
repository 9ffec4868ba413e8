package io.mirach.cli.backup;

import io.mirach.admin.backup.ChainView;
import io.mirach.admin.backup.ChoiceView;
import io.mirach.admin.backup.JobProgress;
import io.mirach.cli.ByteSize;
import io.mirach.cli.RetentionCommand;
import io.mirach.cli.TimeSpan;
import io.mirach.cli.Wording;
import io.mirach.model.Printable;
import io.mirach.model.backup.BackupRule;
import io.mirach.model.backup.Problem;
import java.io.PrintWriter;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** How schedules, progress and problems read. */
final class BackupWording {
    private BackupWording() {}

    static String of(List<BackupRule> rules) {
        return rules.stream()
                .map(
                        rule ->
                                "every "
                                        + TimeSpan.format(rule.everyMs())
                                        + " for "
                                        + TimeSpan.format(rule.keepMs())
                                        + (rule.lock() ? " locked" : ""))
                .collect(Collectors.joining(", "));
    }

    /** Empty unless a policy expires the backups of the chain's deleted volume. */
    static String expiry(ChainView chain) {
        return chain.expiresFromMs()
                .map(atMs -> "deleted; backups expire from " + Wording.moment(atMs))
                .or(
                        () ->
                                chain.keepDeletedMs()
                                        .map(
                                                ms ->
                                                        "deleted; backups stay for "
                                                                + TimeSpan.format(ms)
                                                                + " after the trash"))
                .orElse("");
    }

    static String of(JobProgress job) {
        return ByteSize.format(job.doneBytes())
                + (job.totalBytes() == 0 ? "" : " of " + ByteSize.format(job.totalBytes()))
                + job.leftMs().map(ms -> ", " + Wording.age(ms) + " left").orElse("");
    }

    static String momentIfAny(long epochMs) {
        return epochMs == 0 ? "" : Wording.moment(epochMs);
    }

    static String age(long epochMs, long nowMs) {
        return Wording.age(Math.max(0, nowMs - epochMs));
    }

    static void print(String subject, Optional<Problem> problem, PrintWriter out) {
        problem.ifPresent(
                its -> {
                    out.println(subject + ": " + its.code() + ": " + its.message());
                    if (!its.remedy().isEmpty()) {
                        out.println("  remedy: " + its.remedy());
                    }
                });
    }

    static void printGrace(ChainView chain, PrintWriter out) {
        RetentionCommand.graceLines(chain.grace())
                .forEach(line -> out.println(BackupSource.of(chain) + ": grace period " + line));
        chain.expiring()
                .ifPresent(
                        some ->
                                out.println(
                                        "  "
                                                + RetentionCommand.wording(some, "backups")
                                                + "; to keep them, set the previous rules again"));
    }

    static String of(ChoiceView choice) {
        return "backup %s of %s%s"
                .formatted(
                        choice.backup().number(),
                        Wording.moment(choice.takenAtMs()),
                        origin(choice));
    }

    static String origin(ChoiceView choice) {
        return ", from chain %s of %s".formatted(choice.backup().chain(), choice.volume());
    }

    static void warn(ChoiceView choice, PrintWriter err) {
        choice.warnings()
                .forEach(
                        warning ->
                                err.println(
                                        Printable.line(
                                                "warning: " + choice.volume() + ": " + warning)));
        err.flush();
    }
}
