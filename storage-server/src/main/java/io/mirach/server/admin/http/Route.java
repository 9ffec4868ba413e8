package io.mirach.server.admin.http;

import io.javalin.http.HandlerType;
import io.mirach.model.trust.Permission;
import java.util.List;

/**
 * One row of the table of routes.
 *
 * @param path with its variable parts in braces
 * @param parameters all that its handler may read of the query
 * @param destroys whether a request is refused unless all of it is understood
 */
public record Route(
        HandlerType method,
        String path,
        Permission permission,
        List<Parameter> parameters,
        boolean destroys) {
    public Route {
        parameters = List.copyOf(parameters);
    }

    /** Whether a request for that path comes here, given the right method. */
    public boolean serves(String requestPath) {
        return requestPath.matches(path.replaceAll("\\{\\w+}", "[^/]+") + "/?");
    }
}
