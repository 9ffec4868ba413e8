package io.mirach.admin.backup;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.Objects;
import java.util.Optional;

/**
 * Ends the chains of a volume or project for good, and names the keys to destroy. Repeating it
 * gives the erasure that is under way.
 *
 * @param volume its name, also if it was deleted
 * @param allSites also if other clusters have backups under these keys
 */
public record ErasureRequest(
        Optional<String> project,
        Optional<String> volume,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) Boolean allSites) {
    public ErasureRequest {
        allSites = Objects.requireNonNullElse(allSites, false);
        if (project.isPresent() == volume.isPresent()) {
            throw new IllegalArgumentException("an erasure is either of a project or of a volume");
        }
    }
}
