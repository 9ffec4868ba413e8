package io.mirach.admin;

import io.mirach.model.Reservations;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * A volume's NVMe persistent reservation and its registrants.
 *
 * @param type empty while the volume is not reserved
 * @param registrants in the order in which they registered
 */
@NullMarked
public record ReservationsView(Optional<Reservations.Type> type, List<RegistrantView> registrants) {
    /**
     * A registered host, which need not be mapped.
     *
     * @param host its NQN
     * @param key in hexadecimal, after 0x
     * @param holds whether it holds the reservation
     */
    public record RegistrantView(String host, String key, boolean holds) {}

    public ReservationsView {
        registrants = List.copyOf(registrants);
    }

    /** Empty if no host is registered. */
    public static Optional<ReservationsView> of(Reservations current) {
        List<RegistrantView> all =
                current.registrants().stream()
                        .map(
                                each ->
                                        new RegistrantView(
                                                each.host(),
                                                "0x" + Long.toHexString(each.key()),
                                                current.isHeldBy(each.host())))
                        .toList();
        return all.isEmpty()
                ? Optional.empty()
                : Optional.of(new ReservationsView(current.type(), all));
    }
}
