package io.mirach.client;

import io.mirach.client.routing.ExtentMapper.Part;
import io.mirach.model.Block;
import io.mirach.model.BlockRange;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.VolumeKey;
import io.mirach.protocol.Checksum;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.data.ReadPosition;
import io.mirach.protocol.data.ReadReply;
import io.mirach.protocol.data.ReadReplyCodec;
import io.mirach.protocol.data.ReadRequest;
import io.mirach.protocol.data.ReadRequestCodec;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Reads the parts of a range: whole blocks are asked for, each one's checksum is verified, an
 * encrypted volume's sectors are decrypted, and what was not asked for is trimmed. Under a permit,
 * a near follower is asked first; whatever goes wrong there only sends the read to the leader.
 * Thread-safe.
 */
final class ReadParts {
    private final VolumeCalls calls;
    private final VolumeLife life;
    private final HeldPermits permits;
    private final OwnWrites ownWrites;
    private final ByteBudget budget;
    private final ByteBufAllocator allocator;

    ReadParts(VolumeCalls calls, SessionState state, ByteBufAllocator allocator) {
        this.calls = calls;
        this.life = calls.life();
        this.permits = state.permits;
        this.ownWrites = state.ownWrites;
        this.budget = state.budget;
        this.allocator = allocator;
    }

    /** Exactly the part's bytes; the caller owns the buffer, which may be read-only. */
    CompletableFuture<ByteBuf> read(Part part, Journey journey) {
        PendingRead read = new PendingRead(part);
        PlacementGroupId id = read.placementGroup();
        HeldPermits.InGroup group = permits.in(id);
        Optional<CompletableFuture<ByteBuf>> nearby =
                group.hasNearFollower() && calls.unwanted().isEmpty()
                        ? group.readNearby(
                                ownWrites.indexFor(part, id),
                                position -> read.encode(id, Optional.of(position)))
                        : Optional.empty();
        if (nearby.isEmpty()) {
            return calls.call(read, journey);
        }
        return nearby.get()
                .thenApply(read::decodeUnlessOvertaken)
                .exceptionallyCompose(
                        failure -> {
                            group.failedNearby(failure);
                            return calls.call(read, journey);
                        });
    }

    private final class PendingRead implements VolumeCalls.Request {
        private final Part part;
        private final BlockRange blocks;
        // Of the last attempt.
        private volatile boolean byPosition;
        private volatile boolean wasOvertaken;

        PendingRead(Part part) {
            this.part = part;
            this.blocks = BlockRange.covering(part.offsetBytes(), part.lengthBytes());
        }

        @Override
        public Opcode opcode() {
            return Opcode.READ;
        }

        @Override
        public long backlogBytes() {
            return budget.usedBytes();
        }

        @Override
        public PlacementGroupId placementGroup() {
            return life.volume().placementGroupOfExtent(part.extentIndex());
        }

        @Override
        public Optional<MirachException> abandoned() {
            return calls.unwanted();
        }

        @Override
        public ByteBuf encode() {
            PlacementGroupId id = placementGroup();
            return encode(
                    id,
                    wasOvertaken
                            ? Optional.empty()
                            : permits.in(id).atLeader(ownWrites.indexFor(part, id)));
        }

        /**
         * A replica may show a write before the leader does, and a later read would then go back.
         */
        @Override
        public boolean isOvertaken() {
            if (byPosition && ownWrites.indexFor(part, placementGroup()) == OwnWrites.UNDER_WAY) {
                wasOvertaken = true;
                return true;
            }
            return false;
        }

        private ByteBuf decodeUnlessOvertaken(ByteBuf body) {
            if (isOvertaken()) {
                body.release();
                throw new MirachException(ErrorCode.CONFLICT, "a write has overtaken the read");
            }
            return decode(body);
        }

        private ByteBuf encode(PlacementGroupId id, Optional<ReadPosition> position) {
            byPosition = position.isPresent();
            return ReadRequestCodec.encode(
                    new ReadRequest(
                            id,
                            life.volume().id(),
                            life.epoch(),
                            life.layer(),
                            blocks.firstBlock(),
                            (int) blocks.blockCount(),
                            position),
                    // An attachment has shown its key when it was granted.
                    life.epoch().isEmpty() ? life.keyTag() : VolumeKey.NO_TAG,
                    allocator);
        }

        @Override
        public ByteBuf decode(ByteBuf body) {
            ReadReply reply = ReadReplyCodec.decode(body);
            try {
                verify(reply);
                return life.cipher().isEmpty() || reply.crcs().length == 0
                        ? assemble(part.offsetBytes(), part.lengthBytes(), reply)
                        : decrypted(part, reply);
            } finally {
                reply.data().release();
            }
        }

        private void verify(ReadReply reply) {
            if (reply.blockCount() != blocks.blockCount()) {
                throw new MirachException(
                        ErrorCode.MALFORMED,
                        "asked for "
                                + blocks.blockCount()
                                + " blocks, was given "
                                + reply.blockCount());
            }
            ByteBuf data = reply.data();
            int[] crcs = reply.crcs();
            for (int i = 0; i < crcs.length; i++) {
                int index = data.readerIndex() + i * Block.BYTES;
                if (Checksum.of(data, index, Block.BYTES) != crcs[i]) {
                    throw new MirachException(
                            ErrorCode.CHECKSUM_MISMATCH,
                            "a block read at " + blocks + " was damaged on its way from the node");
                }
            }
        }
    }

    /** Borrows the reply. */
    private ByteBuf decrypted(Part part, ReadReply reply) {
        int mask = VolumeKey.SECTOR_BYTES - 1;
        int skipBytes = (int) (part.offsetBytes() & mask);
        long offsetBytes = part.offsetBytes() - skipBytes;
        ByteBuf stored =
                assemble(offsetBytes, (skipBytes + part.lengthBytes() + mask) & ~mask, reply);
        try {
            return life.cipher()
                    .orElseThrow()
                    .decrypt(offsetBytes, stored, allocator)
                    .slice(skipBytes, part.lengthBytes());
        } finally {
            stored.release();
        }
    }

    /** Borrows the reply. */
    private ByteBuf assemble(long offsetBytes, int lengthBytes, ReadReply reply) {
        ByteBuf data = reply.data();
        int skipBytes = (int) (offsetBytes & (Block.BYTES - 1));
        int presentCount = reply.crcs().length;
        if (presentCount == reply.blockCount()) {
            return data.slice(data.readerIndex() + skipBytes, lengthBytes).retain();
        }
        return presentCount == 0
                ? ZeroBytes.of(lengthBytes)
                : filled(reply, skipBytes, lengthBytes);
    }

    /** Blocks and holes mixed: a copy, since holes have no bytes to share. */
    private ByteBuf filled(ReadReply reply, int skipBytes, int lengthBytes) {
        ByteBuf result = allocator.directBuffer(lengthBytes, lengthBytes);
        ByteBuf data = reply.data();
        int readIndex = data.readerIndex();
        for (int i = 0; i < reply.blockCount(); i++) {
            boolean present = (reply.present()[i / Long.SIZE] & 1L << i % Long.SIZE) != 0;
            int from = i == 0 ? skipBytes : 0;
            int count = Math.min(Block.BYTES - from, result.writableBytes());
            if (present) {
                result.writeBytes(data, readIndex + from, count);
                readIndex += Block.BYTES;
            } else {
                result.writeZero(count);
            }
        }
        return result;
    }
}
