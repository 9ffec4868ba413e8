package io.mirach.client.routing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.client.routing.LeaderRouter.Target;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.FutureFailure;
import io.mirach.protocol.scheduler.Scheduler;
import io.netty.buffer.ByteBuf;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class AttemptWatchTest implements AttemptWatch.Members {
    private static final Target FIRST = new Target(new UUID(0, 1), "first");
    private static final Target SECOND = new Target(new UUID(0, 2), "second");

    @AutoClose("shutdownNow")
    private final ScheduledExecutorService timer = Scheduler.timer("test");

    private final Set<String> doubted = ConcurrentHashMap.newKeySet();
    private final AtomicInteger answers = new AtomicInteger();
    private volatile List<Target> leading = List.of();
    private volatile UUID told;

    @Override
    public List<Target> targets() {
        return List.of(FIRST, SECOND);
    }

    @Override
    public CompletableFuture<UUID> askWhetherLeads(String address) {
        answers.incrementAndGet();
        return leading.stream()
                .filter(target -> target.address().equals(address))
                .map(target -> CompletableFuture.completedFuture(target.dataDir()))
                .findFirst()
                .orElseGet(() -> CompletableFuture.failedFuture(new IllegalStateException()));
    }

    @Override
    public void ledBy(UUID dataDir) {
        told = dataDir;
    }

    @Override
    public void doubt(String address) {
        doubted.add(address);
    }

    private CompletableFuture<ErrorCode> sendToFirst(Duration timeout) {
        AttemptWatch watch = new AttemptWatch(this, timer);
        CompletableFuture<ByteBuf> reply = new CompletableFuture<>();
        AttemptWatch.Attempt attempt = watch.sent(FIRST, Scheduler.nanoTime(), timeout, reply);
        return reply.handle(
                (body, failure) -> {
                    watch.ended(attempt);
                    return FutureFailure.named(failure).code();
                });
    }

    @Test
    void aRequestAtASilentLeaderEndsOnceAnotherMemberLeads() {
        CompletableFuture<ErrorCode> end = sendToFirst(Duration.ofHours(1));
        await().until(() -> answers.get() >= 6);
        assertThat(end).isNotDone();
        assertThat(doubted).containsExactly("first");

        leading = List.of(SECOND);
        await().until(end::isDone);
        assertThat(end).isCompletedWithValue(ErrorCode.TIMEOUT);
        assertThat(told).isEqualTo(SECOND.dataDir());
    }

    @Test
    void aRequestThatIsQueuedAtTheLeaderOutlastsItsTimeout() {
        leading = List.of(FIRST);
        CompletableFuture<ErrorCode> end = sendToFirst(Duration.ofMillis(10));
        await().until(() -> answers.get() >= 6);
        assertThat(end).isNotDone();
    }

    @Test
    void withoutAWordFromAnybodyItsTimeoutCounts() {
        CompletableFuture<ErrorCode> end = sendToFirst(Duration.ofMillis(10));
        await().until(end::isDone);
        assertThat(told).isNull();
    }
}
