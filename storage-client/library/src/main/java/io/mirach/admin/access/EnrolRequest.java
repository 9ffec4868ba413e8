package io.mirach.admin.access;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.mirach.model.VolumeLabels;
import io.mirach.model.trust.Grant;
import io.mirach.model.trust.Sha256;
import java.util.Optional;

/**
 * Has the cluster trust the key of a gateway that takes one project's orders and gets nothing else.
 *
 * @param name as the gateway's configuration has it
 * @param keySha256 as {@code mirach gateway key} prints it
 * @param project an administrator names it; a platform's is its own
 */
public record EnrolRequest(
        String name,
        String keySha256,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<String> project) {
    public EnrolRequest {
        if (name == null || name.isEmpty() || keySha256 == null) {
            throw new IllegalArgumentException("name and keySha256 are needed");
        }
        if (!Sha256.isDigest(keySha256)) {
            throw new IllegalArgumentException(
                    "keySha256 is 64 digits of 0-9 and a-f, as 'mirach gateway key' prints them");
        }
        // Checks both names.
        Grant.forOrdersOf(project.orElse(VolumeLabels.DEFAULT_PROJECT), name);
    }

    /** For the caller's project. */
    public EnrolRequest(String name, String keySha256) {
        this(name, keySha256, Optional.empty());
    }
}
