package io.mirach.ops.storagepod;

import java.util.Map;
import java.util.Optional;

/** The data of one Secret or ConfigMap, as it was when it was read. */
interface Entries {
    Map<String, String> all();

    /**
     * Sets or removes one entry. Fails with CONFLICT if somebody else has changed the object since
     * it was read, so no decision rests on outdated entries. Blocks.
     */
    void write(String key, Optional<String> value);

    default Optional<String> get(String key) {
        return Optional.ofNullable(all().get(key));
    }

    default void put(String key, String value) {
        if (!value.equals(all().get(key))) {
            write(key, Optional.of(value));
        }
    }

    default void remove(String key) {
        if (all().containsKey(key)) {
            write(key, Optional.empty());
        }
    }
}
