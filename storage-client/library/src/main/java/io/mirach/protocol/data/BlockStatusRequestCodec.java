package io.mirach.protocol.data;

import io.mirach.model.Block;
import io.mirach.model.BlockRange;
import io.mirach.model.Epoch;
import io.mirach.model.LayerId;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.protocol.Body;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * {@link BlockStatusRequest} as bytes.
 *
 * <pre>
 * u8  format (1)
 * u32 placement group
 * u64 volume, u64 epoch (0 for a snapshot), u64 layer
 * u64 first block, u64 block count (at least 1)
 * u32 most runs in the answer, 1 to {@link BlockStatusReply#MAX_RUNS}
 * u8  flags: bit 0: always set, as in a read, bit 1: compared with a snapshot, bit 2: names slots
 * u64 with bit 1: the snapshot
 * u64 with bit 2: the slots
 * </pre>
 */
public final class BlockStatusRequestCodec {
    private static final int FORMAT = 1;
    private static final int FLAG_STRICT = 1;
    private static final int FLAG_BASE = 2;
    private static final int FLAG_SLOTS = 4;
    static final int BYTES = 1 + 4 + 24 + 16 + 4 + 1;

    private BlockStatusRequestCodec() {}

    public static ByteBuf encode(BlockStatusRequest request, ByteBufAllocator allocator) {
        int flags =
                FLAG_STRICT
                        | (request.base().isPresent() ? FLAG_BASE : 0)
                        | (request.slotBits().isPresent() ? FLAG_SLOTS : 0);
        ByteBuf out =
                allocator
                        .directBuffer(BYTES + 2 * Long.BYTES)
                        .writeByte(FORMAT)
                        .writeInt(request.placementGroup().value())
                        .writeLong(request.volume().value())
                        .writeLong(IdentityFields.numberOf(request.epoch()))
                        .writeLong(request.layer().value())
                        .writeLong(request.range().firstBlock())
                        .writeLong(request.range().blockCount())
                        .writeInt(request.maxRuns())
                        .writeByte(flags);
        request.base().ifPresent(base -> out.writeLong(base.value()));
        request.slotBits().ifPresent(out::writeLong);
        return out;
    }

    /** Takes ownership of {@code body}. Fails with MALFORMED or UNSUPPORTED_VERSION. */
    public static BlockStatusRequest decode(ByteBuf body) {
        return Body.decode(body, FORMAT, BlockStatusRequestCodec::read);
    }

    /** As {@link ReadRequestCodec#replyBytesAtMost}, for the runs of the answer. */
    public static long replyBytesAtMost(ByteBuf body) {
        if (body.readableBytes() < BYTES) {
            return 0;
        }
        int maxRunsAt = body.readerIndex() + BYTES - 1 - Integer.BYTES;
        long runs = Math.min(body.getInt(maxRunsAt), body.getLong(maxRunsAt - Long.BYTES));
        return Math.max(0, Math.min(runs, BlockStatusReply.MAX_RUNS)) * 2 * Long.BYTES;
    }

    /** Whether a body of at least {@link #BYTES} names a snapshot behind them. */
    static boolean hasBase(ByteBuf body) {
        return (body.getByte(body.readerIndex() + BYTES - 1) & FLAG_BASE) != 0;
    }

    private static BlockStatusRequest read(ByteBuf in) {
        Body.require(
                in.readableBytes() >= BYTES - 1,
                "block status of " + in.readableBytes() + " bytes");
        PlacementGroupId group = IdentityFields.readPlacementGroup(in);
        VolumeId volume = new VolumeId(in.readLong());
        Optional<Epoch> epoch = IdentityFields.readEpoch(in);
        LayerId layer = new LayerId(in.readLong());
        BlockRange range = new BlockRange(in.readLong(), in.readLong());
        int maxRuns = in.readInt();
        int flags = in.readUnsignedByte();
        Body.require(
                (flags & ~(FLAG_STRICT | FLAG_BASE | FLAG_SLOTS)) == 0,
                "block status with flags " + flags);
        boolean hasBase = (flags & FLAG_BASE) != 0;
        boolean hasSlots = (flags & FLAG_SLOTS) != 0;
        Body.requireLeft(in, (hasBase ? Long.BYTES : 0) + (hasSlots ? Long.BYTES : 0));
        Optional<LayerId> base =
                hasBase ? Optional.of(new LayerId(in.readLong())) : Optional.empty();
        Body.require(
                maxRuns > 0 && maxRuns <= BlockStatusReply.MAX_RUNS,
                "block status of at most " + maxRuns + " runs");
        Body.require(
                range.blockCount() > 0 && range.endBlock() <= Volume.MAX_SIZE_BYTES / Block.BYTES,
                "block status of " + range);
        return new BlockStatusRequest(
                group,
                volume,
                epoch,
                layer,
                range,
                maxRuns,
                base,
                hasSlots ? OptionalLong.of(in.readLong()) : OptionalLong.empty());
    }
}
