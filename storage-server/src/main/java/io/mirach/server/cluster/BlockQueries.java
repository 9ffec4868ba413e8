package io.mirach.server.cluster;

import io.mirach.client.routing.ClusterRouting;
import io.mirach.client.routing.RoutedRequest;
import io.mirach.model.Block;
import io.mirach.model.BlockRange;
import io.mirach.model.LayerId;
import io.mirach.model.SlotBits;
import io.mirach.model.Snapshot;
import io.mirach.model.Volume;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.data.BlockStatusReply;
import io.mirach.protocol.data.BlockStatusReplyCodec;
import io.mirach.protocol.data.BlockStatusRequest;
import io.mirach.protocol.data.BlockStatusRequestCodec;
import io.mirach.protocol.data.ReadReply;
import io.mirach.protocol.data.ReadReplyCodec;
import io.mirach.protocol.data.ReadRequest;
import io.mirach.protocol.data.ReadRequestCodec;
import io.mirach.protocol.scheduler.Scheduler;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Asks the placement groups of a volume about its blocks, without an attachment. Thread-safe; never
 * blocks.
 */
public final class BlockQueries {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    // Whoever looks at a volume does not want to wait for a group that has no majority.
    private static final Duration PEEK_TIMEOUT = Duration.ofSeconds(2);

    private final ClusterRouting routing;

    public BlockQueries(ClusterRouting routing) {
        this.routing = routing;
    }

    /**
     * The changes in a range, or in the beginning of it. Fails with STALE_LAYER, UNKNOWN_LAYER or
     * WRONG_PG if the map that the volume is from is too old.
     *
     * @param to a snapshot; empty for the head
     * @param range not beyond the end of {@code to}
     */
    public CompletableFuture<BlockStatusReply> changes(
            Volume volume, Snapshot from, Optional<Snapshot> to, BlockRange range, int maxRuns) {
        // Where the snapshot has nothing, whatever is there was added.
        long fromEnd = from.sizeBytes() / Block.BYTES;
        boolean isBehind = range.firstBlock() >= fromEnd;
        long end = isBehind ? range.endBlock() : Math.min(range.endBlock(), fromEnd);
        BlockRange asked = new BlockRange(range.firstBlock(), end - range.firstBlock());
        LayerId version = to.map(s -> new LayerId(s.id())).orElse(volume.head());
        Optional<LayerId> base = isBehind ? Optional.empty() : Optional.of(new LayerId(from.id()));
        List<CompletableFuture<BlockStatusReply>> answers = new ArrayList<>();
        for (var held : SlotBits.byGroup(volume.slots(), volume.extentBytes(), asked).entrySet()) {
            answers.add(
                    ask(
                            new BlockStatusRequest(
                                    held.getKey(),
                                    volume.id(),
                                    Optional.empty(),
                                    version,
                                    asked,
                                    maxRuns,
                                    base,
                                    OptionalLong.of(held.getValue()))));
        }
        return CompletableFuture.allOf(answers.toArray(CompletableFuture<?>[]::new))
                .thenApply(
                        done ->
                                BlockStatusReply.merge(
                                        asked,
                                        maxRuns,
                                        answers.stream().map(Scheduler::join).toList()));
    }

    /**
     * Whole blocks of the head, within one extent; zeroes beyond its end. Fails as {@link #changes}
     * does.
     */
    public CompletableFuture<ByteBuffer> peek(Volume volume, long offsetBytes, int lengthBytes) {
        ReadRequest request =
                new ReadRequest(
                        volume.placementGroupOfExtent(offsetBytes / volume.extentBytes()),
                        volume.id(),
                        Optional.empty(),
                        volume.head(),
                        offsetBytes / Block.BYTES,
                        (int) Math.min(lengthBytes, volume.sizeBytes() - offsetBytes) / Block.BYTES,
                        Optional.empty());
        return routing.placementGroup(request.placementGroup())
                .call(
                        new Query(
                                Opcode.PEEK,
                                () -> ReadRequestCodec.encode(request, ByteBufAllocator.DEFAULT)),
                        PEEK_TIMEOUT)
                .thenApply(body -> withHoles(ReadReplyCodec.decode(body), lengthBytes));
    }

    private static ByteBuffer withHoles(ReadReply reply, int lengthBytes) {
        byte[] bytes = new byte[lengthBytes];
        try {
            BitSet.valueOf(reply.present()).stream()
                    .forEach(
                            block ->
                                    reply.data()
                                            .readBytes(bytes, block * Block.BYTES, Block.BYTES));
        } finally {
            reply.data().release();
        }
        return ByteBuffer.wrap(bytes);
    }

    private CompletableFuture<BlockStatusReply> ask(BlockStatusRequest request) {
        return routing.placementGroup(request.placementGroup())
                .call(
                        new Query(
                                Opcode.BLOCK_STATUS,
                                () ->
                                        BlockStatusRequestCodec.encode(
                                                request, ByteBufAllocator.DEFAULT)),
                        TIMEOUT)
                .thenApply(BlockStatusReplyCodec::decode);
    }

    private record Query(Opcode opcode, Supplier<ByteBuf> body) implements RoutedRequest {
        @Override
        public ByteBuf encode() {
            return body.get();
        }
    }
}
