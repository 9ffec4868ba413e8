package io.mirach.server.admin.openapi;

import static java.util.stream.Collectors.joining;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.javalin.http.HandlerType;
import io.javalin.http.HttpStatus;
import io.mirach.admin.ErrorView;
import io.mirach.protocol.ErrorCode;
import io.mirach.server.admin.http.IfMatch;
import io.mirach.server.admin.http.Parameter;
import io.mirach.server.admin.http.Route;
import io.mirach.server.admin.http.Route.Output;
import java.util.EnumSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Describes answers. Errors go by status, not by route: they arise far below the handlers, so a
 * list for each route would drift.
 */
final class Responses {
    static final String JSON = "application/json";

    private final Schemas schemas;
    private final Map<Integer, Set<ErrorCode>> codes = new TreeMap<>();

    Responses(Schemas schemas) {
        this.schemas = schemas;
        for (ErrorCode code : EnumSet.complementOf(EnumSet.of(ErrorCode.OK))) {
            add(ErrorView.httpStatusOf(code), code);
        }
        // A leader of an older release lacks the route; a body is too long.
        add(404, ErrorCode.INVALID_ARGUMENT);
        add(413, ErrorCode.INVALID_ARGUMENT);
    }

    private void add(int status, ErrorCode code) {
        codes.computeIfAbsent(status, first -> EnumSet.noneOf(ErrorCode.class)).add(code);
    }

    static ObjectNode withContent(ObjectNode message, String mediaType, ObjectNode schema) {
        message.putObject("content").putObject(mediaType).set("schema", schema);
        return message;
    }

    /** The errors that {@link #of} refers to. */
    ObjectNode definitions() {
        ObjectNode all = Schemas.object();
        codes.forEach((status, its) -> all.set("Error" + status, error(status, its)));
        return all;
    }

    private ObjectNode error(int status, Set<ErrorCode> its) {
        String text =
                HttpStatus.forStatus(status).getMessage()
                        + its.stream().map(ErrorCode::name).collect(joining(", ", ": ", "."));
        ObjectNode error = withContent(response(text), JSON, schemas.of(ErrorView.class));
        its.forEach(code -> error.withArrayProperty("x-error-codes").add(code.name()));
        if (status == 429 || status == 503) {
            header(error, "Retry-After", "Nothing has changed: repeat after so many seconds.");
        }
        return error;
    }

    ObjectNode of(Route route) {
        ObjectNode all = Schemas.object();
        ObjectNode success = success(route.output());
        all.set(success.has("content") ? "200" : "204", success);
        if (route.parameters().contains(Parameter.AFTER)) {
            header(success, "Link", "The next page, if there is one: `<PATH>; rel=\"next\"`.");
        }
        if (IfMatch.isTagged(route.output())) {
            header(success, "ETag", "The id, in quotes.");
            if (route.method().equals(HandlerType.GET)) {
                all.set("304", response("It exists, and If-None-Match is `*`."));
            }
        }
        for (int status : codes.keySet()) {
            if (mayAnswer(route, status)) {
                all.putObject(Integer.toString(status))
                        .put("$ref", "#/components/responses/Error" + status);
            }
        }
        return all;
    }

    private static boolean mayAnswer(Route route, int status) {
        return switch (status) {
            case 412 -> IfMatch.namesVolume(route.path());
            case 413, 507 -> !route.method().equals(HandlerType.GET);
            default -> true;
        };
    }

    private ObjectNode success(Output output) {
        ObjectNode done = response("Success.");
        if (output instanceof Output.One one) {
            return withContent(done, JSON, schemas.of(one.type()));
        }
        if (output instanceof Output.Many many) {
            return withContent(done, JSON, Schemas.arrayOf(schemas.of(many.type())));
        }
        if (output instanceof Output.Raw raw) {
            String type = raw.mediaType().equals(JSON) ? "object" : "string";
            return withContent(done, raw.mediaType(), Schemas.typed(type));
        }
        return done;
    }

    private static ObjectNode response(String text) {
        return Schemas.object().put("description", text);
    }

    private static void header(ObjectNode response, String name, String text) {
        response.withObjectProperty("headers")
                .putObject(name)
                .put("description", text)
                .set("schema", Schemas.typed("string"));
    }
}
