package io.mirach.server.admin.openapi;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.mirach.model.trust.Permission;
import io.mirach.server.admin.http.IdempotencyKey;
import io.mirach.server.admin.http.IfMatch;
import io.mirach.server.admin.http.Parameter;
import io.mirach.server.admin.http.Route;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.regex.Pattern;

/** Describes what a route reads of path, query and headers. */
final class Parameters {
    private static final Pattern VARIABLE = Pattern.compile("(\\w+)}?/\\{(?=(\\w+))");

    private final Schemas schemas;
    private final Comments comments;

    Parameters(Schemas schemas, Comments comments) {
        this.schemas = schemas;
        this.comments = comments;
    }

    List<ObjectNode> of(Route route) {
        List<ObjectNode> all = new ArrayList<>();
        VARIABLE.matcher(route.path())
                .results()
                .forEach(found -> all.add(variable(found.group(1), found.group(2))));
        route.parameters().forEach(parameter -> all.add(query(route, parameter)));
        if (route.input().repeatable()) {
            all.add(
                    header(
                            IdempotencyKey.HEADER,
                            "A repetition with this key answers with what the first request made."));
        }
        if (IfMatch.namesVolume(route.path())) {
            all.add(
                    header(
                            IfMatch.HEADER,
                            "The id that the volume or snapshot must have, in quotes."));
        }
        if (IfMatch.heedsNoneMatch(route)) {
            all.add(
                    header(
                            IfMatch.NONE_HEADER,
                            "An id that it must not have, in quotes, or `*`. A read ignores ids."));
        }
        return all;
    }

    /** The word before a variable says what it names. */
    private ObjectNode variable(String before, String name) {
        return switch (before) {
            case "volumes" -> path(name, String.class, "The volume's name.");
            case "snapshots" -> path(name, String.class, "The snapshot's name.");
            case "trash" -> path(name, String.class, "The name that the volume had.");
            case "projects" -> path(name, String.class, "The project's name.");
            case "pools" -> path(name, String.class, "The pool's name.");
            case "targets" -> path(name, String.class, "The alert target's name.");
            case "gateways" -> path(name, String.class, "The gateway's name.");
            case "hosts" -> path(name, String.class, "The host's NQN.");
            case "nodes" -> path(name, String.class, "The node's name.");
            case "disks" -> path(name, String.class, "The disk's id.");
            case "pgs" -> path(name, int.class, "The placement group's number.");
            case "verify" -> path(name, long.class, "From the answer that began the comparison.");
            case "access" ->
                    path(name, String.class, "`user`, `node`, `gateway`, `client` or `id`.");
            case "policies" -> path(name, String.class, "The backup policy's name.");
            case "store" -> path(name, String.class, "A volume's name, or a chain's id.");
            case "stores", "choices" -> path(name, String.class, "The backup store's name.");
            case "chains" -> path(name, UUID.class, "The chain's id.");
            case "backups" -> path(name, long.class, "The backup's number.");
            case "keys" -> path(name, String.class, "The wrapping key's name.");
            case "restores", "standbys", "erasures" -> path(name, long.class, "Its id.");
            case "kind" -> path(name, String.class, "A name of that kind, or an id.");
            default -> throw new IllegalArgumentException("no text for what follows /" + before);
        };
    }

    private ObjectNode path(String name, Class<?> type, String text) {
        return parameter(name, "path", text, schemas.of(type)).put("required", true);
    }

    private ObjectNode header(String name, String text) {
        return parameter(name, "header", text, schemas.of(String.class));
    }

    private ObjectNode query(Route route, Parameter parameter) {
        ObjectNode schema =
                switch (parameter.type()) {
                    case TEXT, TIME -> schemas.of(String.class);
                    case TEXTS -> Schemas.arrayOf(schemas.of(String.class));
                    case BOOLEAN -> schemas.of(boolean.class);
                    case NUMBER -> schemas.of(long.class).put("minimum", 0);
                };
        String text = comments.of(Parameter.class, parameter.name()).orElse("");
        ObjectNode described = parameter(parameter.word(), "query", text, schema);
        Permission further = route.input().guarded().get(parameter);
        if (further != null) {
            Permissions.describe(further, described);
        }
        return described;
    }

    private static ObjectNode parameter(String name, String place, String text, ObjectNode schema) {
        return Schemas.object()
                .put("name", name)
                .put("in", place)
                .put("description", text)
                .set("schema", schema);
    }
}
