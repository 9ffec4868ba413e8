package io.mirach.server.transport;

import io.mirach.model.trust.Caller;
import io.mirach.model.trust.Permission;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.cluster.Hello;
import io.mirach.tls.Authenticator;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Who answers which opcode, and what this node says of itself. Immutable; any thread. */
final class RequestRoutes {
    private static final RequestHandler OTHER_GENERATION =
            (caller, body) -> {
                body.release();
                return CompletableFuture.failedFuture(
                        new MirachException(
                                ErrorCode.NOT_LEADER, "this node follows another metadata group"));
            };

    // By opcode number: looked up once per request.
    private final RequestHandler[] byNumber;
    private final Opcode[] opcodes;
    private final Authenticator authenticator;
    private final CallerLimits limits;
    private final Supplier<Hello> hello;

    RequestRoutes(
            Map<Opcode, RequestHandler> handlers,
            Supplier<Hello> hello,
            Authenticator authenticator,
            CallerLimits limits) {
        if (handlers.containsKey(Opcode.HELLO) || handlers.containsKey(Opcode.PING)) {
            throw new IllegalArgumentException("HELLO and PING are answered by the server itself");
        }
        int highest = Arrays.stream(Opcode.values()).mapToInt(Opcode::number).max().orElse(0);
        this.byNumber = new RequestHandler[highest + 1];
        handlers.forEach((opcode, handler) -> byNumber[opcode.number()] = handler);
        this.limits = limits;
        this.opcodes = new Opcode[highest + 1];
        handlers.keySet().forEach(opcode -> opcodes[opcode.number()] = opcode);
        this.authenticator = authenticator;
        this.hello = hello;
    }

    /**
     * The routes for a peer. Nodes that follow different meta groups take no orders from each
     * other, and no map. They only tell each other which one they follow. Clients name no
     * generation.
     */
    RequestRoutes forPeer(Hello peer) {
        if (peer.metaGeneration().equals(hello().metaGeneration())) {
            return this;
        }
        Map<Opcode, RequestHandler> handlers = new EnumMap<>(Opcode.class);
        for (Opcode opcode : Opcode.values()) {
            boolean refused =
                    switch (opcode) {
                        case META_FOLLOWED, META_REMAINS -> false;
                        case GET_MAP -> peer.metaGeneration().isPresent();
                        default -> opcode.permission() == Permission.REPLICATE;
                    };
            handlerOf(opcode.number())
                    .ifPresent(
                            handler -> handlers.put(opcode, refused ? OTHER_GENERATION : handler));
        }
        return new RequestRoutes(handlers, hello, authenticator, limits);
    }

    Optional<RequestHandler> handlerOf(int opcode) {
        return opcode < byNumber.length ? Optional.ofNullable(byNumber[opcode]) : Optional.empty();
    }

    /** Why a caller gets no answer to an opcode that has a handler; empty if it gets one. */
    Optional<MirachException> refusal(Caller caller, int number) {
        Opcode opcode = opcodes[number];
        return caller.may(opcode.permission())
                ? Optional.empty()
                : Optional.of(authenticator.refusal(caller, opcode.permission(), opcode.name()));
    }

    Authenticator authenticator() {
        return authenticator;
    }

    /** Of a number that has a handler. */
    Opcode opcode(int number) {
        return opcodes[number];
    }

    CallerLimits limits() {
        return limits;
    }

    Hello hello() {
        return hello.get();
    }
}
