package io.mirach.ops.chaos.members;

import io.mirach.cli.CliClock;
import io.mirach.command.ExitCode;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code mirach chaos members}. */
@Command(
        name = "members",
        description = {
            "Kill a leader at every step of a change of members, in this process.",
            "Nothing acknowledged may be gone, the group must take writes again, and its members"
                    + " must be those that were asked for."
        },
        footer = {"", "Exit code: 0 no violation, 1 a violation."})
public final class MembersCommand implements Callable<Integer> {
    /** In one line, for lists. */
    public static final String DESCRIPTION =
            "a leader is killed at a drawn step of a change of members, in one process";

    @Spec CommandSpec spec;

    @Option(
            names = "--seed",
            paramLabel = "N",
            description = "What is drawn, is drawn from this. Default: a new one.")
    Optional<Long> seed = Optional.empty();

    @Option(
            names = "--times",
            paramLabel = "N",
            defaultValue = "100",
            description = "How many leaders are killed. Default: ${DEFAULT-VALUE}.")
    int times;

    @Option(
            names = "--groups",
            paramLabel = "N",
            defaultValue = "4",
            description = "How many groups at a time. Default: ${DEFAULT-VALUE}.")
    int groups;

    @Option(
            names = "--keep",
            paramLabel = "DIR",
            description = "Keep the logs here. Without it they are kept only after a violation.")
    Optional<Path> keep = Optional.empty();

    @Override
    public Integer call() throws InterruptedException {
        if (times < 1 || groups < 1) {
            throw new MirachException(
                    ErrorCode.INVALID_ARGUMENT, "--times and --groups must be 1 or more");
        }
        PrintWriter out = spec.commandLine().getOut();
        long chosen = seed.orElseGet(() -> ThreadLocalRandom.current().nextLong(Integer.MAX_VALUE));
        String again = "ops/testing/chaos/run members --seed " + chosen + " --times " + times;
        out.println("seed " + chosen + "; again: " + again);
        out.flush();
        Path folder = folder();
        MembersSoak soak =
                new MembersSoak(
                        chosen,
                        times,
                        folder,
                        CliClock.system(),
                        line -> {
                            out.println(line);
                            out.flush();
                        });
        int violations = soak.run(groups);
        out.println(soak.summary());
        out.println(violations == 0 ? "no violation" : violations + " violations");
        if (violations == 0 && keep.isEmpty()) {
            delete(folder);
        } else {
            out.println("the logs are in " + folder);
        }
        out.flush();
        return violations == 0 ? ExitCode.OK.number() : ExitCode.FAILED.number();
    }

    private Path folder() {
        try {
            return keep.isPresent()
                    ? Files.createDirectories(keep.get().toAbsolutePath())
                    : Files.createTempDirectory("mirach-chaos-members");
        } catch (IOException e) {
            throw new MirachException(
                    ErrorCode.INVALID_ARGUMENT, "cannot use a folder: " + e.getMessage(), e);
        }
    }

    private static void delete(Path folder) {
        try (Stream<Path> tree = Files.walk(folder)) {
            for (Path path : tree.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(path);
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot delete " + folder, e);
        }
    }
}
