package io.mirach.server.admin.http;

import io.javalin.http.HandlerType;
import io.mirach.model.trust.Permission;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * One row of the table of routes. The server answers by it, and the API's description is made of
 * it.
 *
 * @param path with its variable parts in braces
 */
public record Route(
        HandlerType method,
        String path,
        Permission permission,
        Name name,
        Input input,
        Output output) {

    /**
     * @param subject groups routes; generators make a class of each
     * @param id generators name a method by it, so it never changes
     * @param details further sentences, or empty
     */
    public record Name(String subject, String id, String summary, String details) {}

    /**
     * All that a handler may read of a request.
     *
     * @param guarded booleans that need a further permission if they are true
     * @param repeatable whether it heeds an {@link IdempotencyKey}
     * @param destroys whether a request is refused unless all of it is understood
     */
    public record Input(
            List<Parameter> parameters,
            Map<Parameter, Permission> guarded,
            Optional<Class<?>> body,
            boolean repeatable,
            boolean destroys) {}

    /** What a success answers with. */
    public sealed interface Output {
        /** A record as JSON. */
        record One(Class<?> type) implements Output {}

        /** An array of records. */
        record Many(Class<?> type) implements Output {}

        /** What the handler writes by itself. */
        record Raw(String mediaType) implements Output {}

        /** 204. */
        record None() implements Output {}
    }

    public List<Parameter> parameters() {
        return input.parameters();
    }

    /** Whether a request for that path comes here, given the right method. */
    public boolean serves(String requestPath) {
        return requestPath.matches(path.replaceAll("\\{\\w+}", "[^/]+") + "/?");
    }
}
