package io.mirach.server.store.rocks;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * RocksDB's file {@code LOG}, which says why a background job failed, and in which column family.
 *
 * <p>A listener of RocksDB would be told the same, but on a thread of RocksDB that enters the JVM.
 * A process that exits at that moment waits for that thread, and the thread for the process, for
 * ever. {@code BackgroundFailuresTest} fails if another version of RocksDB has other words.
 */
final class InfoLog {
    private static final String NAME = "LOG";
    // Each line begins with the time and the thread.
    private static final Pattern COMPACTED =
            Pattern.compile("\\S+ (\\S+) .*?\\[([^\\] ]+)] compacted to: (.*)");
    private static final Pattern FAILED =
            Pattern.compile(
                    "\\S+ (\\S+) .*?Waiting after background (flush|compaction) error: (.*?),? ?"
                            + "Accumulated background error counts: (\\d+)");

    private final Path dir;
    private final Set<Path> ofEarlierStarts;

    /** RocksDB has just been opened. */
    InfoLog(Path dir) throws IOException {
        this.dir = dir;
        this.ofEarlierStarts = Set.copyOf(rolled());
    }

    /** The failures that the log still has, by their numbers, which count from 1 at each start. */
    Map<Long, FailedJob> failedJobs() throws IOException {
        Map<Long, FailedJob> jobs = new HashMap<>();
        Map<String, String> familyByThread = new HashMap<>();
        for (String line : lines()) {
            Matcher compacted = COMPACTED.matcher(line);
            Matcher failed = FAILED.matcher(line);
            if (compacted.matches() && compacted.group(3).contains(" OK, records in")) {
                familyByThread.remove(compacted.group(1));
            } else if (compacted.matches()) {
                familyByThread.put(compacted.group(1), compacted.group(2));
            } else if (failed.matches()) {
                Optional<String> family =
                        Optional.ofNullable(familyByThread.remove(failed.group(1)))
                                .filter(name -> failed.group(2).equals("compaction"));
                jobs.put(Long.valueOf(failed.group(4)), new FailedJob(family, failed.group(3)));
            }
        }
        return jobs;
    }

    /** Those about the ends of jobs, out of a few files of 1 MiB. */
    private List<String> lines() throws IOException {
        List<Path> rolled = rolled();
        List<String> lines = new ArrayList<>();
        for (Path file : rolled) {
            if (!ofEarlierStarts.contains(file)) {
                lines.addAll(lines(file));
            }
        }
        lines.addAll(lines(dir.resolve(NAME)));
        // If RocksDB began a new file meanwhile, lines are missing in between.
        return rolled().equals(rolled) ? lines : lines();
    }

    private static List<String> lines(Path file) throws IOException {
        String text = new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
        // The last line may be half written.
        return text.substring(0, text.lastIndexOf('\n') + 1)
                .lines()
                .filter(line -> line.contains("compacted to") || line.contains("Waiting after"))
                .toList();
    }

    /** Oldest first: their names end with the time. */
    private List<Path> rolled() throws IOException {
        try (Stream<Path> files = Files.list(dir)) {
            return files.filter(file -> file.getFileName().toString().startsWith(NAME + ".old."))
                    .sorted()
                    .toList();
        }
    }
}
