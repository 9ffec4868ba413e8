package io.mirach.ops.clients;

import static java.nio.file.StandardOpenOption.APPEND;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LoggedErrorsTest {
    private static final String TIME = "2027-01-02 10:00:00.000Z ";

    @Test
    void anUnexpectedErrorFailsOneCheck(@TempDir Path folder) throws IOException {
        Path log = folder.resolve("node-1.log");
        LoggedErrors errors = new LoggedErrors(List.of(log, folder.resolve("never-started.log")));
        errors.expect("disk .* full");
        Files.write(
                log,
                List.of(TIME + "WARN  [a] B: no ERROR yet", TIME + "ERROR [a] B: disk 1 is full"));
        errors.check();

        Files.write(log, List.of(TIME + "ERROR [a] B: disk 1 is gone"), APPEND);
        assertThatThrownBy(errors::check).hasMessageContainingAll("node-1.log", "is gone");
        errors.check();
    }
}
