package io.mirach.admin.key;

import io.mirach.model.VolumeName;
import io.mirach.model.backup.WrappedKey;

/**
 * @param name of a key that the key service has: {@code master-} and 32 hexadecimal digits
 */
public record AddMasterKeyRequest(String name, String project) {
    public AddMasterKeyRequest {
        VolumeName.check(project);
        if (!WrappedKey.isMaster(name)) {
            throw new IllegalArgumentException("'" + name + "' is not the name of a master key");
        }
    }
}
