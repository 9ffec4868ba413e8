package io.mirach.ops.doctor;

import io.mirach.os.Subprocess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Runs the system's programs, without a shell. */
interface Programs {
    /** Returns the standard output; empty if the program is missing, fails or takes too long. */
    Optional<String> output(String... words);

    /** Those that systemd shows for a unit; none without systemd. */
    default Map<String, String> properties(String unit, String names) {
        Map<String, String> properties = new HashMap<>();
        output("systemctl", "show", "--property=" + names, "--", unit)
                .orElse("")
                .lines()
                .map(line -> line.split("=", 2))
                .filter(pair -> pair.length == 2)
                .forEach(pair -> properties.put(pair[0], pair[1]));
        return properties;
    }

    /** Runs a program only if systemd has booted this machine. */
    static Optional<String> systemd(String... words) {
        return Files.isDirectory(Path.of("/run/systemd/system")) ? run(words) : Optional.empty();
    }

    static Optional<String> run(String... words) {
        try {
            return Subprocess.runWithin(Duration.ofSeconds(Probes.TIMEOUT_SECONDS), List.of(words))
                    .filter(outcome -> outcome.exitCode() == 0)
                    .map(Subprocess.Outcome::output);
        } catch (IOException missing) {
            return Optional.empty();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return Optional.empty();
        }
    }
}
