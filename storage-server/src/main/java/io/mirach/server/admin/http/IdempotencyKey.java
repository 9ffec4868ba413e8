package io.mirach.server.admin.http;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.SerializationFeature;
import io.javalin.http.Context;
import io.mirach.model.Project;
import io.mirach.model.trust.Sha256;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.Json;
import io.mirach.protocol.MirachException;
import io.mirach.server.metadata.CreateOnce;
import java.util.List;
import java.util.Optional;

/**
 * What makes a repeated request the first one.
 *
 * @param request a digest of path and body, however the JSON was spelt
 */
public record IdempotencyKey(String key, String request) {
    public static final String HEADER = "Idempotency-Key";

    /**
     * @param body as it was read from the request; of one without, what its query asks for
     */
    public static Optional<IdempotencyKey> of(Context request, Object body) {
        if (!Exchange.current().route().input().repeatable()) {
            throw new IllegalStateException("the route does not declare " + HEADER);
        }
        return Optional.ofNullable(request.header(HEADER))
                .map(key -> new IdempotencyKey(key, digest(List.of(request.path(), body))));
    }

    /** Each project has keys of its own. */
    public IdempotencyKey within(Project project) {
        Object scope = project.id().isPresent() ? project.id().get() : project.name();
        return new IdempotencyKey(digest(List.of(scope, key)), request);
    }

    public IdempotencyKey {
        if (!CreateOnce.isKey(key)) {
            throw new MirachException(
                    ErrorCode.INVALID_ARGUMENT, HEADER + ": 1 to 255 printable ASCII characters");
        }
    }

    private static String digest(Object request) {
        try {
            byte[] json =
                    Json.mapper()
                            .writer(SerializationFeature.ORDER_MAP_ENTRIES_BY_KEYS)
                            .writeValueAsBytes(request);
            return Sha256.of(json);
        } catch (JsonProcessingException e) {
            throw new IllegalStateException("no digest of " + request, e);
        }
    }
}
