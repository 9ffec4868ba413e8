package io.mirach.server.admin.openapi;

import static java.util.stream.Collectors.joining;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.mirach.model.trust.Permission;
import io.mirach.model.trust.Role;
import java.util.Arrays;
import java.util.List;

/** Describes who may call, and how they prove it. */
final class Permissions {
    private static final String TOKEN = "token";

    private Permissions() {}

    static ObjectNode schemes() {
        ObjectNode schemes = Schemas.object();
        schemes.putObject(TOKEN)
                .put("type", "http")
                .put("scheme", "bearer")
                .put("description", "From `mirach token create`. An open cluster needs none.");
        return schemes;
    }

    /** Adds the permission to an operation or a parameter: for programs, and to its text. */
    static void describe(Permission permission, ObjectNode described) {
        List<Role> roles = rolesWith(permission);
        String sentence = roles.stream().map(Role::word).collect(joining(", ", " Roles: ", "."));
        described.put("description", (described.path("description").asText() + sentence).strip());
        described.put("x-permission", permission.name());
        roles.forEach(role -> described.withArrayProperty("x-roles").add(role.word()));
    }

    static void secure(Permission permission, ObjectNode operation) {
        var ways = operation.putArray("security");
        if (rolesWith(permission).stream().anyMatch(Role::isUser)) {
            ways.addObject().putArray(TOKEN);
        }
        if (permission.isGivenTo(Role.ANYONE)) {
            ways.addObject();
        }
    }

    private static List<Role> rolesWith(Permission permission) {
        return Arrays.stream(Role.values()).filter(permission::isGivenTo).toList();
    }
}
