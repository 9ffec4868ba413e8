package io.mirach.backup.chain;

import io.mirach.backup.format.Part;
import io.mirach.backup.format.Sealed;
import io.mirach.backup.store.Patience;
import io.mirach.backup.store.StoreFault;
import io.mirach.client.OpenSnapshot;
import io.mirach.client.VolumeIo;
import io.mirach.model.BlockRange;
import io.mirach.model.backup.Backup;
import io.mirach.model.backup.Manifest;
import io.mirach.model.backup.Piece;
import io.mirach.model.backup.Region;
import io.mirach.protocol.FutureFailure;
import io.mirach.transfer.ContentDigest;
import io.mirach.transfer.Difference;
import io.mirach.transfer.Runs;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings a backup into a volume or a file. Fails with BACKUP_DAMAGED if a part or a digest is
 * wrong. After an interrupt, writes may still be in flight: attach the volume again before the next
 * try.
 */
public final class Download {
    private static final Logger LOG = LoggerFactory.getLogger(Download.class);

    private final StoredChain chain;
    private final Pace pace;
    private final Pace.Share memory;
    private final Meter meter;
    private final Patience patience;

    public Download(StoredChain chain, Pace pace, Meter meter) {
        this(chain, pace, meter, LOG::warn);
    }

    /**
     * @param messages told when it waits for a part that cannot be read
     */
    public Download(StoredChain chain, Pace pace, Meter meter, Consumer<String> messages) {
        this.patience = new Patience(Duration.ofSeconds(30), Duration.ofMinutes(15), messages);
        this.chain = chain;
        this.pace = pace;
        this.memory = pace.share(chain.store);
        this.meter = meter;
    }

    /** Of the whole volume. */
    public static String digestOf(Manifest manifest) {
        ContentDigest sum = ContentDigest.ofNothing();
        manifest.regions().forEach(region -> sum.add(ContentDigest.parse(region.digest())));
        return sum.toString();
    }

    /**
     * The volume may hold anything, and be larger: the rest becomes zero. Regions that are right
     * already are not fetched.
     */
    public void restore(Manifest manifest, VolumeIo volume) {
        Blocking.call(
                () -> {
                    try (VolumeTarget target = new VolumeTarget(volume, pace.restore);
                            Pipeline pipeline = memory.pipeline()) {
                        Pass pass = new Pass(manifest, 0, target, pipeline);
                        target.clearAround(manifest);
                        for (Region region : manifest.regions()) {
                            BlockRange blocks =
                                    StoredChain.blocksOf(manifest.backup(), region.index());
                            ContentDigest held = digest(volume, blocks);
                            if (held.toString().equals(region.digest())) {
                                pass.progress.advance(Rewrites.bytesOf(region.pieces()));
                                continue;
                            }
                            if (held.grownBytes() > 0) {
                                target.clear(blocks);
                            }
                            pass.apply(region, true);
                        }
                        pipeline.finish();
                    }
                    return FutureFailure.await(volume.flush());
                });
    }

    private ContentDigest digest(VolumeIo volume, BlockRange blocks)
            throws IOException, InterruptedException {
        ContentDigest digest = ContentDigest.ofNothing();
        // A restore into an empty volume does not queue behind backups for a reader.
        if (Runs.allocated(volume, blocks).next() != null) {
            try (ReaderTurns reader = memory.reader(Difference.NOWHERE)) {
                Difference.walk(
                        Optional.empty(), volume, blocks, digest, reader, pace.restore::take);
            }
        }
        return digest;
    }

    /**
     * Applies the pieces that are newer than what a standby holds. If that does not lead to the
     * manifest's digest, it restores.
     *
     * @param held a snapshot of the volume, with the content of that backup and that digest
     */
    public void follow(
            Manifest manifest,
            VolumeIo volume,
            OpenSnapshot held,
            long heldNumber,
            String heldDigest) {
        ContentDigest digest = ContentDigest.parse(heldDigest);
        Blocking.call(
                () -> {
                    try (VolumeTarget target = new VolumeTarget(volume, pace.restore);
                            Pipeline pipeline = memory.pipeline()) {
                        Pass pass = new Pass(manifest, heldNumber, target, pipeline);
                        target.clearAround(manifest);
                        for (Region region : manifest.regions()) {
                            // A region's first piece does not list its zeroes.
                            if (pass.wanted(region).size() == region.pieces().size()) {
                                target.clear(
                                        StoredChain.blocksOf(manifest.backup(), region.index()));
                            }
                            pass.apply(region, false);
                        }
                        pipeline.finish();
                    }
                    try (ReaderTurns reader = memory.reader(Difference.NOWHERE)) {
                        Difference.walk(
                                Optional.of(held),
                                volume,
                                Difference.EVERYWHERE,
                                digest,
                                reader,
                                pace.restore::take);
                    }
                    return FutureFailure.await(volume.flush());
                });
        if (!digest.toString().equals(digestOf(manifest))) {
            restore(manifest, volume);
        }
    }

    /**
     * Leaves holes where no piece has blocks. Does not sync. If the file fails, that is the cause
     * of an INVALID_ARGUMENT.
     *
     * @param emptyFile open for reading and writing; a failure may close it
     */
    public void write(Manifest manifest, FileChannel emptyFile) {
        Blocking.call(
                () -> {
                    FileTarget target = new FileTarget(emptyFile);
                    target.zeroes(manifest.backup().volume().sizeBytes() - 1, 1);
                    try (Pipeline pipeline = memory.pipeline()) {
                        Pass pass = new Pass(manifest, 0, target, pipeline);
                        for (Region region : manifest.regions()) {
                            pass.apply(region, true);
                        }
                        pipeline.finish();
                    }
                    return target;
                });
    }

    /**
     * @param change what a part added to its region's digest
     */
    private record Applied(ContentDigest change, long dataBytes) {}

    private final class Pass {
        private final Backup backup;
        private final long aboveNumber;
        private final Target target;
        private final Pipeline pipeline;
        private final MeteredBytes progress = new MeteredBytes(meter);

        Pass(Manifest manifest, long aboveNumber, Target target, Pipeline pipeline) {
            this.backup = manifest.backup();
            this.aboveNumber = aboveNumber;
            this.target = target;
            this.pipeline = pipeline;
            progress.expect(
                    manifest.regions().stream()
                            .map(this::wanted)
                            .mapToLong(Rewrites::bytesOf)
                            .sum());
        }

        List<Piece> wanted(Region region) {
            return region.pieces().stream().filter(piece -> piece.number() > aboveNumber).toList();
        }

        /**
         * @param check whether to compare the digest, for which the region must be all zero now
         */
        void apply(Region region, boolean check) throws InterruptedException {
            ContentDigest digest = ContentDigest.ofNothing();
            List<Piece> pieces = wanted(region);
            for (Piece piece : pieces) {
                boolean overwrites = !piece.equals(pieces.get(0));
                if (overwrites) {
                    pipeline.finish();
                }
                for (int i = 0; i < piece.parts(); i++) {
                    int index = i;
                    Blocking<Applied> work =
                            () ->
                                    write(
                                            chain.part(backup, region.index(), piece, index),
                                            check,
                                            overwrites);
                    pipeline.start(
                            () -> chain.noting(PieceId.of(region, piece), () -> patiently(work)),
                            applied -> {
                                digest.add(applied.change());
                                progress.advance(applied.dataBytes());
                            });
                }
            }
            pipeline.afterwards(
                    () -> {
                        if (check && !digest.toString().equals(region.digest())) {
                            pieces.forEach(each -> chain.damaged.add(PieceId.of(region, each)));
                            throw Sealed.damaged(
                                    chain.names.manifest(backup.id().number()),
                                    "has another digest for region "
                                            + region.index()
                                            + " than its pieces give");
                        }
                    });
        }

        /**
         * Damage ends a restore, whereas a standby tries again anyway. No memory is held meanwhile.
         */
        private Applied patiently(Blocking<Applied> work) {
            return patience.outlast(
                    failure -> aboveNumber == 0 && StoreFault.UNREADABLE.caused(failure),
                    () -> Blocking.call(() -> memory.withPart(work)));
        }

        private Applied write(Part part, boolean hash, boolean overwrites)
                throws IOException, InterruptedException {
            ContentDigest change = ContentDigest.ofNothing();
            if (hash && overwrites) {
                change.remove(target.digest(part.ranges().runs()));
            }
            Target.Writer writer = target.writer();
            part.giveTo(
                    new Difference.Sink() {
                        @Override
                        public void data(long offsetBytes, byte[] from, int start, int lengthBytes)
                                throws IOException, InterruptedException {
                            pace.restore.take(lengthBytes);
                            writer.data(offsetBytes, from, start, lengthBytes);
                            if (hash) {
                                change.addAll(offsetBytes, from, start, lengthBytes);
                            }
                        }

                        @Override
                        public void zeroes(long offsetBytes, int lengthBytes)
                                throws IOException, InterruptedException {
                            writer.zeroes(offsetBytes, lengthBytes);
                        }
                    });
            writer.finish();
            return new Applied(change, part.ranges().dataBytes());
        }
    }
}
