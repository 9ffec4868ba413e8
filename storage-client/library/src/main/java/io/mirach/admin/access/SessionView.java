package io.mirach.admin.access;

import io.mirach.model.trust.Role;
import java.util.List;

/**
 * Who the caller is to the node that answers.
 *
 * @param role without a valid credential: anyone in an open cluster, else stranger
 * @param permissions the names of all that the role has
 * @param expiresAtMs of the token, since 1970; 0 without one
 * @param node that answers; empty for a stranger
 */
public record SessionView(
        Role role,
        String name,
        List<String> projects,
        List<String> permissions,
        long expiresAtMs,
        String node) {
    public SessionView {
        projects = List.copyOf(projects);
        permissions = List.copyOf(permissions);
    }
}
