package io.mirach.admin.backup;

import io.mirach.model.backup.WrappedKey;
import java.util.Optional;

/**
 * Names a wrapping key that the workers can use, for one volume or else for a project. Once it is
 * checked, new chains use it.
 */
public record AddKeyRequest(String name, Optional<String> project, Optional<String> volume) {
    public AddKeyRequest {
        WrappedKey.checkName(name);
        if (project.isPresent() == volume.isPresent()) {
            throw new IllegalArgumentException("a key is either for a project or for a volume");
        }
    }
}
