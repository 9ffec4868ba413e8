package io.mirach.server.transport;

import io.mirach.model.trust.Caller;
import io.mirach.protocol.Frame;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.cluster.Hello;
import io.mirach.tls.Authenticator;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;

/** Who answers which opcode, and what this node says of itself. Immutable; any thread. */
final class RequestRoutes {
    // By opcode number: looked up once per request.
    private final RequestHandler[] byNumber;
    private final Opcode[] opcodes;
    private final Authenticator authenticator;
    private final CallerLimits limits;
    private final String self;
    private final Supplier<Optional<UUID>> clusterId;

    RequestRoutes(
            Map<Opcode, RequestHandler> handlers,
            String self,
            Supplier<Optional<UUID>> clusterId,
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
        this.self = self;
        this.clusterId = clusterId;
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
        return new Hello(Frame.PROTOCOL_VERSION, clusterId.get(), self);
    }
}
