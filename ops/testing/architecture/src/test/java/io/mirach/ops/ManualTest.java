package io.mirach.ops;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Pages of the manual that help texts, messages and example files name. */
class ManualTest {
    static final Path CHECKOUT = Path.of("../../..").toAbsolutePath().normalize();
    private static final List<String> SOURCES =
            List.of(
                    "raft/src/main",
                    "storage-client/library/src/main",
                    "storage-client/common/src/main",
                    "storage-client/backup/src/main",
                    "storage-client/gateway/src/main",
                    "storage-client/cli/src/main",
                    "storage-server/src/main",
                    "bench/src/main",
                    "bench/jmh/src/main",
                    "ops/src/main",
                    "ops/testing/chaos/src/main",
                    "ops/bin",
                    "ops/conf",
                    "ops/packaging/systemd");
    private static final Pattern PAGE = Pattern.compile("\\b(?:docs|ops)/[A-Za-z0-9/_-]+\\.md\\b");

    @Test
    void everyPageThatIsNamedExists() throws IOException {
        List<String> named = new ArrayList<>();
        List<String> missing = new ArrayList<>();
        for (Path file : sources()) {
            Matcher page = PAGE.matcher(Files.readString(file));
            while (page.find()) {
                named.add(page.group());
                if (!Files.isRegularFile(CHECKOUT.resolve(page.group()))) {
                    missing.add(CHECKOUT.relativize(file) + " names " + page.group());
                }
            }
        }
        assertThat(named).contains("docs/configuration.md", "docs/recovery.md");
        assertThat(missing).isEmpty();
    }

    static List<Path> sources() throws IOException {
        List<Path> files = new ArrayList<>();
        for (String source : SOURCES) {
            try (Stream<Path> tree = Files.walk(CHECKOUT.resolve(source))) {
                tree.filter(Files::isRegularFile).forEach(files::add);
            }
        }
        return files;
    }
}
