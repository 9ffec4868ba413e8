package io.mirach.serving;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.client.Turns;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class SessionMemoryTest {
    private static final int MIB = 1 << 20;

    private final MemoryBudget budget = new MemoryBudget(128 * MIB, 128 * MIB);

    /** Its requests are all of one size, and never end. */
    private final class Guest implements SessionMemory.Needs<Reservation>, Turns {
        private final SessionMemory<Reservation> memory =
                new SessionMemory<>(budget, 64 * MIB, this, () -> this.wakeUps++);
        private final long requestBytes;
        private final boolean throttled;
        private int wakeUps;
        private CompletableFuture<Void> turn = new CompletableFuture<>();

        Guest(long requestBytes, boolean throttled) {
            this.requestBytes = requestBytes;
            this.throttled = throttled;
        }

        /** Returns how many requests were admitted. */
        int flood() {
            int admitted = 0;
            while (admitted < 1024 && memory.reserve(new Reservation() {})) {
                admitted++;
            }
            return admitted;
        }

        @Override
        public long memoryBytes(Reservation request) {
            return requestBytes;
        }

        @Override
        public Turns turns(Reservation request) {
            return this;
        }

        @Override
        public long turnBytes(Reservation request) {
            return requestBytes;
        }

        @Override
        public boolean tryTake(long bytes) {
            return !throttled;
        }

        @Override
        public CompletableFuture<Void> take(long bytes) {
            turn = new CompletableFuture<>();
            return turn;
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 4096, MIB, 32 * MIB})
    void anyNumberOfThrottledGuestsLeavesMemoryForOthers(int requestBytes) {
        for (int i = 0; i < 4000; i++) {
            new Guest(requestBytes, true).flood();
        }
        assertThat(budget.freeBytes()).isEqualTo(128 * MIB);
        assertThat(new Guest(MIB, false).flood()).isGreaterThanOrEqualTo(12);
    }

    @Test
    void aThrottledRequestGetsMemoryWithItsTurn() {
        Guest guest = new Guest(32 * MIB, true);
        assertThat(guest.flood()).isZero();
        guest.turn.complete(null);
        assertThat(guest.flood()).isOne();
    }

    @ParameterizedTest
    @CsvSource({"3, 1048576, 32", "100, 1048576, 4", "1000, 65536, 32"})
    void stalledGuestsLeaveMemoryForALargeRequest(int guests, int requestBytes, int largeMib) {
        for (int i = 0; i < guests; i++) {
            assertThat(new Guest(requestBytes, false).flood()).isPositive();
        }
        assertThat(new Guest((long) largeMib * MIB, false).flood()).isPositive();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRequestQueuedForAStalledPoolBorrowsWhatOthersReturn(boolean leaves) {
        for (int i = 0; i < 5; i++) {
            new Guest(32 * MIB, false).flood();
        }
        assertThat(budget.freeBytes()).isZero();
        long othersBytes = 0;
        while (budget.tryLend(MIB, 0)) {
            othersBytes += MIB;
        }
        Guest guest = new Guest(4 * MIB, false);
        Reservation request = new Reservation() {};
        assertThat(guest.memory.reserve(request)).isFalse();

        budget.giveBack(MIB);
        assertThat(guest.wakeUps).isZero();
        budget.giveBack(othersBytes - MIB);
        assertThat(guest.wakeUps).isOne();

        if (leaves) {
            guest.memory.cancel();
        } else {
            assertThat(guest.memory.reserve(request)).isTrue();
            assertThat(budget.lendableBytes()).isEqualTo(124 * MIB);
            guest.memory.release(request);
        }
        assertThat(budget.lendableBytes()).isEqualTo(128 * MIB);
        assertThat(budget.freeBytes()).isZero();
    }

    @Test
    void requestsWithoutPayloadAreLimitedOverAllConnections() {
        int admitted = 0;
        for (int i = 0; i < 4000; i++) {
            admitted += new Guest(0, false).flood();
        }
        assertThat(admitted).isBetween(4000, 16_384 + 4000);
    }
}
