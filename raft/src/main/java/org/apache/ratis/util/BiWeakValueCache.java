package org.apache.ratis.util;

import java.util.concurrent.ConcurrentMap;
import java.util.function.BiFunction;
import org.apache.ratis.thirdparty.com.google.common.collect.MapMaker;

/**
 * Stands before Ratis's class of this name, and keeps nothing. Ratis uses it only to share equal
 * {@code TermIndex} objects, which it compares by value. That takes a weak reference for each entry
 * of each log, and the garbage collector clears those of many minutes in one pause. Thread-safe.
 */
public final class BiWeakValueCache<A, B, T> {
    private final BiFunction<A, B, T> make;

    public BiWeakValueCache(String firstName, String secondName, BiFunction<A, B, T> make) {
        this.make = make;
    }

    public T getOrCreate(A first, B second) {
        return make.apply(first, second);
    }

    /** For Ratis's {@link WeakValueCache}, which goes on to share the few ids there are. */
    static <K, V> ConcurrentMap<K, V> newMap() {
        return new MapMaker().weakValues().makeMap();
    }
}
