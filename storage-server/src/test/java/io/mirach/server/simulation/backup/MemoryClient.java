package io.mirach.server.simulation.backup;

import io.mirach.admin.backup.work.JobStep;
import io.mirach.client.AttachOptions;
import io.mirach.client.AttachedVolume;
import io.mirach.client.MirachClient;
import io.mirach.client.OpenSnapshot;
import io.mirach.client.VolumeIo;
import io.mirach.client.transport.RoundTrips;
import io.mirach.model.Attachment;
import io.mirach.model.Block;
import io.mirach.model.BlockRange;
import io.mirach.model.ClusterImage;
import io.mirach.model.Epoch;
import io.mirach.model.Gateway;
import io.mirach.model.SnapshotName;
import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.cluster.EndedExport;
import io.mirach.protocol.cluster.MapScope;
import io.mirach.server.metadata.AccessCommand;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** A worker's client. The site's meta state grants and fences its attachments. */
record MemoryClient(Site site, String worker, String ownerProofSha256) implements MirachClient {
    private static <T> CompletableFuture<T> now(Supplier<T> result) {
        return CompletableFuture.supplyAsync(result, Runnable::run);
    }

    @Override
    public ClusterImage image() {
        return site.image();
    }

    @Override
    public CompletableFuture<ClusterImage> newestImage(MapScope also) {
        return now(this::image);
    }

    @Override
    public CompletableFuture<ClusterImage> recentImage(MapScope also) {
        return now(this::image);
    }

    @Override
    public CompletableFuture<AttachedVolume> attach(VolumeId volume, Attachment.Mode mode) {
        return now(
                () ->
                        new Head(
                                volume,
                                site.attach(
                                        volume,
                                        worker,
                                        worker + JobStep.Claimed.HOST_MARK,
                                        ownerProofSha256)));
    }

    @Override
    public CompletableFuture<AttachedVolume> attach(String volume, AttachOptions options) {
        throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<OpenSnapshot> openSnapshot(SnapshotName name) {
        return now(
                () ->
                        image().volumeNamed(name.volume())
                                .flatMap(
                                        volume ->
                                                volume.snapshotNamed(name.name())
                                                        .map(
                                                                found ->
                                                                        new Sealed(
                                                                                volume.id(),
                                                                                found.id())))
                                .orElseThrow(
                                        () ->
                                                new MirachException(
                                                        ErrorCode.NO_SUCH_SNAPSHOT,
                                                        name + " is gone")));
    }

    @Override
    public AutoCloseable onImage(Consumer<ClusterImage> listener) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void timeRoundTrips(RoundTrips listener) {}

    @Override
    public CompletableFuture<Void> registerGateway(
            Gateway gateway,
            List<EndedExport> ended,
            Optional<String> httpAddress,
            int plainClients) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void close() {}

    /** Takes whole blocks only. */
    private abstract class Blocks implements VolumeIo {
        final VolumeId volume;

        Blocks(VolumeId volume) {
            this.volume = volume;
        }

        abstract Content content();

        private CompletableFuture<Void> change(UnaryOperator<Content> change) {
            if (readOnly()) {
                throw new UnsupportedOperationException();
            }
            return now(this::content).thenAccept(old -> site.fill(volume, change.apply(old)));
        }

        @Override
        public String name() {
            return "volume " + volume.value();
        }

        @Override
        public long sizeBytes() {
            return content().sizeBytes();
        }

        @Override
        public boolean readOnly() {
            return this instanceof OpenSnapshot;
        }

        @Override
        public CompletableFuture<ByteBuf> read(long offsetBytes, int lengthBytes) {
            return now(
                    () ->
                            Unpooled.copiedBuffer(
                                    LongStream.range(
                                                    Block.indexOf(offsetBytes),
                                                    Block.indexOf(offsetBytes + lengthBytes))
                                            .mapToObj(content()::block)
                                            .toArray(ByteBuffer[]::new)));
        }

        @Override
        public CompletableFuture<Void> write(long offsetBytes, ByteBuf data) {
            return change(
                            old -> {
                                Content next = old;
                                for (long index = Block.indexOf(offsetBytes);
                                        data.isReadable();
                                        index++) {
                                    byte[] bytes = new byte[Block.BYTES];
                                    data.readBytes(bytes);
                                    next = next.with(index, ByteBuffer.wrap(bytes));
                                }
                                return next;
                            })
                    .whenComplete((done, failure) -> data.release());
        }

        @Override
        public CompletableFuture<Void> writeZeroes(
                long offsetBytes, long lengthBytes, boolean keepAllocated) {
            return discard(offsetBytes, lengthBytes);
        }

        @Override
        public CompletableFuture<Void> discard(long offsetBytes, long lengthBytes) {
            return change(
                    old ->
                            old.cleared(
                                    Block.indexOf(offsetBytes),
                                    Block.indexOf(offsetBytes + lengthBytes)));
        }

        @Override
        public CompletableFuture<Void> flush() {
            return CompletableFuture.completedFuture(null);
        }

        @Override
        public CompletableFuture<Allocation> allocation(
                long offsetBytes, long lengthBytes, int maxRuns) {
            return now(() -> since(Content.EMPTY, offsetBytes, lengthBytes))
                    .thenApply(found -> new Allocation(found.coveredEndBlock(), found.changed()));
        }

        @Override
        public CompletableFuture<Changes> changes(
                long snapshotId, long offsetBytes, long lengthBytes, int maxRuns) {
            return now(() -> since(site.snapshot(volume, snapshotId), offsetBytes, lengthBytes));
        }

        private Changes since(Content other, long offsetBytes, long lengthBytes) {
            Content own = content();
            long end = Block.indexOf(offsetBytes + lengthBytes);
            return new Changes(
                    end,
                    Stream.of(own, other)
                            .flatMap(
                                    each ->
                                            each
                                                    .blocks()
                                                    .subMap(Block.indexOf(offsetBytes), end)
                                                    .keySet()
                                                    .stream())
                            .distinct()
                            .sorted()
                            .filter(index -> !own.block(index).equals(other.block(index)))
                            .map(index -> new BlockRange(index, 1))
                            .toList());
        }

        @Override
        public CompletableFuture<Void> closed() {
            return new CompletableFuture<>();
        }
    }

    private final class Head extends Blocks implements AttachedVolume {
        private final Epoch epoch;

        Head(VolumeId volume, Epoch epoch) {
            super(volume);
            this.epoch = epoch;
        }

        @Override
        Content content() {
            if (image().accessTo(volume).held().noneMatch(held -> held.epoch().equals(epoch))) {
                throw new MirachException(ErrorCode.FENCED, "the attachment has ended");
            }
            return site.content(volume);
        }

        @Override
        public Epoch epoch() {
            return epoch;
        }

        @Override
        public CompletableFuture<MirachException> explanation() {
            throw new UnsupportedOperationException();
        }

        @Override
        public CompletableFuture<Void> detach() {
            return now(() -> site.log(new AccessCommand.Release(volume, epoch)))
                    .thenAccept(id -> {});
        }
    }

    private final class Sealed extends Blocks implements OpenSnapshot {
        private final long id;

        Sealed(VolumeId volume, long id) {
            super(volume);
            this.id = id;
        }

        @Override
        Content content() {
            return site.snapshot(volume, id);
        }

        @Override
        public long id() {
            return id;
        }

        @Override
        public void close() {}
    }
}
