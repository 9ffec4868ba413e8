package io.mirach.server.admin.http;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonProcessingException;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import io.mirach.admin.Routes;
import io.mirach.model.VolumeName;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.Json;
import io.mirach.protocol.MirachException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What the admin API's requests have, checked, and its answers. */
public final class HttpMessages {
    private static final Logger LOG = LoggerFactory.getLogger(HttpMessages.class);
    private static final int MAX_STRANGERS_BYTES = 16 << 10;

    private HttpMessages() {}

    static boolean isRead(Context request) {
        return request.method().equals(HandlerType.GET)
                || request.method().equals(HandlerType.HEAD);
    }

    static boolean mayChange(Context request) {
        return !isRead(request) && !request.path().matches(Routes.DRY_RUN + "/?");
    }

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

    /**
     * The router heeds X-HTTP-Method-Override, but proxies and browsers take a GET for harmless.
     */
    public static void requireSafeMethodToRead(Context request) {
        String sent = request.req().getMethod();
        if (!isRead(request) && List.of("GET", "HEAD", "OPTIONS", "TRACE").contains(sent)) {
            throw new MirachException(ErrorCode.INVALID_ARGUMENT, sent + " never changes anything")
                    .withRemedy("send X-HTTP-Method-Override with POST");
        }
    }

    /** A request that can destroy data must have no part that its route would ignore. */
    public static void requireUnderstood(Context request, Route route) {
        if (route.input().destroys()) {
            Query.of(request).requireUnderstood();
        }
        if (route.method().equals(HandlerType.DELETE)) {
            requireNoBody();
        }
    }

    /** What a deletion is about stands in its path and query; a body would be passed over. */
    private static void requireNoBody() {
        if (!new String(Exchange.current().body(), StandardCharsets.UTF_8)
                .strip()
                .matches("|null|\"\"|\\{\\s*}")) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT, "DELETE takes no body; nothing is changed")
                    .withRemedy("put its parameters into the query");
        }
    }

    public static <T> T body(Class<T> type) {
        return RequestBody.read(Exchange.current().body(), type);
    }

    /** None is as good as {@code {}}. Not for a request that can destroy data. */
    public static <T> T optionalBody(Class<T> type) {
        return Exchange.current().body().length == 0
                ? RequestBody.read(new byte[] {'{', '}'}, type)
                : body(type);
    }

    /** Of a route that anybody may call. It is short, and so takes none of the shared memory. */
    public static <T> T strangersBody(Context request, Class<T> type) {
        long length = request.req().getContentLengthLong();
        if (length < 0 || length > MAX_STRANGERS_BYTES) {
            throw new MirachException(
                    ErrorCode.INVALID_ARGUMENT,
                    "the body needs a length, of at most " + MAX_STRANGERS_BYTES + " bytes");
        }
        return body(type);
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
