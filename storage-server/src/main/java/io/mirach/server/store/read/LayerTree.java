package io.mirach.server.store.read;

import io.mirach.model.LayerId;
import java.util.List;
import java.util.Objects;
import java.util.OptionalInt;

/**
 * Layers that rest on each other, with who reads what.
 *
 * @param layers each before the one that it rests on
 */
public record LayerTree(List<Layer> layers, Join join) {
    /** Nobody reads it. */
    public static final int NOBODY = 0;

    /**
     * A layer of the tree.
     *
     * @param below the index of the one that it rests on; empty at the bottom
     * @param readers who begins to read here, as the caller numbers readers; or {@link #NOBODY}
     */
    public record Layer(LayerId layer, OptionalInt below, int readers) {
        public Layer {
            Objects.requireNonNull(layer, "layer");
            Objects.requireNonNull(below, "below");
        }
    }

    /** The number that stands for all of two sets of readers, neither of them {@link #NOBODY}. */
    public interface Join {
        int of(int one, int other);
    }

    /** Told of blocks with a value, layer by layer. */
    public interface Tally {
        void add(Layer layer, int readers, long blocks);

        /** Whether it is to be told of that extent. */
        default boolean takes(long extent) {
            return true;
        }
    }

    public LayerTree {
        layers = List.copyOf(layers);
        Objects.requireNonNull(join, "join");
        for (int i = 0; i < layers.size(); i++) {
            if (layers.get(i).below().orElse(layers.size()) <= i) {
                throw new IllegalArgumentException("a layer comes after the one that it rests on");
            }
        }
    }

    int joined(int one, int other) {
        if (one == NOBODY || one == other) {
            return other;
        }
        return other == NOBODY ? one : join.of(one, other);
    }
}
