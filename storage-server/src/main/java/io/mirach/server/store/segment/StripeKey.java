package io.mirach.server.store.segment;

import io.mirach.model.LayerId;
import io.mirach.server.store.format.ChunkKeys;
import io.mirach.server.store.format.LoggedStripe;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import java.util.function.LongPredicate;

/** A stripe of a layer, ordered as its record is. */
record StripeKey(long layer, long number) implements Comparable<StripeKey> {
    static StripeKey decode(byte[] key) {
        ByteBuffer fields = ChunkKeys.fields(key);
        return new StripeKey(fields.getLong(), fields.getLong());
    }

    /** Visits those blocks of its record that lie in certain segments. Their indexes are 0. */
    void forEachIn(byte[] record, LongPredicate segments, Consumer<PlacedBlock> visitor) {
        LayerId id = new LayerId(layer);
        LoggedStripe.forEachIn(
                number,
                record,
                segments,
                (block, place) -> visitor.accept(new PlacedBlock(id, block, place, 0)));
    }

    byte[] encode() {
        return ChunkKeys.loggedStripe(layer, number);
    }

    @Override
    public int compareTo(StripeKey other) {
        return layer == other.layer
                ? Long.compare(number, other.number)
                : Long.compare(layer, other.layer);
    }
}
