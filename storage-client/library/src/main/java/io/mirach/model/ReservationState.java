package io.mirach.model;

import io.mirach.model.Reservations.Access;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * A volume's reservations as the cluster map has them, from level 5 on. The reasons are in
 * docs/internals/reservations.md.
 *
 * @param version counts all changes
 * @param changedBy the host that made the last one
 * @param marks of the epochs that were held then
 */
@NullMarked
public record ReservationState(
        long version, String changedBy, Reservations current, List<Mark> marks) {
    public static final ReservationState INITIAL =
            new ReservationState(0, "", Reservations.NONE, List.of());

    /**
     * @param limit the most access that earlier changes have left it
     * @param preempted whether another host has preempted its host's key
     * @param madeVersion the last version that a change under this epoch led to; 0 if none did
     */
    public record Mark(Epoch epoch, Access limit, boolean preempted, long madeVersion) {}

    public ReservationState {
        marks = List.copyOf(marks);
    }

    /** What placement groups allow under that epoch. It never grows. */
    public Access admitted(Attachment attachment) {
        return current.accessOf(attachment)
                .atMost(markOf(attachment.epoch()).map(Mark::limit).orElse(Access.WRITE));
    }

    public boolean isPreempted(Epoch epoch) {
        return markOf(epoch).filter(Mark::preempted).isPresent();
    }

    /** Whether another host has preempted this one between two records, however far apart. */
    public static boolean showsPreempt(String host, VolumeAccess earlier, VolumeAccess later) {
        ReservationState before = earlier.reservationState();
        ReservationState now = later.reservationState();
        if (now.version <= before.version) {
            return false;
        }
        Optional<Epoch> was = earlier.heldFor(host).map(Attachment::epoch);
        Optional<Epoch> is = later.heldFor(host).map(Attachment::epoch);
        if (Stream.concat(was.stream(), is.stream())
                .anyMatch(epoch -> now.isPreempted(epoch) && !before.isPreempted(epoch))) {
            return true;
        }
        // A replaced epoch's mark goes with the next change. A lost key then counts as a preempt.
        return was.flatMap(now::markOf).isEmpty()
                && before.current.registrant(host).isPresent()
                && now.current.registrant(host).isEmpty()
                && !now.changedBy.equals(host);
    }

    public long versionMadeBy(Epoch epoch) {
        return markOf(epoch).map(Mark::madeVersion).orElse(0L);
    }

    private Optional<Mark> markOf(Epoch epoch) {
        for (Mark mark : marks) {
            if (mark.epoch().equals(epoch)) {
                return Optional.of(mark);
            }
        }
        return Optional.empty();
    }
}
