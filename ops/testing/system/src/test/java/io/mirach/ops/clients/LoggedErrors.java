package io.mirach.ops.clients;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/** The ERROR lines in the logs of nodes. Each asks an operator to act, so a test must expect it. */
public final class LoggedErrors {
    private static final Pattern ERROR = Pattern.compile("\\S+ \\S+ ERROR .*");

    private final List<Path> logs;
    private final List<Pattern> expected = new ArrayList<>();
    private final Map<Path, Integer> checkedLines = new HashMap<>();

    public LoggedErrors(List<Path> logs) {
        this.logs = logs;
    }

    /** Allows the errors in which this regular expression is found. */
    public void expect(String pattern) {
        expected.add(Pattern.compile(pattern));
    }

    /** Fails if another error was logged since the last call. */
    public void check() {
        List<String> unexpected = new ArrayList<>();
        for (Path log : logs.stream().filter(Files::exists).toList()) {
            List<String> lines = read(log);
            lines.stream()
                    .skip(checkedLines.getOrDefault(log, 0))
                    .filter(ERROR.asMatchPredicate())
                    .filter(line -> expected.stream().noneMatch(one -> one.matcher(line).find()))
                    .forEach(line -> unexpected.add(log.getFileName() + ": " + line));
            checkedLines.put(log, lines.size());
        }
        assertThat(unexpected).as("unexpected errors in the nodes' logs").isEmpty();
    }

    private static List<String> read(Path log) {
        try {
            return Files.readAllLines(log, StandardCharsets.ISO_8859_1);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
