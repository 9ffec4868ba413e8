package io.mirach.ops.doctor;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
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
        ProcessBuilder builder =
                new ProcessBuilder(words)
                        .redirectInput(new File("/dev/null"))
                        .redirectError(ProcessBuilder.Redirect.DISCARD);
        builder.environment().put("LC_ALL", "C");
        Process process;
        try {
            process = builder.start();
        } catch (IOException missing) {
            return Optional.empty();
        }
        try {
            return Probes.bounded(() -> read(process), Optional.<String>empty()).join();
        } finally {
            process.destroyForcibly();
        }
    }

    private static Optional<String> read(Process process) {
        try {
            String text =
                    new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            return process.onExit().join().exitValue() == 0 ? Optional.of(text) : Optional.empty();
        } catch (IOException killed) {
            return Optional.empty();
        }
    }
}
