package io.mirach.server.transport;

import io.mirach.client.transport.NodeAddress;
import io.mirach.protocol.Frame;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.cluster.Hello;
import io.mirach.server.simulation.world.Network;
import io.mirach.tls.Authenticator;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** A node's real routes on a simulated network. */
public final class SimulatedRoutes {
    private SimulatedRoutes() {}

    public static Network.Server of(
            NodeAddress address,
            Map<Opcode, RequestHandler> handlers,
            Supplier<Hello> hello,
            Authenticator authenticator) {
        RequestRoutes routes =
                new RequestRoutes(
                        handlers,
                        hello,
                        authenticator,
                        new CallerLimits(NativeServerConfig.at(address)));
        Map<Optional<Long>, RequestRoutes> byGeneration = new HashMap<>();
        return (opcode, generation) ->
                opcode == Opcode.PING
                        ? (caller, body) -> CompletableFuture.completedFuture(body)
                        : byGeneration
                                .computeIfAbsent(
                                        generation,
                                        any ->
                                                routes.forPeer(
                                                        new Hello(
                                                                Frame.PROTOCOL_VERSION,
                                                                Optional.empty(),
                                                                "peer",
                                                                Optional.empty(),
                                                                generation)))
                                .handlerOf(opcode.number())
                                .orElseThrow();
    }
}
