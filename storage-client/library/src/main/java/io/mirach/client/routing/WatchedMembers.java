package io.mirach.client.routing;

import io.mirach.client.routing.LeaderRouter.Target;
import io.mirach.client.transport.NodeConnections;
import io.mirach.model.PlacementGroupId;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.data.LeadsCodec;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * What an {@link AttemptWatch} needs of a group's router.
 *
 * @param id empty for the meta group
 */
@NullMarked
record WatchedMembers(
        Optional<PlacementGroupId> id,
        GroupAddresses addresses,
        NodeConnections connections,
        Duration timeout,
        Consumer<UUID> led,
        Consumer<String> doubted)
        implements AttemptWatch.Members {

    @Override
    public List<Target> targets() {
        return addresses.targets();
    }

    @Override
    public CompletableFuture<UUID> askWhetherLeads(String address) {
        Opcode opcode = id.isPresent() ? Opcode.LEADS : Opcode.LEADS_META;
        return connections
                .request(
                        address,
                        opcode,
                        id.map(LeadsCodec::encode).orElse(Unpooled.EMPTY_BUFFER),
                        timeout)
                .thenApply(LeadsCodec::decodeDataDir);
    }

    @Override
    public void ledBy(UUID dataDir) {
        led.accept(dataDir);
    }

    @Override
    public void doubt(String address) {
        doubted.accept(address);
    }
}
