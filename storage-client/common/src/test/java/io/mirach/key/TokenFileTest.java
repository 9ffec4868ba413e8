package io.mirach.key;

import static io.mirach.testing.Failures.fails;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.protocol.ErrorCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TokenFileTest {
    @Test
    void onlyItsOwnerAndItsGroupMayReadIt(@TempDir Path folder) throws IOException {
        Path file = Files.writeString(folder.resolve("token"), "secret");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r-----"));
        assertThat(new TokenFile(file).read()).isEqualTo("secret");
        for (String mode : List.of("rw-r--r--", "rw-rw----")) {
            Files.setPosixFilePermissions(file, PosixFilePermissions.fromString(mode));
            fails(ErrorCode.KEY_UNAVAILABLE, "open to other users", new TokenFile(file)::read);
        }
    }
}
