package io.mirach.server.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.client.transport.EventLoops;
import io.mirach.client.transport.NodeAddress;
import io.mirach.client.transport.NodeConnections;
import io.mirach.client.transport.TransportConfig;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.cluster.WriteGate;
import io.mirach.raft.ReadLease;
import io.mirach.tls.Authenticator;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class LeaseChannelTest {
    private static final UUID CLUSTER = new UUID(1, 1);

    private final EventLoops loops = EventLoops.start("test-io", 2);
    private final NodeConnections connections =
            new NodeConnections(loops, TransportConfig.DEFAULT, "test", () -> Optional.of(CLUSTER));
    private NativeServer server;

    @AfterEach
    void stop() {
        connections.close();
        server.close();
        loops.close();
    }

    @Test
    void leaseClaimsTravelAndOnlyHeldGroupsAreConfirmed() throws IOException {
        UUID mine = new UUID(5, 5);
        UUID other = new UUID(6, 6);
        UUID group = new UUID(9, 9);
        List<ReadLease.Claim> seen = new ArrayList<>();
        ReadLease lease =
                new ReadLease() {
                    @Override
                    public Set<UUID> confirm(UUID from, List<Claim> asked) {
                        seen.addAll(asked);
                        return from.equals(other) ? Set.of(group) : Set.of();
                    }

                    @Override
                    public void noLeasesHold() {}
                };
        RequestHandler handler =
                LeaseChannel.handler(
                        dir -> dir.equals(mine) ? Optional.of(lease) : Optional.empty(),
                        dir -> dir.equals(mine) ? WriteGate.FULL : WriteGate.OPEN,
                        UnpooledByteBufAllocator.DEFAULT);
        server =
                NativeServer.start(
                        NativeServerConfig.at(NodeAddress.parse("127.0.0.1:0")),
                        loops,
                        Map.of(Opcode.LEASE_CLAIMS, handler),
                        "node-1",
                        () -> Optional.of(CLUSTER),
                        Authenticator.open());
        List<String> room = new CopyOnWriteArrayList<>();
        LeaseChannel channel =
                new LeaseChannel(
                        connections,
                        dir ->
                                dir.equals(other)
                                        ? Optional.empty()
                                        : Optional.of(server.address().toString()),
                        (dir, groups, gate) -> room.add(dir + " " + groups.size() + " " + gate),
                        UnpooledByteBufAllocator.DEFAULT);
        var claims = List.of(new ReadLease.Claim(group, 3), new ReadLease.Claim(other, 4));
        assertThat(channel.ask(other, mine, claims).join()).containsExactly(group);
        assertThat(seen).isEqualTo(claims);
        assertThat(channel.ask(mine, group, claims).join()).isEmpty();
        assertThat(channel.ask(mine, other, claims)).isCompletedExceptionally();
        assertThat(room).containsExactly(mine + " 2 FULL", group + " 2 OPEN");
    }
}
