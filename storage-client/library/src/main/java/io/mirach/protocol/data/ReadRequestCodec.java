package io.mirach.protocol.data;

import io.mirach.model.Block;
import io.mirach.model.Epoch;
import io.mirach.model.LayerId;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeKey;
import io.mirach.protocol.Body;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.Optional;

/**
 * {@link ReadRequest} as bytes.
 *
 * <pre>
 * u8  format (1)
 * u32 placement group
 * u64 volume, u64 epoch (0 for a snapshot), u64 layer
 * u64 first block
 * u32 block count, 1 to 256
 * u8  flags: bit 0: always set, or release 0.6.0 would rely on its read lease,
 *      bit 1: of a snapshot, by a sender that follows moving slots,
 *      bit 2: a tag follows, bit 3: a position follows, bit 4: it is that of a follower
 * u64 the tag of the data key, for a snapshot of an encrypted volume; see {@link VolumeKey#tag}
 * uuid Raft group, uuid data dir, u64 index: the {@link ReadPosition}
 * </pre>
 */
public final class ReadRequestCodec {
    private static final int FORMAT = 1;
    private static final int FLAG_STRICT = 1;
    private static final int FLAG_FOLLOWS = 2;
    private static final int FLAG_KEYED = 4;
    private static final int FLAG_POSITION = 8;
    private static final int FLAG_OF_FOLLOWER = 16;
    private static final int BYTES = 1 + 4 + 24 + 8 + 4 + 1;
    private static final int POSITION_BYTES = 16 + 16 + 8;

    private ReadRequestCodec() {}

    public static ByteBuf encode(ReadRequest request, ByteBufAllocator allocator) {
        return encode(request, VolumeKey.NO_TAG, allocator);
    }

    public static ByteBuf encode(ReadRequest request, long keyTag, ByteBufAllocator allocator) {
        boolean keyed = keyTag != VolumeKey.NO_TAG;
        ReadPosition position = request.position().orElse(null);
        ByteBuf body =
                allocator
                        .directBuffer(BYTES + Long.BYTES + POSITION_BYTES)
                        .writeByte(FORMAT)
                        .writeInt(request.placementGroup().value())
                        .writeLong(request.volume().value())
                        .writeLong(IdentityFields.numberOf(request.epoch()))
                        .writeLong(request.layer().value())
                        .writeLong(request.firstBlock())
                        .writeInt(request.blockCount())
                        .writeByte(
                                FLAG_STRICT
                                        | (request.epoch().isEmpty() ? FLAG_FOLLOWS : 0)
                                        | (keyed ? FLAG_KEYED : 0)
                                        | (position != null ? FLAG_POSITION : 0)
                                        | (position != null && position.ofFollower()
                                                ? FLAG_OF_FOLLOWER
                                                : 0));
        if (keyed) {
            body.writeLong(keyTag);
        }
        if (position != null) {
            IdentityFields.write(body, position.raftGroup());
            IdentityFields.write(body, position.dataDir());
            body.writeLong(position.index());
        }
        return body;
    }

    /** The tag that this body carries, if any. Moves no index. */
    public static long keyTag(ByteBuf body) {
        return body.isReadable(BYTES + Long.BYTES)
                        && (body.getByte(body.readerIndex() + BYTES - 1) & FLAG_KEYED) != 0
                ? body.getLong(body.readerIndex() + BYTES)
                : VolumeKey.NO_TAG;
    }

    /** Takes ownership of {@code body}. Fails with MALFORMED or UNSUPPORTED_VERSION. */
    public static ReadRequest decode(ByteBuf body) {
        return Body.decode(body, FORMAT, ReadRequestCodec::read);
    }

    /**
     * The most bytes of blocks that the answer to this body can hold, so that a server may charge
     * for them before it reads. Moves no index; 0 for a body that is not a read.
     */
    public static int replyBytesAtMost(ByteBuf body) {
        if (!body.isReadable(BYTES)) {
            return 0;
        }
        int blockCount = body.getInt(body.readerIndex() + BYTES - 1 - Integer.BYTES);
        return Math.max(0, Math.min(blockCount, ReadRequest.MAX_BLOCKS)) * Block.BYTES;
    }

    /**
     * Whether this reads a snapshot for a client older than 0.6.0, which would ask a slot's former
     * group for ever. Moves no index.
     */
    public static boolean ignoresMoves(ByteBuf body) {
        int start = body.readerIndex();
        return body.readableBytes() == BYTES
                && body.getLong(start + 1 + Integer.BYTES + Long.BYTES) == 0
                && (body.getByte(start + BYTES - 1) & FLAG_FOLLOWS) == 0;
    }

    private static ReadRequest read(ByteBuf in) {
        PlacementGroupId group = IdentityFields.readPlacementGroup(in);
        VolumeId volume = new VolumeId(in.readLong());
        Optional<Epoch> epoch = IdentityFields.readEpoch(in);
        LayerId layer = new LayerId(in.readLong());
        long firstBlock = in.readLong();
        int blockCount = in.readInt();
        int flags = in.readUnsignedByte();
        boolean keyed = (flags & FLAG_KEYED) != 0;
        boolean placed = (flags & FLAG_POSITION) != 0;
        int known =
                FLAG_STRICT
                        | FLAG_FOLLOWS
                        | FLAG_KEYED
                        | (placed ? FLAG_POSITION | FLAG_OF_FOLLOWER : 0);
        Body.require((flags & ~known) == 0, "read with flags %s", flags);
        in.skipBytes(keyed ? Long.BYTES : 0);
        Optional<ReadPosition> position =
                placed
                        ? Optional.of(
                                new ReadPosition(
                                        IdentityFields.readUuid(in),
                                        IdentityFields.readUuid(in),
                                        in.readLong(),
                                        (flags & FLAG_OF_FOLLOWER) != 0))
                        : Optional.empty();
        Body.require(
                blockCount > 0 && blockCount <= ReadRequest.MAX_BLOCKS,
                "read of %s blocks",
                blockCount);
        Body.require(
                firstBlock >= 0 && firstBlock <= Volume.MAX_SIZE_BYTES / Block.BYTES - blockCount,
                "read at block %s",
                firstBlock);
        return new ReadRequest(group, volume, epoch, layer, firstBlock, blockCount, position);
    }
}
