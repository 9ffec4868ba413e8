package io.mirach.admin.backup;

import java.util.Objects;

/**
 * Shows that a copy of a wrapping key works.
 *
 * @param plain its sample, unwrapped; hexadecimal
 */
public record KeyCheckRequest(String plain) {
    public KeyCheckRequest {
        Objects.requireNonNull(plain, "plain");
    }
}
