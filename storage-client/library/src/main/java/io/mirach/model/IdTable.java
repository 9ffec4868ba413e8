package io.mirach.model;

import java.util.AbstractMap;
import java.util.AbstractSet;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** A table of the cluster map whose keys are numbered. Immutable, and in the order of the keys. */
public abstract class IdTable<K, V> extends AbstractMap<K, V> {
    final IdTrie<V> rows;

    IdTable(IdTrie<V> rows) {
        this.rows = rows;
    }

    abstract K key(long number);

    @Override
    public abstract V get(Object key);

    /**
     * The keys that were added, changed or removed. Takes the time of these, if one table was made
     * of the other.
     */
    public final List<K> changedSince(IdTable<K, ?> older) {
        return differences(older.rows);
    }

    private List<K> differences(IdTrie<?> other) {
        List<K> keys = new ArrayList<>();
        rows.differences(other, number -> keys.add(key(number)));
        return keys;
    }

    @Override
    public final boolean containsKey(Object key) {
        return get(key) != null;
    }

    @Override
    public final int size() {
        return rows.size();
    }

    @Override
    public final Set<Map.Entry<K, V>> entrySet() {
        return new AbstractSet<>() {
            @Override
            public int size() {
                return rows.size();
            }

            @Override
            public Iterator<Map.Entry<K, V>> iterator() {
                return differences(new IdTrie<>()).stream()
                        .map(key -> Map.entry(key, get(key)))
                        .iterator();
            }
        };
    }

    @Override
    public final boolean equals(Object other) {
        return other instanceof IdTable<?, ?> table
                ? differences(table.rows).isEmpty()
                : super.equals(other);
    }

    @Override
    public final int hashCode() {
        return super.hashCode();
    }
}
