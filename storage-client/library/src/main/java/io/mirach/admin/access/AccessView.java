package io.mirach.admin.access;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.mirach.model.trust.Role;
import java.util.List;
import java.util.Optional;

/**
 * A key or token that is trusted, or a code that is not used yet.
 *
 * @param id the beginning of its digest
 * @param expiresAtMs of the token, the code, or the key's certificate; 0 if a key has none yet
 * @param outdated whether a key's certificate is not from today's CA
 * @param ordersOf the project whose orders alone a gateway takes
 * @param backups true for a gateway that is a backup worker; else empty
 */
public record AccessView(
        String id,
        Kind kind,
        Role role,
        String name,
        List<String> projects,
        long expiresAtMs,
        boolean outdated,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<String> ordersOf,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Boolean> backups) {
    /** What proves it. */
    public enum Kind {
        KEY,
        TOKEN,
        CODE,
        /** A key or token that awaits confirmation after a recovery. */
        DISABLED
    }

    public AccessView {
        projects = List.copyOf(projects);
    }
}
