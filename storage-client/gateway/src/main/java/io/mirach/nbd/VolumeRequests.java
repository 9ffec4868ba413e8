package io.mirach.nbd;

import io.mirach.client.Turns;
import io.mirach.client.VolumeIo;
import io.mirach.serving.SessionMemory;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Turns the requests of one session, once they have been checked, into calls of its volume. */
final class VolumeRequests implements SessionMemory.Needs<Request> {
    private final VolumeIo volume;
    private final HeaderStyle style;
    private final List<MetaContext> contexts;
    private final ByteBufAllocator allocator;

    /**
     * @param contexts that a BLOCK_STATUS is answered for, under ids from 1 on
     */
    VolumeRequests(
            VolumeIo volume,
            HeaderStyle style,
            List<MetaContext> contexts,
            ByteBufAllocator allocator) {
        this.volume = volume;
        this.style = style;
        this.contexts = contexts;
        this.allocator = allocator;
    }

    /**
     * Starts a request.
     *
     * @param payload of a WRITE, which this takes over; empty otherwise
     * @return completes with what the reply carries, which the caller owns, or with null
     */
    CompletableFuture<?> start(Request request, ByteBuf payload) {
        long offset = request.offsetBytes;
        long length = request.lengthBytes;
        if (length == 0 && request.type != NbdProtocol.CMD_FLUSH) {
            // Nothing to do, and nothing that a volume need care for.
            return CompletableFuture.completedFuture(
                    request.type == NbdProtocol.CMD_READ ? Unpooled.EMPTY_BUFFER : null);
        }
        return switch (request.type) {
            case NbdProtocol.CMD_READ -> volume.read(offset, (int) length);
            case NbdProtocol.CMD_WRITE -> volume.write(offset, payload);
            case NbdProtocol.CMD_FLUSH -> volume.flush();
            case NbdProtocol.CMD_TRIM -> volume.discard(offset, length);
            case NbdProtocol.CMD_CACHE -> Prefetch.run(volume, offset, length);
            case NbdProtocol.CMD_WRITE_ZEROES ->
                    volume.writeZeroes(offset, length, request.has(NbdProtocol.CMD_FLAG_NO_HOLE));
            case NbdProtocol.CMD_BLOCK_STATUS -> blockStatus(request);
            default -> throw new IllegalStateException(request.toString());
        };
    }

    @Override
    public long memoryBytes(Request request) {
        return request.memoryBytes(contexts.size());
    }

    @Override
    public Turns turns(Request request) {
        if (request.lengthBytes == 0) {
            return Turns.UNLIMITED;
        }
        return switch (request.type) {
            case NbdProtocol.CMD_READ, NbdProtocol.CMD_CACHE -> volume.readTurns();
            case NbdProtocol.CMD_WRITE, NbdProtocol.CMD_TRIM, NbdProtocol.CMD_WRITE_ZEROES ->
                    volume.writeTurns();
            default -> Turns.UNLIMITED;
        };
    }

    @Override
    public long turnBytes(Request request) {
        return switch (request.type) {
            case NbdProtocol.CMD_READ, NbdProtocol.CMD_WRITE, NbdProtocol.CMD_CACHE ->
                    memoryBytes(request);
            default ->
                    request.has(NbdProtocol.CMD_FLAG_NO_HOLE)
                            ? Math.min(request.lengthBytes, NbdProtocol.MAX_PAYLOAD_BYTES)
                            : 0;
        };
    }

    private CompletableFuture<ByteBuf> blockStatus(Request request) {
        int maxRuns =
                request.has(NbdProtocol.CMD_FLAG_REQ_ONE)
                        ? 1
                        : BlockStatus.maxRuns(contexts.size());
        List<CompletableFuture<MetaContext.Status>> answers = new ArrayList<>();
        for (MetaContext context : contexts) {
            answers.add(context.ask(volume, request.offsetBytes, request.lengthBytes, maxRuns));
        }
        return CompletableFuture.allOf(answers.toArray(CompletableFuture<?>[]::new))
                .thenApply(done -> encode(request, answers));
    }

    private ByteBuf encode(Request request, List<CompletableFuture<MetaContext.Status>> answers) {
        ByteBuf out = allocator.buffer();
        try {
            for (int i = 0; i < answers.size(); i++) {
                boolean last = i == answers.size() - 1;
                BlockStatus.encode(style, request, i + 1, answers.get(i).join(), last, out);
            }
            return out.retain();
        } finally {
            out.release();
        }
    }
}
