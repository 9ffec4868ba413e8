package io.mirach.os;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

/**
 * Runs a program without a shell, with no input, and in the C locale. Every run blocks, and fails
 * with an IOException if the program cannot be started.
 */
public final class Subprocess {
    /**
     * How a program ended.
     *
     * @param complaint its standard error, stripped
     */
    public record Outcome(int exitCode, String output, String complaint) {}

    private Subprocess() {}

    /**
     * For programs that change the machine: waits as long as it takes, also after an interrupt, and
     * never kills. The output is stripped, and includes standard error.
     */
    public static Outcome runToEnd(List<String> words) throws IOException, InterruptedException {
        Process process = builder(words).redirectErrorStream(true).start();
        String output = text(process.getInputStream());
        return new Outcome(process.waitFor(), output.strip(), "");
    }

    /** Empty if the program takes longer. Then it is killed, as it is after an interrupt. */
    public static Optional<Outcome> runWithin(Duration limit, List<String> words)
            throws IOException, InterruptedException {
        Process process = builder(words).start();
        try {
            return Optional.of(
                    outcome(process, () -> text(process.getInputStream()))
                            .get(limit.toMillis(), TimeUnit.MILLISECONDS));
        } catch (TimeoutException late) {
            return Optional.empty();
        } catch (ExecutionException e) {
            throw new IOException(e.getCause());
        } finally {
            process.destroyForcibly();
        }
    }

    /**
     * For output of any length: the outcome has none of it. An interrupt kills the program.
     *
     * @param lines gets each line as it comes, on another thread; a carriage return ends one, too
     */
    public static Outcome follow(List<String> words, Consumer<String> lines)
            throws IOException, InterruptedException {
        Process process = builder(words).start();
        try {
            return outcome(
                            process,
                            () -> {
                                process.inputReader(UTF_8).lines().forEach(lines);
                                return "";
                            })
                    .get();
        } catch (ExecutionException e) {
            throw new IllegalStateException("cannot follow " + words.get(0), e.getCause());
        } finally {
            process.destroyForcibly();
        }
    }

    private static ProcessBuilder builder(List<String> words) {
        ProcessBuilder builder = new ProcessBuilder(words).redirectInput(new File("/dev/null"));
        builder.environment().put("LC_ALL", "C");
        return builder;
    }

    private static Future<Outcome> outcome(Process process, Callable<String> reader) {
        Future<String> complaint = inBackground(() -> text(process.getErrorStream()));
        return inBackground(
                () -> {
                    String output = reader.call();
                    return new Outcome(process.waitFor(), output, complaint.get().strip());
                });
    }

    /** Reads all of a program's stream as UTF-8, and closes it. */
    public static String text(InputStream stream) throws IOException {
        try (stream) {
            return new String(stream.readAllBytes(), UTF_8);
        }
    }

    /** Runs on a daemon thread, because no interrupt ends a read or write of a pipe. */
    public static <T> CompletableFuture<T> inBackground(Callable<T> work) {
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
                        "subprocess-pipe");
        thread.setDaemon(true);
        thread.start();
        return result;
    }
}
