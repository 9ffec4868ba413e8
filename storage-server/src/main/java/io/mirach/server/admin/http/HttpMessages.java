package io.mirach.server.admin.http;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.ObjectReader;
import io.javalin.http.Context;
import io.mirach.model.VolumeName;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.Json;
import io.mirach.protocol.MirachException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What the admin API's requests have, checked, and its answers. */
public final class HttpMessages {
    private static final Logger LOG = LoggerFactory.getLogger(HttpMessages.class);
    private static final ObjectReader READER =
            Json.mapper().reader().with(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);

    private HttpMessages() {}

    /** The path's name of a volume, or of a project. */
    public static String volumeName(Context request) {
        String name = request.pathParam("name");
        if (!VolumeName.isValid(name)) {
            throw new MirachException(
                    ErrorCode.INVALID_ARGUMENT, "'" + name + "' is not a volume name");
        }
        return name;
    }

    public static String nodeName(Context request) {
        return request.pathParam("name");
    }

    public static int pg(Context request) {
        return (int) number("id", request.pathParam("id"), Integer.MAX_VALUE);
    }

    public static long digest(Context request) {
        return number("digest", request.pathParam("digest"), Long.MAX_VALUE);
    }

    static long number(String name, String text, long max) {
        try {
            long number = Long.parseLong(text);
            if (number >= 0 && number <= max) {
                return number;
            }
        } catch (NumberFormatException e) {
            LOG.debug("not a number: {}", name, e);
        }
        throw new MirachException(
                ErrorCode.INVALID_ARGUMENT, name + ": not a number: '" + text + "'");
    }

    /** What a deletion is about stands in its path and query; a body would be passed over. */
    public static void requireNoBody(Context request) {
        if (!new String(request.bodyAsBytes(), StandardCharsets.UTF_8)
                .strip()
                .matches("|null|\"\"|\\{\\s*}")) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT, "DELETE takes no body; nothing is changed")
                    .withRemedy("put its parameters into the query");
        }
    }

    public static <T> T body(Context request, Class<T> type) {
        byte[] bytes = request.bodyAsBytes();
        try {
            T read = READER.forType(type).readValue(bytes);
            if (bytes.length > 0 && read != null) {
                return read;
            }
            throw new MirachException(
                    ErrorCode.INVALID_ARGUMENT,
                    "the request's body must be a " + type.getSimpleName() + " in JSON");
        } catch (JsonMappingException e) {
            e.clearLocation();
            Throwable cause = e.getCause() instanceof IllegalArgumentException why ? why : e;
            String detail =
                    cause instanceof JsonProcessingException json
                            ? json.getOriginalMessage()
                            : cause.getMessage();
            throw new MirachException(ErrorCode.INVALID_ARGUMENT, detail, e);
        } catch (JsonProcessingException e) {
            throw new MirachException(
                    ErrorCode.INVALID_ARGUMENT, "not JSON: " + e.getOriginalMessage(), e);
        } catch (IOException e) {
            throw new MirachException(ErrorCode.INVALID_ARGUMENT, "unreadable body: " + e, e);
        }
    }

    public static void answer(Context request, Object view) {
        IfMatch.tagOf(view).ifPresent(tag -> request.header("ETag", tag));
        try {
            request.contentType("application/json");
            if (view instanceof Stream<?>) {
                // It may be larger than the heap.
                Json.mapper()
                        .writer()
                        .without(JsonGenerator.Feature.AUTO_CLOSE_TARGET)
                        .writeValue(request.outputStream(), view);
            } else {
                request.result(Json.mapper().writeValueAsBytes(view));
            }
        } catch (JsonProcessingException e) {
            throw new IllegalStateException("cannot write " + view, e);
        } catch (IOException e) {
            LOG.debug("the reader of {} has gone", request.path(), e);
        }
    }
}
