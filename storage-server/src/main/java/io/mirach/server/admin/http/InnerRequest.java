package io.mirach.server.admin.http;

import io.javalin.http.Context;
import io.mirach.admin.DryRunRequest;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletRequestWrapper;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.Enumeration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A call in a dry run, as its route's handler reads it. It has the dry run's caller, and no
 * response to write to. Confined to the request's thread.
 */
public final class InnerRequest implements AutoCloseable {
    private final DryRunRequest.Call call;
    private final Route route;
    private final Map<String, String> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    private final Map<String, Object> attributes = new HashMap<>();
    private final HttpServletRequest servlet;
    private final Runnable restore;

    public InnerRequest(Context outer, DryRunRequest.Call call, Route route) {
        this.call = call;
        this.route = route;
        call.headers().ifPresent(headers::putAll);
        this.servlet = new Servlet(outer.req());
        this.restore =
                Exchange.current()
                        .substitute(route, call.body().orElse("").getBytes(StandardCharsets.UTF_8));
    }

    /** Without its query. */
    public static String pathOf(DryRunRequest.Call call) {
        return call.path().split("\\?", 2)[0];
    }

    /** A proxy, since most of that interface is about the response. */
    public Context context() {
        return (Context)
                Proxy.newProxyInstance(
                        Context.class.getClassLoader(),
                        new Class<?>[] {Context.class},
                        this::invoke);
    }

    private @Nullable Object invoke(Object proxy, Method method, Object[] arguments)
            throws Throwable {
        return switch (method.getName()) {
            case "req" -> servlet;
            case "method" -> route.method();
            case "path" -> pathOf(call);
            case "pathParam" -> variable((String) arguments[0]);
            default -> InvocationHandler.invokeDefault(proxy, method, arguments);
        };
    }

    private String variable(String name) {
        int index = List.of(route.path().split("/", -1)).indexOf("{" + name + "}");
        String encoded = pathOf(call).split("/", -1)[index];
        try {
            return URLDecoder.decode(encoded.replace("+", "%2B"), StandardCharsets.UTF_8);
        } catch (IllegalArgumentException e) {
            throw new MirachException(
                    ErrorCode.INVALID_ARGUMENT, "the path has a malformed escape", e);
        }
    }

    @Override
    public void close() {
        restore.run();
    }

    private final class Servlet extends HttpServletRequestWrapper {
        Servlet(HttpServletRequest outer) {
            super(outer);
        }

        @Override
        public @Nullable String getQueryString() {
            int mark = call.path().indexOf('?');
            return mark < 0 ? null : call.path().substring(mark + 1);
        }

        @Override
        public @Nullable String getHeader(String name) {
            return headers.get(name);
        }

        @Override
        public Enumeration<String> getHeaders(String name) {
            return Collections.enumeration(Stream.ofNullable(getHeader(name)).toList());
        }

        @Override
        public @Nullable Object getAttribute(String name) {
            return attributes.getOrDefault(name, super.getAttribute(name));
        }

        @Override
        public void setAttribute(String name, Object value) {
            attributes.put(name, value);
        }
    }
}
