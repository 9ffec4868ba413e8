package io.mirach.protocol.cluster;

import io.mirach.model.Reservations;
import io.mirach.model.Reservations.Registrant;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/**
 * A host's reservation command, and its effect by NVMe 1.4, section 8.8. The meta log has these, so
 * a released effect never changes.
 *
 * @param key the host's present one; empty if it is to be ignored
 * @param otherKey the new one, or the one to preempt
 * @param type to acquire or release
 */
@NullMarked
public record ReservationChange(
        Action action,
        UUID hostId,
        Optional<Long> key,
        long otherKey,
        Optional<Reservations.Type> type) {
    public enum Action {
        REGISTER,
        UNREGISTER,
        REPLACE,
        ACQUIRE,
        PREEMPT,
        RELEASE,
        CLEAR
    }

    public ReservationChange {
        Objects.requireNonNull(action, "action");
        Objects.requireNonNull(hostId, "hostId");
    }

    /** Pure. Fails with RESERVATION_CONFLICT or INVALID_ARGUMENT. */
    public Reservations applyTo(Reservations before, String host) {
        return switch (action) {
            case REGISTER -> {
                require(
                        before.registrant(host).filter(own -> own.key() != otherKey).isEmpty(),
                        "the host is registered with another key");
                yield registered(before, host);
            }
            case REPLACE -> {
                // As in Linux's target, it registers a host that ignores its key.
                key.ifPresent(any -> requireKey(before, host));
                yield registered(before, host);
            }
            case UNREGISTER -> {
                key.ifPresent(any -> requireKey(before, host));
                yield without(before, each -> each.host().equals(host));
            }
            case ACQUIRE -> acquired(before, host, requiredType());
            case PREEMPT -> preempted(before, host, requiredType());
            case RELEASE -> released(before, host);
            case CLEAR -> {
                requireKey(before, host);
                yield without(before, any -> true);
            }
        };
    }

    private Reservations registered(Reservations before, String host) {
        Registrant fresh = new Registrant(host, hostId, otherKey);
        List<Registrant> all = new ArrayList<>(before.registrants());
        before.registrant(host)
                .ifPresentOrElse(own -> all.set(all.indexOf(own), fresh), () -> all.add(fresh));
        require(all.size() <= Reservations.MAX_REGISTRANTS, "too many hosts are registered");
        return new Reservations(before.generation() + 1, all, before.type(), before.holder());
    }

    /** The reservation ends with the registration of its last holder. */
    private static Reservations without(Reservations before, Predicate<Registrant> which) {
        List<Registrant> left = before.registrants().stream().filter(which.negate()).toList();
        require(left.size() < before.registrants().size(), "there is no such registrant");
        boolean held = left.stream().map(Registrant::host).anyMatch(before::isHeldBy);
        return new Reservations(
                before.generation() + 1,
                left,
                before.type().filter(any -> held),
                before.holder().filter(any -> held));
    }

    private Reservations acquired(Reservations before, String host, Reservations.Type wanted) {
        requireKey(before, host);
        require(
                before.type().isEmpty() || (before.isHeldBy(host) && before.type().equals(type)),
                "the volume has another reservation");
        return reserved(before.generation(), before.registrants(), host, wanted);
    }

    private Reservations preempted(Reservations before, String host, Reservations.Type wanted) {
        requireKey(before, host);
        Predicate<Registrant> named = each -> each.key() == otherKey;
        boolean all =
                otherKey == 0 && before.type().filter(Reservations.Type::isHeldByAll).isPresent();
        if (all || before.holder().flatMap(before::registrant).filter(named).isPresent()) {
            List<Registrant> left =
                    before.registrants().stream()
                            .filter(each -> each.host().equals(host) || !(all || named.test(each)))
                            .toList();
            return reserved(before.generation() + 1, left, host, wanted);
        }
        if (otherKey == 0 && before.type().isPresent()) {
            throw invalid("the key to preempt is 0");
        }
        return without(before, named);
    }

    private static Reservations reserved(
            long generation, List<Registrant> registrants, String host, Reservations.Type type) {
        return new Reservations(
                generation,
                registrants,
                Optional.of(type),
                Optional.of(host).filter(any -> !type.isHeldByAll()));
    }

    private Reservations released(Reservations before, String host) {
        requireKey(before, host);
        if (!before.isHeldBy(host)) {
            return before;
        }
        if (!before.type().equals(type)) {
            throw invalid("the reservation has another type");
        }
        return new Reservations(
                before.generation(), before.registrants(), Optional.empty(), Optional.empty());
    }

    private Reservations.Type requiredType() {
        return type.orElseThrow(() -> invalid("there is no such reservation type"));
    }

    private void requireKey(Reservations before, String host) {
        if (key.isEmpty()) {
            throw invalid("this command cannot ignore the host's key");
        }
        require(
                before.registrant(host).map(Registrant::key).equals(key),
                "the host is not registered with that key");
    }

    private static void require(boolean holds, String otherwise) {
        if (!holds) {
            throw new MirachException(ErrorCode.RESERVATION_CONFLICT, otherwise);
        }
    }

    private static MirachException invalid(String why) {
        return new MirachException(ErrorCode.INVALID_ARGUMENT, why);
    }
}
