package io.mirach.admin.access;

import io.mirach.model.trust.Role;
import java.util.List;

/**
 * A key or token that is trusted, or a code that is not used yet.
 *
 * @param id the beginning of its digest
 * @param expiresAtMs of the token, the code, or the key's certificate; 0 if a key has none yet
 * @param outdated whether a key's certificate is not from today's CA
 */
public record AccessView(
        String id,
        Kind kind,
        Role role,
        String name,
        List<String> projects,
        long expiresAtMs,
        boolean outdated) {
    /** What proves it. */
    public enum Kind {
        KEY,
        TOKEN,
        CODE
    }

    public AccessView {
        projects = List.copyOf(projects);
    }
}
