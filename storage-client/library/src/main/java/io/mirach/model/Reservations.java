package io.mirach.model;

import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;

/**
 * A volume's NVMe persistent reservation and its registrants. Hosts are named by their NQN.
 *
 * @param generation counts registrations, preempts and clears
 * @param registrants in the order in which they registered
 * @param type empty while the volume is not reserved
 * @param holder empty also for a type that all registrants hold
 */
@NullMarked
public record Reservations(
        long generation,
        List<Registrant> registrants,
        Optional<Type> type,
        Optional<String> holder) {
    public static final int MAX_REGISTRANTS = 256;
    public static final Reservations NONE =
            new Reservations(0, List.of(), Optional.empty(), Optional.empty());

    /**
     * @param hostId only for reports, since nothing authenticates it
     */
    public record Registrant(String host, UUID hostId, long key) {}

    /** In the order of NVMe's numbers, which begin at 1. */
    public enum Type {
        WRITE_EXCLUSIVE(Access.READ),
        EXCLUSIVE_ACCESS(Access.NONE),
        WRITE_EXCLUSIVE_REGISTRANTS_ONLY(Access.READ),
        EXCLUSIVE_ACCESS_REGISTRANTS_ONLY(Access.NONE),
        WRITE_EXCLUSIVE_ALL_REGISTRANTS(Access.READ),
        EXCLUSIVE_ACCESS_ALL_REGISTRANTS(Access.NONE);

        private final Access ofOthers;

        Type(Access ofOthers) {
            this.ofOthers = ofOthers;
        }

        public boolean admitsRegistrants() {
            return this != WRITE_EXCLUSIVE && this != EXCLUSIVE_ACCESS;
        }

        public boolean isHeldByAll() {
            return this == WRITE_EXCLUSIVE_ALL_REGISTRANTS
                    || this == EXCLUSIVE_ACCESS_ALL_REGISTRANTS;
        }
    }

    /** What somebody may do with the blocks. Each includes those before it. */
    public enum Access {
        NONE,
        READ,
        WRITE;

        public static Access of(Attachment.Mode mode) {
            return mode.writes() ? WRITE : READ;
        }

        public boolean includes(Access other) {
            return compareTo(other) >= 0;
        }

        public Access atMost(Access limit) {
            return includes(limit) ? limit : this;
        }
    }

    public Reservations {
        registrants = List.copyOf(registrants);
    }

    public Optional<Registrant> registrant(String host) {
        for (Registrant each : registrants) {
            if (each.host().equals(host)) {
                return Optional.of(each);
            }
        }
        return Optional.empty();
    }

    public boolean isHeldBy(String host) {
        return type.filter(Type::isHeldByAll).isPresent()
                ? registrant(host).isPresent()
                : holder.filter(host::equals).isPresent();
    }

    /** Whether those who cannot register may use the volume in that mode. */
    public boolean allows(Attachment.Mode mode) {
        return type.isEmpty() || type.get().ofOthers.includes(Access.of(mode));
    }

    /** What the attachment's user may do, though it may need a new epoch for that. */
    public Access accessOf(Attachment attachment) {
        Access byMode = Access.of(attachment.mode());
        return type.isEmpty() || attachment.nqn().filter(this::admits).isPresent()
                ? byMode
                : byMode.atMost(type.get().ofOthers);
    }

    private boolean admits(String host) {
        return type.orElseThrow().admitsRegistrants()
                ? registrant(host).isPresent()
                : isHeldBy(host);
    }
}
