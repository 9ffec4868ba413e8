package io.mirach.server.admin.http;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.ObjectReader;
import io.javalin.http.Context;
import io.mirach.config.WrittenTime;
import io.mirach.model.VolumeName;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.Json;
import io.mirach.protocol.MirachException;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What the admin API's requests have, checked, and its answers. */
public final class HttpMessages {
    private static final Logger LOG = LoggerFactory.getLogger(HttpMessages.class);
    private static final ObjectReader READER =
            Json.mapper().reader().with(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);

    // Below what a node waits for the leader that it passed a request on to.
    private static final Duration MAX_WAIT = Duration.ofSeconds(60);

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

    public static Optional<String> query(Context request, String name) {
        return Optional.ofNullable(request.queryParam(name));
    }

    public static boolean isSet(Context request, String name) {
        return "true".equals(request.queryParam(name));
    }

    /** A number from 0 on. */
    public static Optional<Long> queryNumber(Context request, String name) {
        return query(request, name).map(text -> number(name, text, Long.MAX_VALUE));
    }

    /** For how long the caller wants to wait; zero if not at all. */
    public static Duration patience(Context request) {
        String text = query(request, "wait").orElse("false");
        try {
            Duration time =
                    switch (text) {
                        case "false" -> Duration.ZERO;
                        case "", "true" -> MAX_WAIT;
                        default -> WrittenTime.parseSeconds(text);
                    };
            if (time.compareTo(MAX_WAIT) > 0) {
                throw new MirachException(
                        ErrorCode.INVALID_ARGUMENT, "wait: at most " + MAX_WAIT.toSeconds() + "s");
            }
            return time;
        } catch (IllegalArgumentException e) {
            throw new MirachException(ErrorCode.INVALID_ARGUMENT, "wait: " + e.getMessage(), e);
        }
    }

    private static long number(String name, String text, long max) {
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
