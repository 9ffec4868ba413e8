package io.mirach.server.metadata;

import io.mirach.model.VolumeOption;
import io.mirach.model.VolumeOptions;
import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import org.pcollections.TreePMap;
import org.pcollections.TreePSet;

/**
 * Builds records in which no field is zero, false or empty, also fields that are added later. All
 * values of a type are equal, so every id refers to a record that exists.
 *
 * @param given values for fields with stricter rules, by {@code Record.field}
 */
record FilledRecords(Map<String, Object> given) {
    static final long NUMBER = 1 << 20;
    static final String NAME = BackupSite.KEY;
    static final UUID ID = new UUID(3, -3);
    private static final Map<Type, Object> PLAIN =
            Map.of(
                    long.class,
                    NUMBER,
                    Long.class,
                    NUMBER,
                    int.class,
                    64,
                    Integer.class,
                    64,
                    boolean.class,
                    true,
                    Boolean.class,
                    true,
                    String.class,
                    NAME,
                    UUID.class,
                    ID,
                    VolumeOptions.class,
                    VolumeOptions.DEFAULT.with(VolumeOption.STRICT_READS, true));

    <T> T of(Class<T> type) throws ReflectiveOperationException {
        return type.cast(value(type));
    }

    private Object value(Type type) throws ReflectiveOperationException {
        if (PLAIN.containsKey(type)) {
            return PLAIN.get(type);
        }
        if (type instanceof ParameterizedType generic) {
            Class<?> raw = (Class<?>) generic.getRawType();
            Object first = value(generic.getActualTypeArguments()[0]);
            if (Map.class.isAssignableFrom(raw)) {
                return TreePMap.class
                        .getMethod("from", Map.class)
                        .invoke(null, Map.of(first, value(generic.getActualTypeArguments()[1])));
            }
            if (Set.class.isAssignableFrom(raw)) {
                return TreePSet.class.getMethod("singleton", Comparable.class).invoke(null, first);
            }
            return raw == Optional.class ? Optional.of(first) : List.of(first);
        }
        Class<?> plain = (Class<?>) type;
        if (plain.isEnum()) {
            return plain.getEnumConstants()[1];
        }
        if (plain.isRecord()) {
            return filled(plain);
        }
        Method table = plain.getMethod("of", Map.class);
        return table.invoke(null, value(table.getGenericParameterTypes()[0]));
    }

    private Object filled(Class<?> type) throws ReflectiveOperationException {
        RecordComponent[] fields = type.getRecordComponents();
        Class<?>[] types = new Class<?>[fields.length];
        Object[] values = new Object[fields.length];
        for (int i = 0; i < fields.length; i++) {
            types[i] = fields[i].getType();
            String name = nameOf(fields[i]);
            values[i] =
                    given.containsKey(name) ? given.get(name) : value(fields[i].getGenericType());
        }
        Constructor<?> canonical = type.getDeclaredConstructor(types);
        canonical.setAccessible(true);
        return canonical.newInstance(values);
    }

    private static String nameOf(RecordComponent field) {
        return field.getDeclaringRecord().getSimpleName() + "." + field.getName();
    }

    /** The innermost fields that lost their values. Elements that were added do not count. */
    static Set<String> changed(String name, Object before, Object after)
            throws ReflectiveOperationException {
        Set<String> changed = new TreeSet<>();
        if (before instanceof Record) {
            for (RecordComponent field : before.getClass().getRecordComponents()) {
                Method read = field.getAccessor();
                read.setAccessible(true);
                changed.addAll(changed(nameOf(field), read.invoke(before), read.invoke(after)));
            }
        } else if (before instanceof Optional<?> was
                && was.isPresent()
                && after instanceof Optional<?> now
                && now.isPresent()) {
            changed.addAll(changed(name, was.get(), now.get()));
        } else if (before instanceof Map<?, ?> was
                && after instanceof Map<?, ?> now
                && now.keySet().containsAll(was.keySet())) {
            for (Map.Entry<?, ?> entry : was.entrySet()) {
                changed.addAll(changed(name, entry.getValue(), now.get(entry.getKey())));
            }
        } else if (before instanceof List<?> was
                && after instanceof List<?> now
                && now.size() >= was.size()) {
            for (int i = 0; i < was.size(); i++) {
                changed.addAll(changed(name, was.get(i), now.get(i)));
            }
        } else if (!before.equals(after)) {
            changed.add(name);
        }
        return changed;
    }
}
