package io.mirach.server.admin.openapi;

import static java.util.stream.Collectors.joining;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.mirach.model.trust.Permission;
import io.mirach.model.trust.Role;
import io.mirach.server.admin.console.Sessions;
import java.util.Arrays;
import java.util.List;

/** Describes who may call, and how they prove it. */
final class Permissions {
    private static final String TOKEN = "token";
    private static final String COOKIE = "sessionCookie";
    private static final String HEADER = "sessionHeader";
    private static final String CERTIFICATE = "certificate";
    private static final String SOCKET = "adminSocket";

    private Permissions() {}

    static ObjectNode schemes() {
        ObjectNode schemes = Schemas.object();
        schemes.putObject(TOKEN)
                .put("type", "http")
                .put("scheme", "bearer")
                .put("description", "From `mirach token create`. An open cluster needs none.");
        schemes.putObject(COOKIE)
                .put("type", "apiKey")
                .put("in", "cookie")
                .put("name", "mirach-CLUSTER_ID")
                .put("description", "From `createSession`. Its name ends with the cluster's id.");
        schemes.putObject(HEADER)
                .put("type", "apiKey")
                .put("in", "header")
                .put("name", Sessions.HEADER)
                .put("description", "With any value. The cookie counts only with it.");
        schemes.putObject(CERTIFICATE)
                .put("type", "mutualTLS")
                .put("description", "Of a node, gateway or client: see `x-roles`.");
        schemes.putObject(SOCKET)
                .put("type", "mutualTLS")
                .put(
                        "description",
                        "Root at a node's admin socket. It needs no TLS, but OpenAPI has no other type for a proof by the connection.");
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
            // A session cannot make another.
            if (permission != Permission.OPEN_CONSOLE) {
                ObjectNode session = ways.addObject();
                session.putArray(COOKIE);
                session.putArray(HEADER);
            }
        }
        if (rolesWith(permission).stream().anyMatch(Role::isMachine)) {
            ways.addObject().putArray(CERTIFICATE);
        }
        if (permission.isGivenTo(Role.LOCAL)) {
            ways.addObject().putArray(SOCKET);
        }
        if (permission.isGivenTo(Role.ANYONE)) {
            ways.addObject();
        }
    }

    private static List<Role> rolesWith(Permission permission) {
        return Arrays.stream(Role.values()).filter(permission::isGivenTo).toList();
    }
}
