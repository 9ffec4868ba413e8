package io.mirach.model;

import java.util.Arrays;
import java.util.Objects;
import java.util.function.LongConsumer;

/**
 * Values by positive numbers, in their order. Immutable; a change copies one path and shares the
 * rest. Two versions are compared in the time of what differs, which PCollections' maps cannot do.
 */
final class IdTrie<V> {
    private static final int BITS = 4;
    private static final int WIDTH = 1 << BITS;
    private static final Object[] NOTHING = new Object[WIDTH];

    // At shift 0 a branch holds values, above it branches; null where there is nothing.
    private final Object[] root;
    private final int rootShift;
    private final int size;

    IdTrie() {
        this(NOTHING, 0, 0);
    }

    private IdTrie(Object[] root, int rootShift, int size) {
        this.root = root;
        this.rootShift = rootShift;
        this.size = size;
    }

    int size() {
        return size;
    }

    /** Null if there is none, as with a map. */
    @SuppressWarnings("unchecked")
    V get(long id) {
        Object found = id >>> rootShift < WIDTH ? root : null;
        for (int shift = rootShift; shift >= 0; shift -= BITS) {
            found = branch(found)[index(id, shift)];
        }
        return (V) found;
    }

    IdTrie<V> with(long id, V value) {
        int shift = rootShift;
        while (id >>> shift >= WIDTH) {
            shift += BITS;
        }
        return new IdTrie<>(
                set(rootAt(shift), shift, id, Objects.requireNonNull(value)),
                shift,
                get(id) == null ? size + 1 : size);
    }

    IdTrie<V> without(long id) {
        return get(id) == null
                ? this
                : new IdTrie<>(set(root, rootShift, id, null), rootShift, size - 1);
    }

    private static Object[] set(Object[] branch, int shift, long id, Object value) {
        Object[] copy = branch.clone();
        int index = index(id, shift);
        Object child = shift == 0 ? value : set(branch(branch[index]), shift - BITS, id, value);
        copy[index] = child == NOTHING ? null : child;
        return Arrays.equals(copy, NOTHING) ? NOTHING : copy;
    }

    /** Visits the ids whose values differ, or that only one of the two has, in their order. */
    void differences(IdTrie<?> other, LongConsumer visitor) {
        int shift = Math.max(rootShift, other.rootShift);
        differences(rootAt(shift), other.rootAt(shift), shift, 0, visitor);
    }

    private static void differences(
            Object[] one, Object[] other, int shift, long prefix, LongConsumer visitor) {
        for (int index = 0; index < WIDTH; index++) {
            // Branches are arrays, so they are equal only if they are shared.
            if (!Objects.equals(one[index], other[index])) {
                long id = prefix | ((long) index << shift);
                if (shift == 0) {
                    visitor.accept(id);
                } else {
                    differences(
                            branch(one[index]), branch(other[index]), shift - BITS, id, visitor);
                }
            }
        }
    }

    private Object[] rootAt(int shift) {
        Object[] lifted = root;
        for (int reached = rootShift; reached < shift && size > 0; reached += BITS) {
            Object[] above = new Object[WIDTH];
            above[0] = lifted;
            lifted = above;
        }
        return lifted;
    }

    private static Object[] branch(Object child) {
        return child == null ? NOTHING : (Object[]) child;
    }

    private static int index(long id, int shift) {
        return (int) (id >>> shift) & (WIDTH - 1);
    }
}
