package io.mirach.admin.backup;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.Objects;
import java.util.Optional;

/**
 * Shows that a copy of a wrapping key works.
 *
 * @param plain its sample, unwrapped; hexadecimal
 * @param file identifies the key file that was read, which must not be a worker's own
 */
public record KeyCheckRequest(
        String plain, @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<String> file) {
    public KeyCheckRequest {
        Objects.requireNonNull(plain, "plain");
    }
}
