package io.mirach.server.admin.http;

import io.javalin.config.JavalinConfig;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import io.javalin.http.HttpResponseException;
import io.mirach.admin.ErrorView;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.Json;
import io.mirach.protocol.MirachException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.server.handler.ErrorHandler;
import org.eclipse.jetty.util.Callback;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Answers every failure in one form, whether a route, the router or Jetty's parser finds it. */
public final class ErrorAnswers {
    private static final Logger LOG = LoggerFactory.getLogger(ErrorAnswers.class);
    private static final String SEE_ROUTES = "see the routes in the documentation of the admin API";
    private static final String DEFECT = "internal error; see this node's log";

    private ErrorAnswers() {}

    public static void install(JavalinConfig config, List<Route> table, ApiCallers callers) {
        config.routes.exception(
                HttpResponseException.class, (e, request) -> unrouted(e, request, table));
        config.routes.exception(Exception.class, (e, request) -> failed(e, request, callers));
        config.jetty.modifyServer(server -> server.setErrorHandler(new Unparsed()));
    }

    private static void unrouted(HttpResponseException e, Context request, List<Route> table) {
        Exchange.current().skipBody(request);
        if (e.getStatus() == HttpStatus.METHOD_NOT_ALLOWED_405) {
            request.header("Allow", allowed(request.path(), table));
            if (request.method().equals(HandlerType.OPTIONS)) {
                request.status(HttpStatus.NO_CONTENT_204);
                return;
            }
        }
        request.status(e.getStatus());
        HttpMessages.answer(
                request,
                new ErrorView(
                        ErrorCode.INVALID_ARGUMENT.name(),
                        request.req().getMethod() + " " + request.path() + ": " + e.getMessage(),
                        SEE_ROUTES));
    }

    private static String allowed(String path, List<Route> table) {
        Set<String> methods = new TreeSet<>(Set.of("OPTIONS"));
        table.stream()
                .filter(route -> route.serves(path))
                .forEach(route -> methods.add(route.method().name()));
        if (methods.contains("GET")) {
            methods.add("HEAD");
        }
        return String.join(", ", methods);
    }

    private static void failed(Exception e, Context request, ApiCallers callers) {
        MirachException failure;
        if (e instanceof MirachException known) {
            failure = known;
            callers.failed(request, known);
        } else if (e instanceof InterruptedException) {
            failure = new MirachException(ErrorCode.SHUTTING_DOWN, "this node is stopping");
        } else {
            LOG.error("{} {} failed", request.method(), request.path(), e);
            failure = new MirachException(ErrorCode.INTERNAL, DEFECT);
        }
        if (request.res().isCommitted()) {
            // The caller has a 200 already, and must not take the part for the whole.
            Exchange.current().breakOff();
            return;
        }

        Exchange.current().skipBody(request);
        status(request, ErrorView.httpStatusOf(failure.code()));
        HttpMessages.answer(request, ErrorView.of(failure));
    }

    /** Sets a status, with the headers that belong to it. */
    static void status(Context request, int status) {
        request.status(status);
        switch (status) {
            case HttpStatus.UNAUTHORIZED_401 ->
                    request.header("WWW-Authenticate", "Bearer").header("Connection", "close");
            case HttpStatus.TOO_MANY_REQUESTS_429 ->
                    request.header("Retry-After", "1").header("Connection", "close");
            case HttpStatus.SERVICE_UNAVAILABLE_503 -> request.header("Retry-After", "1");
            default -> {}
        }
    }

    /** For what never reaches the router, such as headers that are too long. */
    private static final class Unparsed extends ErrorHandler {
        @Override
        public boolean errorPageForMethod(String method) {
            return true;
        }

        @Override
        protected void generateResponse(
                Request request,
                Response response,
                int status,
                String message,
                Throwable cause,
                Callback sent)
                throws IOException {
            ErrorView error =
                    switch (status) {
                        case HttpStatus.INTERNAL_SERVER_ERROR_500 ->
                                new ErrorView(ErrorCode.INTERNAL.name(), DEFECT, "");
                        case HttpStatus.SERVICE_UNAVAILABLE_503 ->
                                new ErrorView(ErrorCode.SHUTTING_DOWN.name(), message, "");
                        default ->
                                new ErrorView(
                                        ErrorCode.INVALID_ARGUMENT.name(), message, SEE_ROUTES);
                    };
            response.getHeaders().put("Content-Type", "application/json");
            response.write(true, ByteBuffer.wrap(Json.mapper().writeValueAsBytes(error)), sent);
        }
    }
}
