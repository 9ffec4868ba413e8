package io.mirach.server.admin.http;

import io.javalin.http.Context;
import java.lang.reflect.Proxy;
import java.util.List;

/** Lets the simulation ask for lists. */
public final class SimulatedPaging {
    private SimulatedPaging() {}

    /** Of a request without a query. */
    public static Paging all() {
        return new Paging(
                (Context)
                        Proxy.newProxyInstance(
                                Context.class.getClassLoader(),
                                new Class<?>[] {Context.class},
                                (request, attribute, name) ->
                                        new Query("", List.of(Parameter.LIMIT, Parameter.AFTER))));
    }
}
