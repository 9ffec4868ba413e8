package io.mirach.server.admin.openapi;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.mirach.server.admin.http.Route;
import java.util.List;
import java.util.Locale;
import java.util.Objects;

/** Makes the document. It depends on the build alone: not on a node, a cluster or the time. */
public final class OpenApi {
    private static final String INTRODUCTION =
            """
            The admin API of Mirach, a distributed block store. Every node serves it.

            - Sizes are in bytes, times in milliseconds. An optional value that is "empty" is null.
            - An unknown field in a request is refused. Later releases add fields and enum values to answers.
            - Repeat a request after 429 and 503. After 504 it may have taken effect. The manual's \
            `errors.md` explains each error code.
            - Users prove their role by a token, or in a browser by the cookie of `createSession`; \
            `node`, `gateway` and `client` by a certificate. \
            `local` is root at a node's admin socket. A caller without a credential is `anyone` \
            while the cluster is open, and else a `stranger`.
            """;

    private final Comments comments = new Comments();
    private final Schemas schemas = new Schemas(comments);
    private final Parameters parameters = new Parameters(schemas, comments);
    private final Responses responses = new Responses(schemas);

    private OpenApi() {}

    public static ObjectNode of(List<Route> table) {
        return new OpenApi().document(table);
    }

    private ObjectNode document(List<Route> table) {
        ObjectNode document = Schemas.object().put("openapi", "3.1.0");
        String release = OpenApi.class.getPackage().getImplementationVersion();
        document.putObject("info")
                .put("title", "Mirach")
                .put("version", Objects.requireNonNullElse(release, "development"))
                .put("description", INTRODUCTION)
                .putObject("license")
                .put("name", "Apache-2.0")
                .put("identifier", "Apache-2.0");
        // Relative to this document, so that it also holds under a proxy's path.
        document.putArray("servers").addObject().put("url", "..");
        var tags = document.putArray("tags");
        table.stream()
                .map(route -> route.name().subject())
                .distinct()
                .forEach(subject -> tags.addObject().put("name", subject));

        ObjectNode paths = document.putObject("paths");
        for (Route route : table) {
            paths.withObjectProperty(route.path())
                    .set(route.method().name().toLowerCase(Locale.ROOT), operation(route));
        }

        ObjectNode components = document.putObject("components");
        components.set("securitySchemes", Permissions.schemes());
        components.set("responses", responses.definitions());
        components.set("schemas", schemas.definitions());
        return document;
    }

    private ObjectNode operation(Route route) {
        Route.Name name = route.name();
        ObjectNode operation =
                Schemas.object()
                        .put("operationId", name.id())
                        .put("summary", name.summary())
                        .put("description", name.details());
        operation.putArray("tags").add(name.subject());
        Permissions.describe(route.permission(), operation);
        Permissions.secure(route.permission(), operation);
        parameters.of(route).forEach(each -> operation.withArrayProperty("parameters").add(each));
        route.input().body().ifPresent(type -> operation.set("requestBody", body(type)));
        return operation.set("responses", responses.of(route));
    }

    private ObjectNode body(Class<?> type) {
        return Responses.withContent(
                Schemas.object().put("required", true), Responses.JSON, schemas.of(type));
    }
}
