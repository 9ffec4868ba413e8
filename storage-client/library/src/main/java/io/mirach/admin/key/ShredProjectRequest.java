package io.mirach.admin.key;

import java.util.Objects;

/**
 * @param now also if the master key has not been disabled for seven days
 */
public record ShredProjectRequest(Boolean now) {
    public ShredProjectRequest {
        now = Objects.requireNonNullElse(now, false);
    }
}
