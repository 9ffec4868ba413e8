package io.mirach.server.simulation;

import java.lang.invoke.MethodType;
import java.lang.ref.Reference;
import java.lang.reflect.Field;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Changes to the JDK for which it has no options. They must precede all other work. */
final class SteadyJdk {
    private final Class<?> type = Class.forName("sun.misc.Unsafe");
    private final Object unsafe;

    private SteadyJdk() throws ReflectiveOperationException {
        Field instance = type.getDeclaredField("theUnsafe");
        instance.setAccessible(true);
        unsafe = instance.get(null);
    }

    static void install() throws ReflectiveOperationException {
        SteadyJdk jdk = new SteadyJdk();
        // The JDK shuffles Set.of and Map.of by a salt from the clock.
        Class<?> collections = Class.forName("java.util.ImmutableCollections");
        jdk.put(null, collections.getDeclaredField("SALT32L"), "putLong", long.class, 0L);
        jdk.put(null, collections.getDeclaredField("REVERSE"), "putBoolean", boolean.class, false);
        // Later JDKs have another kind of table. They run the same seeds, and start more slowly.
        if (Runtime.version().feature() == 17) {
            jdk.hashMethodTypesByName();
        }
    }

    /**
     * With equal identity hashes, linking a lambda searches through all method types. That took
     * half of the time of a JVM's first seed.
     */
    private void hashMethodTypesByName() throws ReflectiveOperationException {
        Object table = get(null, MethodType.class.getDeclaredField("internTable"));
        Field map = table.getClass().getDeclaredField("map");
        MethodTypes byName = new MethodTypes();
        for (Object entry : ((Map<?, ?>) get(table, map)).keySet()) {
            byName.putIfAbsent(entry, entry);
        }
        put(table, map, "putObject", Object.class, byName);
    }

    /** The JDK looks up by a method type, and puts weak references to one. No lambdas in here. */
    @SuppressWarnings("serial")
    private static final class MethodTypes extends ConcurrentHashMap<Object, Object> {
        @Override
        public Object get(Object type) {
            return super.get(new Named((MethodType) type));
        }

        @Override
        public Object putIfAbsent(Object reference, Object value) {
            MethodType type = (MethodType) ((Reference<?>) reference).get();
            return type == null ? null : super.putIfAbsent(new Named(type), value);
        }
    }

    private record Named(MethodType type) {
        @Override
        public boolean equals(Object other) {
            return other instanceof Named named && type.equals(named.type);
        }

        @Override
        public int hashCode() {
            int hash = type.returnType().getName().hashCode();
            for (int i = 0; i < type.parameterCount(); i++) {
                hash = 31 * hash + type.parameterType(i).getName().hashCode();
            }
            return hash;
        }
    }

    /**
     * @param owner null for a static field
     */
    private Object get(Object owner, Field field) throws ReflectiveOperationException {
        return type.getMethod("getObject", Object.class, long.class)
                .invoke(unsafe, base(owner, field), offset(owner, field));
    }

    private void put(Object owner, Field field, String method, Class<?> kind, Object value)
            throws ReflectiveOperationException {
        type.getMethod(method, Object.class, long.class, kind)
                .invoke(unsafe, base(owner, field), offset(owner, field), value);
    }

    private Object base(Object owner, Field field) throws ReflectiveOperationException {
        return owner != null
                ? owner
                : type.getMethod("staticFieldBase", Field.class).invoke(unsafe, field);
    }

    private Object offset(Object owner, Field field) throws ReflectiveOperationException {
        return type.getMethod(
                        owner == null ? "staticFieldOffset" : "objectFieldOffset", Field.class)
                .invoke(unsafe, field);
    }
}
