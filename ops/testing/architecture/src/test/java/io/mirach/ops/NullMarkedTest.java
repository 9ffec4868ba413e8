package io.mirach.ops;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** NullAway checks only what is {@code @NullMarked}, so every new main source file must be. */
class NullMarkedTest {
    private static final Path OLDER = Path.of("src/test/resources/not-null-marked.txt");

    @Test
    void onlyOlderFilesAreUnmarked() throws IOException {
        Map<String, Integer> unmarked = new TreeMap<>();
        for (Path file : ManualTest.sources()) {
            Path packageInfo = file.resolveSibling("package-info.java");
            if (file.toString().matches(".*/src/main/java/.*\\.java")
                    && !file.equals(packageInfo)
                    && !isMarked(packageInfo)
                    && !isMarked(file)) {
                String folder = file.getParent().toString().replaceAll(".*/src/main/java/", "");
                unmarked.merge(folder.replace('/', '.'), 1, Integer::sum);
            }
        }
        List<String> found =
                unmarked.entrySet().stream()
                        .map(each -> each.getKey() + " " + each.getValue())
                        .toList();

        assertThat(found)
                .as(
                        "unmarked files by package: put @NullMarked on a new class or its package;"
                                + " where there are fewer now, lower the number in %s",
                        OLDER.getFileName())
                .containsExactlyInAnyOrderElementsOf(
                        Files.readAllLines(OLDER).stream()
                                .filter(line -> !line.startsWith("#"))
                                .toList());
    }

    /** The annotation of a nested class is indented, and does not count. */
    private static boolean isMarked(Path file) throws IOException {
        return Files.exists(file) && Files.readAllLines(file).contains("@NullMarked");
    }
}
