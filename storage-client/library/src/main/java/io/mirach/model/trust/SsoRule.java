package io.mirach.model.trust;

import io.mirach.model.Printable;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Gives a role to the members of one of the identity provider's groups.
 *
 * @param group as the ID token has it; case matters
 * @param role of a user, but not platform
 * @param project for the roles project-user and project-admin
 */
@NullMarked
public record SsoRule(String group, Role role, Optional<String> project) {
    public SsoRule {
        SsoSettings.checkText("group", group);
        if (!Objects.requireNonNull(role, "role").isUser() || role == Role.PLATFORM) {
            throw new IllegalArgumentException(
                    "single sign-on cannot give the role " + role.word());
        }
        // Checks that the project suits the role.
        grant(role, project, "anybody", 0);
    }

    /** Fails with IllegalArgumentException unless a user can have that name. */
    public Grant grantTo(String person, long expiresAtMs) {
        return grant(role, project, person, expiresAtMs);
    }

    private static Grant grant(Role role, Optional<String> project, String person, long endMs) {
        return new Grant(
                role,
                Grant.SSO_PREFIX + person,
                project.stream().toList(),
                List.of(),
                endMs,
                Optional.empty(),
                Optional.empty(),
                Optional.empty());
    }

    /** As {@code mirach sso set --map} takes it. */
    @Override
    public String toString() {
        return Printable.line(group) + "=" + role.word() + project.map(":"::concat).orElse("");
    }
}
