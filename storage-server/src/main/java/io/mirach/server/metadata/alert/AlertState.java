package io.mirach.server.metadata.alert;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.mirach.model.alert.AlertTarget;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;

/**
 * One alert target, and how its messages stand. Immutable.
 *
 * @param sending the message that the leader owes; every leader sends this one first
 * @param failure of the leader's last attempt; empty if there was none
 * @param test the newest that was asked for
 * @param sealed the whole target, from level 7 on; {@code target} then lacks its secrets
 */
public record AlertState(
        AlertTarget target,
        Delivery delivery,
        Optional<Message> sending,
        String failure,
        Optional<Test> test,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<String> sealed) {

    /**
     * The events after the cursor. Receivers may drop a second message with the same id, so the
     * range is fixed before the first attempt.
     *
     * @param through the number of its last event
     */
    public record Message(UUID id, long through) {}

    /**
     * @param failures by the nodes that have reported; empty for a success
     */
    public record Test(UUID id, Map<String, String> failures) {
        public Test {
            failures = Collections.unmodifiableMap(new TreeMap<>(failures));
        }
    }

    public static AlertState of(AlertTarget target, Optional<String> sealed, long newestEvent) {
        return new AlertState(
                target,
                Delivery.startingAfter(newestEvent),
                Optional.empty(),
                "",
                Optional.empty(),
                sealed);
    }

    /** The new target gets what the old one has missed. */
    public AlertState replacedBy(AlertTarget next, Optional<String> nextSealed) {
        return next.equals(target) && nextSealed.equals(sealed)
                ? this
                : new AlertState(next, delivery, sending, "", Optional.empty(), nextSealed);
    }

    /** The same target, sealed or opened. */
    public AlertState with(AlertTarget same, Optional<String> nextSealed) {
        return new AlertState(same, delivery, sending, failure, test, nextSealed);
    }

    /** It also clears the failure. The leader logs one that lasts again. */
    public AlertState testing(UUID id) {
        return hasTest(id)
                ? this
                : new AlertState(
                        target, delivery, sending, "", Optional.of(new Test(id, Map.of())), sealed);
    }

    public AlertState tested(UUID id, String node, String why) {
        if (!hasTest(id)) {
            return this;
        }
        Map<String, String> failures = new TreeMap<>(test.orElseThrow().failures());
        failures.put(node, why);
        return new AlertState(
                target, delivery, sending, failure, Optional.of(new Test(id, failures)), sealed);
    }

    private boolean hasTest(UUID id) {
        return test.filter(newest -> newest.id().equals(id)).isPresent();
    }

    /** Has no effect unless the cursor is still {@code after}, and nothing is owed. */
    public AlertState begun(long after, Message message) {
        return sending.isPresent() || delivery.cursor() != after
                ? this
                : new AlertState(target, delivery, Optional.of(message), failure, test, sealed);
    }

    /**
     * @param next empty if the message is still owed
     */
    public AlertState attempted(UUID id, Optional<Delivery> next, String why) {
        if (sending.filter(owed -> owed.id().equals(id)).isEmpty()) {
            return this;
        }
        return new AlertState(
                target,
                next.orElse(delivery),
                next.isPresent() ? Optional.empty() : sending,
                why,
                test,
                sealed);
    }
}
