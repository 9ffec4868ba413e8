package io.mirach.server.store.segment;

import io.mirach.server.store.format.LoggedStripe;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.Predicate;

/**
 * The records of {@link LoggedStripe}s as they are stored, of all stores of a data dir, as far as
 * they changed lately. RocksDB would take longer to find one than it takes to read or store a
 * block. Thread-safe. A store's own are changed only by who holds its batch, and are not here while
 * a commit changes them: so no reader finds an older one here than another found in RocksDB.
 */
public final class StripeRecords {
    // Each stripe has one place where it may be remembered. With about 300 bytes each, for 2 GiB of
    // blocks in a row.
    private static final int PLACES = 16_384;

    private record Known(LoggedStripes store, long layer, long number, byte[] record) {
        private boolean isOf(LoggedStripes other, long otherLayer, long otherNumber) {
            return store == other && layer == otherLayer && number == otherNumber;
        }
    }

    private final AtomicReferenceArray<Known> places = new AtomicReferenceArray<>(PLACES);

    private static int place(LoggedStripes store, long layer, long number) {
        return (int) (number + 31 * (layer + 31L * store.hashCode())) & (PLACES - 1);
    }

    /** Null if it is not known. */
    byte[] get(LoggedStripes store, long layer, long number) {
        Known known = places.get(place(store, layer, number));
        return known != null && known.isOf(store, layer, number) ? known.record : null;
    }

    /** The same, and it is not known from now on. */
    byte[] take(LoggedStripes store, long layer, long number) {
        int place = place(store, layer, number);
        Known known = places.get(place);
        if (known == null || !known.isOf(store, layer, number)) {
            return null;
        }
        places.compareAndSet(place, known, null);
        return known.record;
    }

    /** Takes note of what was committed. */
    void put(LoggedStripes store, long layer, long number, byte[] record) {
        places.set(place(store, layer, number), new Known(store, layer, number, record));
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
