package io.mirach.key;

import io.mirach.os.Deadline;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;

/**
 * A file with a Vault token. Its group may read it: Vault Agent usually runs as another user, and
 * replaces the file by one of mode 640 at each login.
 */
public record TokenFile(Path file) {
    private static final Set<PosixFilePermission> ALLOWED =
            PosixFilePermissions.fromString("rwxr-----");

    /** Fails with KEY_UNAVAILABLE. */
    public String read() {
        try {
            if (!ALLOWED.containsAll(Files.getPosixFilePermissions(file))) {
                throw new MirachException(
                                ErrorCode.KEY_UNAVAILABLE,
                                file + " holds a secret, and is open to other users")
                        .withRemedy(
                                "chmod 640 "
                                        + file
                                        + "; if Vault Agent writes it, remove 'mode' from its sink");
            }
            return Files.readString(file);
        } catch (IOException failure) {
            throw new MirachException(
                            ErrorCode.KEY_UNAVAILABLE,
                            "cannot read the Vault token: " + Deadline.why(failure),
                            failure)
                    .withRemedy("the service's user or group must be able to read " + file);
        }
    }
}
