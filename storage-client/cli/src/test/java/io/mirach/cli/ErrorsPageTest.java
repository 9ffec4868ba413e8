package io.mirach.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.ErrorView;
import io.mirach.command.ExitCode;
import io.mirach.protocol.ErrorCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** {@code docs/errors.md} has every code, as it is. */
class ErrorsPageTest {
    private static List<String> rows(String pattern) throws IOException {
        return Pattern.compile("(?m)^\\| " + pattern)
                .matcher(Files.readString(Path.of("../../docs/errors.md")))
                .results()
                .map(row -> row.group(1))
                .toList();
    }

    @Test
    void everyErrorCodeHasARow() throws IOException {
        assertThat(rows("(`[A-Z_]+` \\| \\d+ \\| \\d+) \\|"))
                .containsExactlyElementsOf(
                        Arrays.stream(ErrorCode.values())
                                .filter(code -> code != ErrorCode.OK)
                                .map(
                                        code ->
                                                "`%s` | %d | %d"
                                                        .formatted(
                                                                code,
                                                                ExitCode.of(code).number(),
                                                                ErrorView.httpStatusOf(code)))
                                .toList());
    }

    @Test
    void everyExitCodeHasARow() throws IOException {
        assertThat(rows("(\\d+) \\|"))
                .containsExactlyElementsOf(
                        Arrays.stream(ExitCode.values())
                                .map(code -> Integer.toString(code.number()))
                                .toList());
    }
}
