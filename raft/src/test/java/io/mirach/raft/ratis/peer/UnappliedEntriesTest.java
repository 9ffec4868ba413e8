package io.mirach.raft.ratis.peer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.netty.channel.DefaultEventLoop;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class UnappliedEntriesTest {
    private static final UUID GROUP = new UUID(1, 1);
    private static final UUID OTHER = new UUID(1, 2);

    private final DefaultEventLoop loop = new DefaultEventLoop();
    private final UnappliedEntries entries = new UnappliedEntries(loop, () -> 100);
    private final Follower follower = new Follower();
    private final Follower other = new Follower();

    private static final class Follower implements UnappliedEntries.Replica {
        private volatile long applied;
        private volatile long committed = Long.MAX_VALUE;

        @Override
        public long applied() {
            return applied;
        }

        @Override
        public long committed() {
            return committed;
        }
    }

    @AfterEach
    void close() {
        loop.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }

    private CompletableFuture<Void> received(long index, long bytes) {
        return entries.received(GROUP, follower, index, index, bytes);
    }

    @Test
    void leaderWaitsWhileTooMuchIsNotApplied() {
        assertThat(received(1, 60)).isDone();
        assertThat(received(2, 40)).isDone();
        CompletableFuture<Void> third = received(3, 1);
        CompletableFuture<Void> fourth = received(4, 1);
        assertThat(third).isNotDone();
        assertThat(fourth).isNotDone();
        follower.applied = 1;
        await().until(() -> third.isDone() && fourth.isDone());
        assertThat(received(5, 1)).isDone();
    }

    @Test
    void whatIsNotCommittedIsNotWaitedFor() {
        follower.committed = 0;
        assertThat(received(1, 200)).isDone();
        follower.committed = 1;
        CompletableFuture<Void> second = received(2, 1);
        assertThat(second).isNotDone();
        follower.applied = 1;
        await().until(second::isDone);
    }

    @Test
    void entriesThatAreSentAgainCountOnce() {
        for (int times = 0; times < 10; times++) {
            assertThat(received(1, 40)).isDone();
            assertThat(received(2, 40)).isDone();
        }
    }

    @Test
    void groupWithLittleDoesNotWaitForOneWithMuch() {
        assertThat(received(1, 90)).isDone();
        assertThat(entries.received(OTHER, other, 1, 1, 20)).isDone();
        CompletableFuture<Void> second = received(2, 1);
        assertThat(second).isNotDone();
        assertThat(entries.received(OTHER, other, 2, 2, 20)).isDone();
        // As a group that is closed.
        follower.applied = Long.MAX_VALUE;
        await().until(second::isDone);
    }
}
