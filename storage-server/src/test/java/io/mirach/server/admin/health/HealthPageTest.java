package io.mirach.server.admin.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.ClusterRecoveryView;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** {@code docs/health.md} has every problem. Codes are strings, so they are found in the source. */
class HealthPageTest {
    /** Their codes are those of events, or repeat a problem's. */
    private static final Set<String> EVENTS =
            Set.of("EventChanges.java", "MoveEvents.java", "AlertMessage.java");

    private static String source;
    private static String page;

    @BeforeAll
    static void read() throws IOException {
        page = Files.readString(Path.of("../docs/health.md"));
        StringBuilder text = new StringBuilder();
        try (Stream<Path> tree = Files.walk(Path.of("src/main/java/io/mirach/server"))) {
            for (Path file : tree.filter(Files::isRegularFile).toList()) {
                String code = Files.readString(file);
                if ((file.getParent().endsWith("health") || code.contains("Health."))
                        && !EVENTS.contains(file.getFileName().toString())) {
                    text.append(code);
                }
            }
        }
        source = text.toString();
    }

    @Test
    void theTablesHaveEveryCodeAndNoOther() {
        List<String> codes = new ArrayList<>(found("\"([A-Z]+(?:_[A-Z]+)+)\"", source));
        codes.addAll(following("(?:WARN|ERROR)"));
        codes.addAll(
                List.of(
                        ClusterRecoveryView.RECOVERING,
                        ClusterRecoveryView.RECOVERED,
                        ClusterRecoveryView.REVOCATIONS_IN_DOUBT,
                        ClusterRecoveryView.REPLICAS_KEPT));
        assertThat(rows(page)).doesNotHaveDuplicates().hasSameElementsAs(codes);
    }

    @Test
    void errorsAndWarningsAreInTheirTables() {
        int warnings = page.indexOf("### Warnings");
        assertThat(rows(page.substring(0, warnings))).containsAll(following("ERROR"));
        assertThat(rows(page.substring(warnings))).containsAll(following("WARN"));
    }

    private static List<String> following(String severity) {
        List<String> codes = found("Health\\." + severity + ",\\s*\"([A-Z_]+)\"", source);
        assertThat(codes).isNotEmpty();
        return codes;
    }

    private static List<String> rows(String tables) {
        return found("(?m)^\\| ([A-Z_, ]+) \\|", tables).stream()
                .flatMap(cell -> Stream.of(cell.split(", ")))
                .toList();
    }

    private static List<String> found(String pattern, String text) {
        return Pattern.compile(pattern).matcher(text).results().map(m -> m.group(1)).toList();
    }
}
