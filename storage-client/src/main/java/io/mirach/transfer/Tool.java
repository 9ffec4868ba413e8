package io.mirach.transfer;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Runs programs that are not ours. None outlives the call, also if that is interrupted. Their
 * output is UTF-8.
 */
final class Tool {
    private static final int FIRST_SIGNAL = 128;
    private static final int SIGNAL_DELAY_MS = 500;

    /**
     * How a program ended.
     *
     * @param complaint what it wrote to standard error
     */
    record Outcome(int exitCode, String output, String complaint) {}

    private Tool() {}

    /** Fails with INVALID_CONFIG if the program cannot be run. */
    static Outcome run(List<String> command) throws IOException, InterruptedException {
        StringBuilder all = new StringBuilder();
        Outcome outcome = run(command, line -> all.append(line).append('\n'));
        return new Outcome(outcome.exitCode(), all.toString(), outcome.complaint());
    }

    /**
     * As {@link #run(List)}, for output of any length: the outcome has none of it.
     *
     * @param lines told each line of the output as it comes, on another thread; a carriage return
     *     ends one, too
     */
    static Outcome run(List<String> command, Consumer<String> lines)
            throws IOException, InterruptedException {
        Process process = start(command);
        try {
            CompletableFuture<Void> output =
                    inBackground(() -> follow(process.inputReader(UTF_8), lines));
            CompletableFuture<String> complaint = textInBackground(process.getErrorStream());
            int exitCode = process.waitFor();
            checkNotKilled(command.get(0), exitCode);
            output.join();
            return new Outcome(exitCode, "", complaint.join().strip());
        } finally {
            process.destroyForcibly();
        }
    }

    private static Void follow(BufferedReader output, Consumer<String> lines) {
        output.lines().forEach(lines);
        return null;
    }

    /** Starts it with nothing to read. */
    private static Process start(List<String> command) {
        try {
            Process process = new ProcessBuilder(command).start();
            process.getOutputStream().close();
            return process;
        } catch (IOException e) {
            throw missing(command.get(0), e);
        }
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

    /** All of a stream, however it ends; for people. */
    static CompletableFuture<String> textInBackground(InputStream stream) {
        return inBackground(
                () -> {
                    try (stream) {
                        return new String(stream.readAllBytes(), UTF_8);
                    }
                });
    }

    /** On a thread of its own, since it may wait for long; that does not keep the process alive. */
    static <T> CompletableFuture<T> inBackground(Callable<T> work) {
        CompletableFuture<T> result = new CompletableFuture<>();
        Thread thread =
                new Thread(
                        () -> {
                            try {
                                result.complete(work.call());
                            } catch (Exception e) {
                                result.completeExceptionally(e);
                            }
                        },
                        "transfer-tool");
        thread.setDaemon(true);
        thread.start();
        return result;
    }
}
