package io.mirach.server.telemetry;

import com.codahale.metrics.Counter;
import com.codahale.metrics.Timer;
import io.mirach.metrics.Metrics;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.FutureFailure;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.transport.RequestHandler;
import io.netty.buffer.ByteBuf;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/** Counts native requests by opcode and outcome, and how long they take. Thread-safe. */
public final class RequestMetrics {
    private final Metrics metrics;

    RequestMetrics(Metrics metrics) {
        this.metrics = metrics;
    }

    /** One opcode's; keeps what the labels stand for, whose lookup would cost each request. */
    private final class Measured {
        private final Opcode opcode;
        private final Map<ErrorCode, Counter> byOutcome = new ConcurrentHashMap<>();
        // Set by the first request, so that what never comes is not shown.
        private volatile Timer duration;

        Measured(Opcode opcode) {
            this.opcode = opcode;
        }

        void count(ErrorCode outcome, long nanos) {
            Counter count = byOutcome.get(outcome);
            if (count == null) {
                count =
                        metrics.counter(
                                "mirach_requests_total",
                                "Native requests answered.",
                                "opcode",
                                opcode.name(),
                                "code",
                                outcome.name());
                byOutcome.put(outcome, count);
            }
            count.inc();
            Timer mine = duration;
            if (mine == null) {
                mine =
                        metrics.timer(
                                "mirach_request_duration_seconds",
                                "Time until a native request was answered.",
                                "opcode",
                                opcode.name());
                duration = mine;
            }
            mine.update(nanos, TimeUnit.NANOSECONDS);
        }
    }

    /** The same handler, measured. */
    public RequestHandler measured(Opcode opcode, RequestHandler handler) {
        Measured measured = new Measured(opcode);
        return (caller, body) -> {
            long begun = Scheduler.nanoTime();
            CompletableFuture<ByteBuf> answer;
            try {
                answer = handler.handle(caller, body);
            } catch (RuntimeException e) {
                measured.count(outcome(e), Scheduler.nanoTime() - begun);
                throw e;
            }
            answer.whenComplete(
                    (reply, failure) ->
                            measured.count(outcome(failure), Scheduler.nanoTime() - begun));
            return answer;
        };
    }

    private static ErrorCode outcome(Throwable failure) {
        if (failure == null) {
            return ErrorCode.OK;
        }
        Throwable cause = FutureFailure.cause(failure);
        return cause instanceof MirachException known ? known.code() : ErrorCode.INTERNAL;
    }
}
