package io.mirach.ops.chaos;

import io.mirach.cli.CliClock;
import io.mirach.command.ExitCode;
import io.mirach.ops.chaos.backup.BackupRounds;
import io.mirach.ops.chaos.cluster.ChaosException;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code mirach chaos backups}. */
@Command(
        name = "backups",
        description = {
            "Kill and pause workers, the meta leader and an S3 server during backups.",
            "Every restore must give what was written, and two sweeps must leave no unnamed object. Needs SeaweedFS's weed in PATH."
        },
        footer = {"", "Exit code: 0 no violation, 1 a violation."})
final class BackupsCommand implements Callable<Integer> {
    @Spec CommandSpec spec;

    @Parameters(
            arity = "0..1",
            paramLabel = "ROUNDS",
            defaultValue = "200",
            description = "How many kills and pauses. Default: ${DEFAULT-VALUE}.")
    int rounds;

    @Option(
            names = "--seed",
            paramLabel = "N",
            description = "Decides the writes and the faults. Default: a new one.")
    long seed = ThreadLocalRandom.current().nextLong(Integer.MAX_VALUE);

    @Option(
            names = "--minutes",
            paramLabel = "N",
            description = "Go to the final checks after this time. Default: no limit.")
    int minutes = Integer.MAX_VALUE;

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (rounds < 1 || minutes < 1) {
            throw new MirachException(
                    ErrorCode.INVALID_ARGUMENT, "ROUNDS and --minutes must be 1 or more");
        }
        Path folder = Files.createTempDirectory("mirach-chaos-backups");
        say(
                "ops/testing/backup/rounds %d --seed %d; a run that fails keeps %s"
                        .formatted(rounds, seed, folder));
        try (BackupRounds run =
                new BackupRounds(ChaosCommand.launcher(), folder, CliClock.system(), this::say)) {
            Runtime.getRuntime().addShutdownHook(new Thread(run::close, "chaos-end"));
            run.run(rounds, seed, Duration.ofMinutes(minutes));
        } catch (ChaosException | IOException e) {
            say("failed: " + e.getMessage());
            return ExitCode.FAILED.number();
        }
        ChaosCommand.delete(folder);
        say("no violation");
        return ExitCode.OK.number();
    }

    private void say(String line) {
        spec.commandLine().getOut().printf("%tT %s%n", System.currentTimeMillis(), line).flush();
    }
}
