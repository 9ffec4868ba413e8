package io.mirach.protocol.data;

import io.mirach.model.VolumeId;
import io.mirach.protocol.Body;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;

/**
 * The bodies of GET_PERMIT and RETURN_PERMIT. Decoders take ownership, and fail with MALFORMED or
 * UNSUPPORTED_VERSION.
 *
 * <pre>
 * request: u8 format (1), u32 placement group, u64 volume, u64 epoch (0 for a snapshot)
 * reply:   empty without a permit, else
 *          u8 format (1), uuid Raft group, u64 floor, uuid leader, uuid of each follower
 * </pre>
 */
@NullMarked
public final class PermitCodec {
    private static final int FORMAT = 1;

    private PermitCodec() {}

    public static ByteBuf encode(Permit.Reader reader) {
        return Unpooled.buffer()
                .writeByte(FORMAT)
                .writeInt(reader.placementGroup().value())
                .writeLong(reader.volume().value())
                .writeLong(IdentityFields.numberOf(reader.epoch()));
    }

    public static Permit.Reader decodeReader(ByteBuf body) {
        return Body.decode(
                body,
                FORMAT,
                in ->
                        new Permit.Reader(
                                IdentityFields.readPlacementGroup(in),
                                new VolumeId(in.readLong()),
                                IdentityFields.readEpoch(in)));
    }

    public static ByteBuf encode(Permit permit) {
        ByteBuf out = Unpooled.buffer().writeByte(FORMAT);
        IdentityFields.write(out, permit.raftGroup());
        out.writeLong(permit.floor());
        IdentityFields.write(out, permit.leader());
        permit.followers().forEach(follower -> IdentityFields.write(out, follower));
        return out;
    }

    public static Optional<Permit> decodePermit(ByteBuf body) {
        if (!body.isReadable()) {
            body.release();
            return Optional.empty();
        }
        return Optional.of(Body.decode(body, FORMAT, PermitCodec::readPermit));
    }

    private static Permit readPermit(ByteBuf in) {
        UUID raftGroup = IdentityFields.readUuid(in);
        long floor = in.readLong();
        UUID leader = IdentityFields.readUuid(in);
        List<UUID> followers = new ArrayList<>();
        while (in.isReadable()) {
            followers.add(IdentityFields.readUuid(in));
        }
        return new Permit(raftGroup, floor, leader, followers);
    }
}
