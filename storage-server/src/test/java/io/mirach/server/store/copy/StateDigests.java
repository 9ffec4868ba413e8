package io.mirach.server.store.copy;

import io.mirach.server.store.failure.DamagedBlockException;
import io.mirach.server.store.format.ChunkKeys;
import io.netty.buffer.ByteBufAllocator;
import java.util.function.Consumer;
import java.util.function.IntSupplier;

/** Reads whole states for tests. */
public final class StateDigests {
    private static final int PAGE_BYTES = 100 << 10;

    private StateDigests() {}

    /** The digest of a state that is intact. */
    public static String of(StateExport state) {
        return read(state, StateDigests::fail);
    }

    public static String read(StateExport state, Consumer<DamagedBlockException> damaged) {
        StateDigest digest = new StateDigest(false);
        forEachPage(state, () -> PAGE_BYTES, damaged, digest::add);
        return digest.end();
    }

    /** Reads a state that is intact; {@code taker} borrows each page. */
    public static void forEachPage(
            StateExport state, IntSupplier pageBytes, Consumer<StatePage> taker) {
        forEachPage(state, pageBytes, StateDigests::fail, taker);
    }

    private static void forEachPage(
            StateExport state,
            IntSupplier pageBytes,
            Consumer<DamagedBlockException> damaged,
            Consumer<StatePage> taker) {
        byte[] from = ChunkKeys.first(ChunkKeys.VOLUME);
        do {
            StatePage page =
                    state.read(
                            from,
                            ChunkKeys.endOfRecords(),
                            pageBytes.getAsInt(),
                            ByteBufAllocator.DEFAULT,
                            damaged);
            taker.accept(page);
            page.entries().release();
            from = page.next();
        } while (from.length > 0);
    }

    private static void fail(DamagedBlockException damage) {
        throw damage;
    }
}
