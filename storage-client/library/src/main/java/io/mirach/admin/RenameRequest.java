package io.mirach.admin;

import io.mirach.model.VolumeName;
import java.util.Objects;

/**
 * @param name the volume's from now on
 */
public record RenameRequest(String name) {
    public RenameRequest {
        VolumeName.check(Objects.requireNonNullElse(name, ""));
    }
}
