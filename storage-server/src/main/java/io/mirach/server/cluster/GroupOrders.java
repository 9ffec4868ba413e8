package io.mirach.server.cluster;

import io.mirach.client.routing.ClusterRouting;
import io.mirach.client.routing.RoutedRequest;
import io.mirach.model.PlacementGroupId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.JsonBody;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.cluster.GroupOrder;
import io.mirach.server.chunk.AddressedOrder;
import io.mirach.server.chunk.HeldVolumes;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/** Gives orders to placement groups' leaders, whoever they are. Thread-safe; never blocks. */
public final class GroupOrders {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final ClusterRouting routing;

    public GroupOrders(ClusterRouting routing) {
        this.routing = routing;
    }

    /** Completes once the order is applied at the leader. It may be logged more than once. */
    public CompletableFuture<Void> log(GroupOrder order) {
        return log(new AddressedOrder(order, Optional.empty()), () -> true);
    }

    /** Likewise, but fails with CONFLICT if a recovery has replaced that Raft group. */
    public CompletableFuture<Void> log(GroupOrder order, UUID raftGroupId) {
        return log(order, raftGroupId, () -> true);
    }

    /** Likewise, but gives up with STALE_MAP once it is not wanted. */
    public CompletableFuture<Void> log(GroupOrder order, UUID raftGroupId, BooleanSupplier wanted) {
        return log(new AddressedOrder(order, Optional.of(raftGroupId)), wanted);
    }

    private CompletableFuture<Void> log(AddressedOrder sent, BooleanSupplier wanted) {
        return call(sent.order().placementGroup(), Opcode.GROUP_ORDER, sent.message(), wanted)
                .thenAccept(ByteBuf::release);
    }

    /** What a group holds, with all that it has acknowledged. */
    public CompletableFuture<HeldVolumes> volumes(HeldVolumes.Query query) {
        return call(query.group(), Opcode.LIST_VOLUMES, query, () -> true)
                .thenApply(body -> JsonBody.decode(body, HeldVolumes.class));
    }

    /** Sends a message as JSON, for as long as it is wanted. The caller owns the reply. */
    public CompletableFuture<ByteBuf> call(
            PlacementGroupId group, Opcode opcode, Object message, BooleanSupplier wanted) {
        RoutedRequest request =
                new RoutedRequest() {
                    @Override
                    public Opcode opcode() {
                        return opcode;
                    }

                    @Override
                    public ByteBuf encode() {
                        return JsonBody.encode(message, ByteBufAllocator.DEFAULT);
                    }

                    @Override
                    public Optional<MirachException> abandoned() {
                        return wanted.getAsBoolean()
                                ? Optional.empty()
                                : Optional.of(
                                        new MirachException(
                                                ErrorCode.STALE_MAP,
                                                group + " is not needed any more"));
                    }
                };
        return routing.placementGroup(group).call(request, TIMEOUT);
    }
}
