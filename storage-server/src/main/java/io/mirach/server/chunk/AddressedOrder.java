package io.mirach.server.chunk;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.mirach.protocol.Json;
import io.mirach.protocol.JsonBody;
import io.mirach.protocol.cluster.GroupOrder;
import io.netty.buffer.ByteBuf;
import java.util.Optional;
import java.util.UUID;

/**
 * An order as it travels to a placement group's leader.
 *
 * @param raftGroupId if present, only this Raft group may log the order. A recovery makes another
 *     one. It is one more field in the order's JSON.
 */
public record AddressedOrder(GroupOrder order, Optional<UUID> raftGroupId) {
    private record Address(Optional<UUID> raftGroupId) {}

    /** What {@link JsonBody} is to encode. */
    public Object message() {
        ObjectNode fields = Json.mapper().valueToTree(order);
        raftGroupId.ifPresent(id -> fields.put("raftGroupId", id.toString()));
        return fields;
    }

    /** Takes ownership of the body. */
    public static AddressedOrder decode(ByteBuf body) {
        try {
            return new AddressedOrder(
                    JsonBody.decode(body.retainedDuplicate(), GroupOrder.class),
                    JsonBody.decode(body.retainedDuplicate(), Address.class).raftGroupId());
        } finally {
            body.release();
        }
    }
}
