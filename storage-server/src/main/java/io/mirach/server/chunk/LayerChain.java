package io.mirach.server.chunk;

import io.mirach.model.LayerId;
import java.util.AbstractList;
import java.util.Objects;
import java.util.Optional;
import java.util.RandomAccess;
import java.util.stream.LongStream;

/**
 * A layer and its older ones, newest first. Immutable. The chains of snapshots share that of the
 * head.
 */
final class LayerChain extends AbstractList<LayerId> implements RandomAccess {
    static final LayerChain NONE = new LayerChain(new long[0], 0);

    private final long[] layers;
    private final int first;

    private LayerChain(long[] layers, int first) {
        this.layers = layers;
        this.first = first;
    }

    static LayerChain of(LongStream newestFirst) {
        return new LayerChain(newestFirst.toArray(), 0);
    }

    /** The part that begins at a layer. Found by its number: newer layers have higher ones. */
    Optional<LayerChain> from(LayerId layer) {
        int low = first;
        int high = layers.length - 1;
        while (low <= high) {
            int middle = (low + high) >>> 1;
            if (layers[middle] == layer.value()) {
                return Optional.of(new LayerChain(layers, middle));
            }
            if (layers[middle] > layer.value()) {
                low = middle + 1;
            } else {
                high = middle - 1;
            }
        }
        return Optional.empty();
    }

    @Override
    public LayerId get(int index) {
        return new LayerId(layers[first + Objects.checkIndex(index, size())]);
    }

    @Override
    public int size() {
        return layers.length - first;
    }

    /** Each read asks whether its chain is still the same. Nearly always it is the same array. */
    @Override
    public boolean equals(Object other) {
        return (other instanceof LayerChain chain && chain.layers == layers && chain.first == first)
                || super.equals(other);
    }

    @Override
    public int hashCode() {
        return super.hashCode();
    }
}
