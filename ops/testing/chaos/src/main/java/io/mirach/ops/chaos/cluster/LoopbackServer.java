package io.mirach.ops.chaos.cluster;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;

/** The process of another maker's server, with a folder as its home and none of our variables. */
public final class LoopbackServer implements AutoCloseable {
    private static final Duration START_LIMIT = Duration.ofMinutes(3);

    private final ProcessBuilder builder;
    private final Path log;
    private Optional<Process> process = Optional.empty();

    /**
     * @param line words between single spaces
     */
    public LoopbackServer(Path folder, Map<String, String> variables, String line)
            throws IOException {
        log = Files.createDirectories(folder).resolve("server.log");
        builder =
                new ProcessBuilder(line.split(" ", -1))
                        .directory(folder.toFile())
                        .redirectErrorStream(true)
                        .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
        builder.environment().keySet().retainAll(Set.of("PATH"));
        builder.environment().put("HOME", folder.toAbsolutePath().toString());
        builder.environment().putAll(variables);
    }

    /** Starts it, also after {@link #close}, and waits until a request no longer throws. */
    public void start(Callable<?> request) throws IOException, InterruptedException {
        Process started = builder.start();
        process = Optional.of(started);
        long dueNanos = System.nanoTime() + START_LIMIT.toNanos();
        while (true) {
            try {
                request.call();
                return;
            } catch (Exception notYet) {
                if (notYet instanceof InterruptedException
                        || started.waitFor(200, TimeUnit.MILLISECONDS)
                        || System.nanoTime() - dueNanos > 0) {
                    close();
                    String said = Files.readString(log, StandardCharsets.ISO_8859_1);
                    throw new ChaosException(
                            builder.command()
                                    + " did not start: "
                                    + said.substring(Math.max(0, said.length() - 3000)),
                            notYet);
                }
            }
        }
    }

    public long pid() {
        return process.orElseThrow().pid();
    }

    /** kill -9. Its files stay. */
    @Override
    public void close() {
        process.ifPresent(running -> running.destroyForcibly().onExit().join());
    }
}
