package io.mirach.admin.access;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.mirach.model.HasDefault;
import io.mirach.model.trust.Grant;
import io.mirach.model.trust.Role;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Asks for a code or a token.
 *
 * @param projects a tenant's one project, or those whose volumes a gateway may attach unordered
 * @param hosts what a gateway's certificate names beside the gateway
 * @param lifeMs of a user's token; 12 hours if it is left out
 * @param replace the key that a node or gateway of that name has so far ends once the code is used
 * @param ordersOf makes a gateway that takes this project's orders and gets nothing else
 * @param backups makes a gateway a backup worker, which reads and writes all projects' volumes
 */
public record GrantRequest(
        Role role,
        String name,
        @HasDefault List<String> projects,
        @HasDefault List<String> hosts,
        OptionalLong lifeMs,
        Optional<Boolean> replace,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<String> ordersOf,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Boolean> backups) {
    private static final Duration DEFAULT_LIFE = Duration.ofHours(12);
    private static final Duration MAX_LIFE = Duration.ofDays(3650);

    public GrantRequest {
        if (role == null || name == null || name.isEmpty()) {
            throw new IllegalArgumentException("role and name are needed");
        }
        if (name.startsWith(Grant.SSO_PREFIX)) {
            throw new IllegalArgumentException(
                    "names that begin with " + Grant.SSO_PREFIX + " are for single sign-on");
        }
        projects = projects == null ? List.of() : List.copyOf(projects);
        hosts = hosts == null ? List.of() : List.copyOf(hosts);
        // Fails now rather than when it is used.
        new Grant(role, name, projects, hosts, 0, ordersOf, Optional.empty(), Optional.empty());
        backups = backups.filter(Boolean::booleanValue);
        if (backups.isPresent()
                && (role != Role.GATEWAY || !projects.isEmpty() || ordersOf.isPresent())) {
            throw new IllegalArgumentException(
                    "a backup worker is a gateway for all projects: name none");
        }
        if (lifeMs.isPresent()
                && (!role.isUser()
                        || lifeMs.getAsLong() < 1
                        || lifeMs.getAsLong() > MAX_LIFE.toMillis())) {
            throw new IllegalArgumentException(
                    "a life is for a user's token, and " + MAX_LIFE.toDays() + " days at most");
        }
    }

    /** Not for one project's orders. */
    public GrantRequest(
            Role role,
            String name,
            List<String> projects,
            List<String> hosts,
            OptionalLong lifeMs,
            Optional<Boolean> replace) {
        this(role, name, projects, hosts, lifeMs, replace, Optional.empty(), Optional.empty());
    }

    /** With all defaults. */
    public static GrantRequest of(Role role, String name, String... projects) {
        return new GrantRequest(
                role,
                name,
                List.of(projects),
                List.of(),
                OptionalLong.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty());
    }

    /** What it gives if it is used at that time. */
    public Grant grantAt(long nowMs) {
        long life = lifeMs.orElse(DEFAULT_LIFE.toMillis());
        return new Grant(
                role,
                name,
                backups.isPresent() ? List.of(Grant.ALL_PROJECTS) : projects,
                hosts,
                role.isUser() ? nowMs + life : 0,
                ordersOf,
                role == Role.PLATFORM ? Optional.of(life) : Optional.empty(),
                backups);
    }
}
