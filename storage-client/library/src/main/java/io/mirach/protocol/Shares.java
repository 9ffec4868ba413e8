package io.mirach.protocol;

import io.mirach.model.trust.Caller;
import io.mirach.model.trust.Role;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Divides something scarce among callers. Each may hold half of what the others leave, so a few
 * greedy ones never take it all. Administrators have a reserve beyond that. Thread-safe; never
 * blocks.
 */
public final class Shares {
    /** Those who count as one caller. */
    public record Party(String name, boolean administers) {
        /** More tokens or connections give nobody more: a whole project is one party. */
        public static Party of(Caller caller) {
            Role role = caller.role();
            if (role == Role.ANYONE || role == Role.STRANGER) {
                return at(caller.address());
            }
            return new Party(
                    caller.tenant()
                            .map(project -> "project " + project)
                            .orElseGet(caller::described),
                    role == Role.ADMIN || role == Role.LOCAL || role == Role.NODE);
        }

        /** All who call from there without a credential. */
        public static Party at(String address) {
            return new Party("address " + address, false);
        }
    }

    /** What a party holds, until it is closed. Closing it again does nothing. */
    public final class Held implements AutoCloseable {
        private final Party party;
        private long amount;

        private Held(Party party, long amount) {
            this.party = party;
            this.amount = amount;
        }

        @Override
        public void close() {
            synchronized (Shares.this) {
                used -= amount;
                byParty.computeIfPresent(party, (same, own) -> own == amount ? null : own - amount);
                amount = 0;
            }
        }
    }

    private final String what;
    private final long common;
    private final long reserve;
    private final Map<Party, Long> byParty = new HashMap<>();
    private long used;

    /**
     * @param what is divided, for messages
     */
    public Shares(String what, long common, long reserve) {
        this.what = what;
        this.common = common;
        this.reserve = reserve;
    }

    /** The most that all together can hold. */
    public long capacity() {
        return common + reserve;
    }

    /** Empty if the party would exceed its share. */
    public synchronized Optional<Held> tryTake(Party party, long amount) {
        long own = byParty.getOrDefault(party, 0L) + amount;
        long left = (party.administers() ? capacity() : common) - used - amount;
        if (own > left) {
            return Optional.empty();
        }
        byParty.put(party, own);
        used += amount;
        return Optional.of(new Held(party, amount));
    }

    /** Fails with BACK_PRESSURED if the party would exceed its share. */
    public Held take(Party party, long amount) {
        return tryTake(party, amount)
                .orElseThrow(
                        () ->
                                new MirachException(
                                                ErrorCode.BACK_PRESSURED,
                                                party.name() + " has used up its share of " + what)
                                        .withRemedy(
                                                "repeat the request later, and send fewer at once"));
    }
}
