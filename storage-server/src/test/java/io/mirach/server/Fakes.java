package io.mirach.server;

import java.lang.reflect.Proxy;
import java.util.function.BiFunction;

/** For wide interfaces of which a test needs few methods. */
public final class Fakes {
    private Fakes() {}

    /**
     * @param answer gets a method's name and arguments
     */
    public static <T> T fake(Class<T> type, BiFunction<String, Object[], Object> answer) {
        return type.cast(
                Proxy.newProxyInstance(
                        type.getClassLoader(),
                        new Class<?>[] {type},
                        (self, method, arguments) -> answer.apply(method.getName(), arguments)));
    }
}
