package io.mirach.backup.chain;

import io.mirach.client.OpenSnapshot;
import io.mirach.model.Block;
import io.mirach.model.BlockRange;
import io.mirach.model.backup.Backup;
import io.mirach.model.backup.Manifest;
import io.mirach.model.backup.Piece;
import io.mirach.model.backup.Region;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.transfer.ContentDigest;
import io.mirach.transfer.Difference;
import io.mirach.transfer.Runs;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/** Stores the pieces of a backup. Its memory does not depend on the size of regions or changes. */
public final class Upload {
    /** Pieces are locked so much longer than their backup, so that few backups extend them. */
    public static final long LOCK_SPARE_MS = Duration.ofDays(7).toMillis();

    /** The backup before, and the snapshot that it was made of. */
    public record Base(Manifest manifest, OpenSnapshot snapshot) {}

    /**
     * @param attempt another one for each run, since a name must never get other content
     * @param rewrite regions to write whole
     * @param done regions to leave out
     */
    public record Order(
            Backup backup,
            long attempt,
            OpenSnapshot snapshot,
            Optional<Base> base,
            Set<Integer> rewrite,
            Set<Integer> done) {
        public Order {
            rewrite = Set.copyOf(rewrite);
            done = Set.copyOf(done);
            requireSize(backup, snapshot);
            base.ifPresent(before -> requireSize(before.manifest().backup(), before.snapshot()));
        }

        private static void requireSize(Backup backup, OpenSnapshot snapshot) {
            if (backup.volume().sizeBytes() != snapshot.sizeBytes()) {
                throw new MirachException(
                        ErrorCode.INTERNAL,
                        snapshot.name() + " has another size than backup " + backup.id().number());
            }
        }

        long lockPiecesUntilMs() {
            return backup.lockedUntilMs() == 0 ? 0 : backup.lockedUntilMs() + LOCK_SPARE_MS;
        }
    }

    private final StoredChain chain;
    private final Pace pace;
    private final Pace.Share memory;
    private final Meter meter;

    public Upload(StoredChain chain, Pace pace, Meter meter) {
        this.chain = chain;
        this.pace = pace;
        this.memory = pace.share(chain.store);
        this.meter = meter;
    }

    /**
     * Fails with CHECKSUM_MISMATCH if a whole piece does not give the digest that the changes led
     * to.
     *
     * @param finished told on this thread of each region that differs from the base's, once its
     *     objects are durable. Without a base it is told of all regions, also of empty ones.
     */
    public void run(Order order, Consumer<Region> finished) {
        Blocking.call(
                () -> {
                    try (Pipeline pipeline = memory.pipeline()) {
                        new Attempt(order, pipeline).run(finished);
                    }
                    return order;
                });
    }

    /** A region's content, and the older pieces that it still needs. */
    private record Outcome(String digest, long dataBytes, List<Piece> kept) {}

    private static Region empty(int index) {
        return new Region(index, ContentDigest.ofNothing().toString(), 0, List.of());
    }

    private final class Attempt {
        private final Order order;
        private final Pipeline pipeline;
        private final Optional<OpenSnapshot> from;
        private final long regionBlocks;
        private final MeteredBytes progress = new MeteredBytes(meter);

        /** By region: what the cluster lists as changed, which may be more than what differs. */
        private final long[] listedBytes;

        private final Rewrites rewrites;

        Attempt(Order order, Pipeline pipeline) throws InterruptedException {
            this.order = order;
            this.pipeline = pipeline;
            from = order.base().map(Base::snapshot);
            long sizeBytes = order.snapshot().sizeBytes();
            long regionBytes = order.backup().terms().regionBytes();
            regionBlocks = Block.indexOf(regionBytes);
            listedBytes = new long[(int) Region.count(sizeBytes, regionBytes)];
            Runs changes = Runs.changed(from, order.snapshot(), BlockRange.covering(0, sizeBytes));
            for (BlockRange run = changes.next(); run != null; run = changes.next()) {
                for (long block = run.firstBlock(); block < run.endBlock(); ) {
                    int index = (int) (block / regionBlocks);
                    long end = Math.min(run.endBlock(), span(index).endBlock());
                    listedBytes[index] += (end - block) * Block.BYTES;
                    block = end;
                }
            }
            long changedBytes = Arrays.stream(listedBytes).sum();
            rewrites = new Rewrites(changedBytes);
            progress.expect(changedBytes);
        }

        void run(Consumer<Region> finished) throws IOException, InterruptedException {
            for (int i = 0; i < listedBytes.length; i++) {
                int index = i;
                if (order.done().contains(index)) {
                    progress.advance(listedBytes[index]);
                    continue;
                }
                Region old =
                        order.base()
                                .flatMap(base -> base.manifest().region(index))
                                .orElseGet(() -> empty(index));
                try (PieceWriter writer = new PieceWriter(chain, memory, pipeline, order, index)) {
                    Outcome outcome = write(old, writer);
                    writer.send();
                    pipeline.afterwards(
                            () -> {
                                List<Piece> pieces = new ArrayList<>(outcome.kept());
                                writer.piece().ifPresent(pieces::add);
                                Region region =
                                        new Region(
                                                index,
                                                outcome.digest(),
                                                outcome.dataBytes(),
                                                pieces);
                                if (from.isEmpty() || !region.equals(old)) {
                                    finished.accept(region);
                                }
                            });
                }
            }
            pipeline.finish();
        }

        private Outcome write(Region old, PieceWriter writer)
                throws IOException, InterruptedException {
            int index = old.index();
            List<Piece> pieces = old.pieces();
            OlderPieces older = new OlderPieces(chain, memory, order, index);
            boolean whole = from.isPresent() && (order.rewrite().contains(index) || isCut(index));
            if (!whole && Rewrites.surelyKeepsAll(old, listedBytes[index])) {
                Optional<List<Piece>> locked = older.locked(pieces);
                if (locked.isPresent()) {
                    return changes(old, writer, locked.get());
                }
                whole = true;
            }
            // The choice depends on what really differs, so the changes are read twice.
            Written written = new Written();
            Outcome next = changes(old, written, List.of());
            boolean changed = !next.digest().equals(old.digest());
            int kept = whole ? 0 : rewrites.kept(pieces, changed, written.bytes, next.dataBytes());
            List<Piece> taken = pieces.subList(kept, pieces.size());
            Optional<Runs> covered = kept == 0 ? Optional.empty() : older.covered(taken, writer);
            Optional<List<Piece>> locked =
                    covered.flatMap(sound -> older.locked(pieces.subList(0, kept)));
            if (locked.isEmpty()) {
                writeWhole(index, next, writer);
                return next;
            }
            if (!taken.isEmpty()) {
                progress.expect(listedBytes[index] + Rewrites.bytesOf(taken));
                Runs listed = Runs.changed(from, order.snapshot(), span(index));
                try (ReaderTurns reader = memory.reader(writer)) {
                    Difference.copy(
                            order.snapshot(),
                            Runs.union(listed, covered.orElseThrow()),
                            reader,
                            this::read);
                }
            } else if (changed) {
                progress.expect(listedBytes[index]);
                return changes(old, writer, locked.get());
            }
            return new Outcome(next.digest(), next.dataBytes(), locked.get());
        }

        private Outcome changes(Region old, Difference.Sink sink, List<Piece> kept)
                throws IOException, InterruptedException {
            ContentDigest digest = ContentDigest.parse(old.digest());
            if (listedBytes[old.index()] > 0 || isCut(old.index())) {
                try (ReaderTurns reader = memory.reader(sink)) {
                    Difference.walk(
                            from, order.snapshot(), span(old.index()), digest, reader, this::read);
                }
            }
            return new Outcome(digest.toString(), old.dataBytes() + digest.grownBytes(), kept);
        }

        private void writeWhole(int index, Outcome expected, PieceWriter writer)
                throws IOException, InterruptedException {
            progress.expect(Math.max(0, expected.dataBytes()));
            ContentDigest digest = ContentDigest.ofNothing();
            try (ReaderTurns reader = memory.reader(writer)) {
                Difference.walk(
                        Optional.empty(),
                        order.snapshot(),
                        span(index),
                        digest,
                        reader,
                        this::read);
            }
            if (!digest.toString().equals(expected.digest())) {
                throw new MirachException(
                        ErrorCode.CHECKSUM_MISMATCH,
                        "region %d of %s has the digest %s, but its changes led to %s"
                                .formatted(
                                        index, order.snapshot().name(), digest, expected.digest()));
            }
        }

        /** By a shrink. Its pieces would bring old blocks back after a later growth. */
        private boolean isCut(int index) {
            long sizeBytes = order.snapshot().sizeBytes();
            return from.isPresent()
                    && from.get().sizeBytes() > sizeBytes
                    && span(index).endBlock() > Block.indexOf(sizeBytes);
        }

        private BlockRange span(int index) {
            return new BlockRange(index * regionBlocks, regionBlocks);
        }

        private void read(long bytes) {
            pace.backup.take(bytes);
            progress.advance(bytes);
        }
    }

    private static final class Written implements Difference.Sink {
        private long bytes;

        @Override
        public void data(long offsetBytes, byte[] from, int start, int lengthBytes) {
            bytes += lengthBytes;
        }

        @Override
        public void zeroes(long offsetBytes, int lengthBytes) {}
    }
}
