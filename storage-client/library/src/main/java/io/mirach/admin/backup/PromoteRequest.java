package io.mirach.admin.backup;

import java.util.Objects;

/**
 * Makes a standby's volumes usable. Fails with VOLUME_NOT_READY if catching up takes more than 40
 * seconds: repeat it then. Fails too if the standby cannot catch up although its store is
 * reachable.
 *
 * @param now without catching up
 * @param lossless refuse unless it holds the last backups of demoted volumes
 */
public record PromoteRequest(Boolean now, Boolean lossless) {
    public PromoteRequest {
        now = Objects.requireNonNullElse(now, false);
        lossless = Objects.requireNonNullElse(lossless, false);
    }
}
