package io.mirach.protocol.data;

import io.mirach.model.PlacementGroupId;
import io.mirach.protocol.Body;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;

/**
 * The bodies of LEADS: a placement group's u32 id, and the 16 bytes of the data dir that leads it.
 * Decoders take ownership, and fail with MALFORMED.
 */
@NullMarked
public final class LeadsCodec {
    private LeadsCodec() {}

    public static ByteBuf encode(PlacementGroupId group) {
        return Unpooled.copyInt(group.value());
    }

    public static PlacementGroupId decodeGroup(ByteBuf body) {
        try {
            Body.require(body.readableBytes() >= Integer.BYTES, "no placement group");
            int id = body.readInt();
            Body.require(id > 0, "no placement group");
            return new PlacementGroupId(id);
        } finally {
            body.release();
        }
    }

    public static ByteBuf encode(UUID dataDir) {
        return Unpooled.copyLong(
                dataDir.getMostSignificantBits(), dataDir.getLeastSignificantBits());
    }

    public static UUID decodeDataDir(ByteBuf body) {
        try {
            Body.require(body.readableBytes() >= 2 * Long.BYTES, "no data dir");
            return new UUID(body.readLong(), body.readLong());
        } finally {
            body.release();
        }
    }
}
