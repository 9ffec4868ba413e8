package io.mirach.server.store.segment;

import io.mirach.server.store.format.LoggedStripe;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.Predicate;

/**
 * The records of {@link LoggedStripe}s as they are stored, of all stores of a data dir, as far as
 * they were read or changed lately. RocksDB would take longer to find one than it takes to read or
 * store a block. Thread-safe. A store's own are changed by one thread at a time, and are not here
 * while a commit changes them: so no reader finds an older one here than another found in RocksDB.
 */
public final class StripeRecords {
    // With about 300 bytes each, for up to 2 GiB of blocks.
    private static final int PLACES = 16_384;
    // So many places in a row are open to a stripe. With one, volumes would push each other out
    // while most places are free.
    private static final int CHOICES = 4;
    private static final int ROW_BITS = Integer.numberOfTrailingZeros(PLACES / CHOICES);
    // 2^64 divided by the golden ratio: it spreads neighbours evenly.
    private static final long SPREAD = 0x9E37_79B9_7F4A_7C15L;

    private record Known(LoggedStripes store, long layer, long number, byte[] record) {
        private boolean isOf(LoggedStripes other, long otherLayer, long otherNumber) {
            return number == otherNumber && layer == otherLayer && store == other;
        }
    }

    private final AtomicReferenceArray<Known> places = new AtomicReferenceArray<>(PLACES);

    /** The store does not count: the groups of a volume have different stripes of it. */
    private static int firstPlace(long layer, long number) {
        return (int) (((layer << Integer.SIZE) + number) * SPREAD >>> (Long.SIZE - ROW_BITS))
                * CHOICES;
    }

    /** Null if it is not known. */
    byte[] get(LoggedStripes store, long layer, long number) {
        return find(store, layer, number, false);
    }

    /** The same, and it is not known from now on. */
    byte[] take(LoggedStripes store, long layer, long number) {
        return find(store, layer, number, true);
    }

    private byte[] find(LoggedStripes store, long layer, long number, boolean takes) {
        int first = firstPlace(layer, number);
        for (int place = first; place < first + CHOICES; place++) {
            Known known = places.get(place);
            if (known != null && known.isOf(store, layer, number)) {
                if (takes) {
                    places.compareAndSet(place, known, null);
                }
                return known.record;
            }
        }
        return null;
    }

    /** Takes note of what is stored. */
    void put(LoggedStripes store, long layer, long number, byte[] record) {
        int first = firstPlace(layer, number);
        int chosen = first + ThreadLocalRandom.current().nextInt(CHOICES);
        for (int place = first; place < first + CHOICES; place++) {
            Known known = places.get(place);
            if (known == null) {
                chosen = place;
            } else if (known.isOf(store, layer, number)) {
                chosen = place;
                break;
            }
        }
        places.set(chosen, new Known(store, layer, number, record));
    }

    /** The layer was deleted. */
    void forget(LoggedStripes store, long layer) {
        forgetIf(known -> known.store == store && known.layer == layer);
    }

    /** The store was closed. */
    void forget(LoggedStripes store) {
        forgetIf(known -> known.store == store);
    }

    private void forgetIf(Predicate<Known> which) {
        for (int i = 0; i < PLACES; i++) {
            Known known = places.get(i);
            if (known != null && which.test(known)) {
                places.compareAndSet(i, known, null);
            }
        }
    }
}
