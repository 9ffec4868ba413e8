package io.mirach.server.metadata;

import java.lang.reflect.RecordComponent;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Finds what a command names, however deeply. It walks the records, so no command can forget to
 * tell. Pure.
 */
public final class CommandParts {
    private static final ClassValue<List<RecordComponent>> COMPONENTS =
            new ClassValue<>() {
                @Override
                protected List<RecordComponent> computeValue(Class<?> type) {
                    return List.of(type.getRecordComponents());
                }
            };

    private CommandParts() {}

    /** All values of that type, the command itself included. */
    public static <T> List<T> of(MetaCommand command, Class<T> type) {
        return within(command).filter(type::isInstance).map(type::cast).toList();
    }

    private static Stream<?> within(Object value) {
        return Stream.concat(Stream.of(value), children(value).flatMap(CommandParts::within));
    }

    private static Stream<?> children(Object value) {
        if (value instanceof Record) {
            return COMPONENTS.get(value.getClass()).stream().map(part -> read(value, part));
        }
        if (value instanceof Map<?, ?> map) {
            return Stream.of(map.keySet(), map.values());
        }
        if (value instanceof Collection<?> all) {
            return all.stream();
        }
        return value instanceof Optional<?> optional ? optional.stream() : Stream.empty();
    }

    private static Object read(Object record, RecordComponent part) {
        try {
            return part.getAccessor().invoke(record);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("cannot read " + part, e);
        }
    }
}
