package io.mirach.admin;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.Objects;

/**
 * A folder that a node is to take into use.
 *
 * @param path on that node; absolute
 */
public record AddDiskRequest(String path) {
    private static final int MAX_CHARS = 4096;

    public AddDiskRequest {
        Objects.requireNonNull(path, "path");
        if (!path.startsWith("/") || path.length() > MAX_CHARS || path.indexOf(0) >= 0) {
            throw new MirachException(
                    ErrorCode.INVALID_ARGUMENT,
                    "path: an absolute path on the node, such as /disks/4");
        }
    }
}
