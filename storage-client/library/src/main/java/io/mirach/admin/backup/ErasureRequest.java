package io.mirach.admin.backup;

import java.util.Optional;

/**
 * Ends the chains of a volume or project for good, and names the keys to destroy. Repeating it
 * gives the erasure that is under way.
 *
 * @param volume its name, also if it was deleted
 */
public record ErasureRequest(Optional<String> project, Optional<String> volume) {
    public ErasureRequest {
        if (project.isPresent() == volume.isPresent()) {
            throw new IllegalArgumentException("an erasure is either of a project or of a volume");
        }
    }
}
