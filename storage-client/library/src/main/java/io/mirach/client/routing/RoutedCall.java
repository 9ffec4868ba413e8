package io.mirach.client.routing;

import io.mirach.protocol.MirachException;
import io.mirach.protocol.scheduler.Scheduler;
import io.netty.buffer.ByteBuf;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A request in a {@link LeaderRouter}, over all its attempts. Changed only by the thread that has
 * it in hand.
 */
@NullMarked
final class RoutedCall {
    final RoutedRequest request;
    final long begunNanos = Scheduler.nanoTime();
    final long deadlineNanos;
    final boolean hasDeadline;
    final CompletableFuture<ByteBuf> result = new CompletableFuture<>();
    // Counts attempts begun and ended: odd while one is on its way.
    final AtomicInteger attemptEdges = new AtomicInteger();
    int quickTries;
    int rounds;
    @Nullable MirachException lastFailure;
    // Without one, it retries on its own after back pressure.
    Optional<CongestionWindow.Ticket> ticket = Optional.empty();

    RoutedCall(RoutedRequest request, Duration deadline) {
        this.request = request;
        this.hasDeadline = !deadline.isZero();
        this.deadlineNanos = begunNanos + deadline.toNanos();
    }

    Optional<UUID> leaderHint() {
        return lastFailure == null ? Optional.empty() : lastFailure.leaderHint();
    }

    void leaveWindow() {
        ticket.ifPresent(CongestionWindow.Ticket::leave);
    }

    long leftNanos() {
        return hasDeadline ? deadlineNanos - Scheduler.nanoTime() : Long.MAX_VALUE;
    }
}
