package io.mirach.transfer;

import io.mirach.os.Subprocess;
import io.mirach.os.Subprocess.Outcome;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Runs qemu-img and its like, and explains why one was missing or was killed. */
final class Tool {
    private static final int FIRST_SIGNAL = 128;
    private static final int SIGNAL_DELAY_MS = 500;

    private Tool() {}

    /** Fails with INVALID_CONFIG if the program cannot be run. */
    static Outcome run(List<String> command) throws IOException, InterruptedException {
        StringBuilder all = new StringBuilder();
        Outcome outcome = run(command, line -> all.append(line).append('\n'));
        return new Outcome(outcome.exitCode(), all.toString(), outcome.complaint());
    }

    /** The same, as {@link Subprocess#follow}. */
    static Outcome run(List<String> command, Consumer<String> lines)
            throws IOException, InterruptedException {
        Outcome outcome;
        try {
            outcome = Subprocess.follow(command, lines);
        } catch (IOException e) {
            throw missing(command.get(0), e);
        }
        checkNotKilled(command.get(0), outcome.exitCode());
        return outcome;
    }

    /** A program that was ended says nothing about what it read. */
    static void checkNotKilled(String program, int exitCode)
            throws InterruptedIOException, InterruptedException {
        if (exitCode > FIRST_SIGNAL) {
            // Ctrl-C ends it together with this process, which may learn of it later.
            boolean told = new CountDownLatch(1).await(SIGNAL_DELAY_MS, TimeUnit.MILLISECONDS);
            assert !told;
            throw new InterruptedIOException(
                    program + " was ended by signal " + (exitCode - FIRST_SIGNAL));
        }
    }

    static MirachException missing(String program, IOException cause) {
        String debianPackage = program.equals("qemu-img") ? "qemu-utils" : program;
        return new MirachException(
                        ErrorCode.INVALID_CONFIG,
                        program + " is needed and cannot be run: " + cause.getMessage(),
                        cause)
                .withRemedy("install it (Debian: " + debianPackage + ")");
    }
}
