package io.mirach.admin.key;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.Objects;

/**
 * @param now also if the master key has not been disabled for seven days
 * @param allSites also if other clusters have backups under these keys
 */
public record ShredProjectRequest(
        Boolean now, @JsonInclude(JsonInclude.Include.NON_DEFAULT) Boolean allSites) {
    public ShredProjectRequest {
        allSites = Objects.requireNonNullElse(allSites, false);
        now = Objects.requireNonNullElse(now, false);
    }
}
