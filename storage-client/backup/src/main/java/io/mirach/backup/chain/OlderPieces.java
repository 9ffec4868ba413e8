package io.mirach.backup.chain;

import io.mirach.backup.format.Ranges;
import io.mirach.model.BlockRange;
import io.mirach.model.backup.Piece;
import io.mirach.transfer.Runs;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * What a backup does with the pieces that a region has already. It does so before it writes a part
 * of that region: damage makes the region whole, and a name must never get other content.
 */
record OlderPieces(StoredChain chain, Pace.Share memory, Upload.Order order, int region) {
    /** At most 1.7 MiB. The lists of further parts are fetched a second time. */
    private static final int MAX_KEPT_LISTS = 32;

    /** The same pieces, locked as long as the backup needs them. Empty if a part is missing. */
    Optional<List<Piece>> locked(List<Piece> pieces) {
        return StoredChain.ifSound(
                () -> {
                    List<Piece> locked = new ArrayList<>();
                    try (Pipeline pipeline = memory.pipeline()) {
                        for (Piece piece : pieces) {
                            locked.add(
                                    piece.lockedUntilMs() < order.backup().lockedUntilMs()
                                            ? extend(piece, pipeline)
                                            : piece);
                        }
                        pipeline.finish();
                    }
                    return locked;
                });
    }

    private Piece extend(Piece piece, Pipeline pipeline) throws InterruptedException {
        long untilMs = order.lockPiecesUntilMs();
        for (int i = 0; i < piece.parts(); i++) {
            String name = chain.names.part(region, piece, i);
            pipeline.start(
                    () ->
                            chain.noting(
                                    PieceId.of(region, piece),
                                    () -> {
                                        chain.store.lock(name, untilMs);
                                        return name;
                                    }),
                    locked -> {});
        }
        return new Piece(
                piece.number(),
                piece.attempt(),
                piece.parts(),
                piece.dataBytes(),
                piece.storedBytes(),
                untilMs);
    }

    /** The blocks that any of them covers. Empty if a part cannot be read. */
    Optional<Runs> covered(List<Piece> pieces, PieceWriter writer) {
        return StoredChain.ifSound(
                () -> {
                    Map<String, Ranges> kept = new HashMap<>();
                    try (Pipeline pipeline = memory.pipeline()) {
                        for (Piece piece : pieces) {
                            for (int i = 0; i < piece.parts(); i++) {
                                int part = i;
                                pipeline.start(
                                        () -> fetch(piece, part, memory.takePart()),
                                        ranges -> {
                                            if (kept.size() < MAX_KEPT_LISTS) {
                                                kept.put(
                                                        chain.names.part(region, piece, part),
                                                        ranges);
                                            }
                                        });
                            }
                        }
                        pipeline.finish();
                    }
                    Runs all = () -> null;
                    for (Piece piece : pieces) {
                        all = Runs.union(all, runs(piece, kept, writer));
                    }
                    return all;
                });
    }

    private Ranges fetch(Piece piece, int part, BufferBudget.Lease lease) {
        try (lease) {
            return chain.noting(
                    PieceId.of(region, piece),
                    () -> chain.part(order.backup(), region, piece, part).ranges());
        }
    }

    private Runs runs(Piece piece, Map<String, Ranges> kept, PieceWriter writer) {
        return new Runs() {
            private Runs current = () -> null;
            private int part;

            @Override
            public @Nullable BlockRange next() throws InterruptedException {
                BlockRange run = current.next();
                if (run != null || part == piece.parts()) {
                    return run;
                }
                Ranges ranges = kept.remove(chain.names.part(region, piece, part));
                current =
                        (ranges == null ? fetch(piece, part, writer.anotherPart()) : ranges).runs();
                part++;
                return current.next();
            }
        };
    }
}
