package io.mirach.server.metadata;

import io.mirach.model.Attachment;
import io.mirach.model.ClusterImage;
import io.mirach.model.Epoch;
import io.mirach.model.ReservationState;
import io.mirach.model.ReservationState.Mark;
import io.mirach.model.Reservations;
import io.mirach.model.Reservations.Access;
import io.mirach.model.Volume;
import io.mirach.model.VolumeAccess;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.cluster.ReservationChange;
import io.mirach.protocol.cluster.Reserve;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Changes of persistent reservations, and what they mean for attachments and orders. Pure. */
@NullMarked
final class ReservationChanges {
    private ReservationChanges() {}

    static MetaTransition apply(MetaState state, ClusterImage image, Reserve request) {
        VolumeAccess before = image.accessTo(request.volume());
        Optional<String> host =
                before.attachment(request.epoch())
                        .filter(a -> a.held() && a.mode() == Attachment.Mode.SHARED)
                        .filter(a -> a.gateway().equals(request.gateway()))
                        .flatMap(Attachment::nqn);
        if (host.isEmpty()) {
            return MetaTransition.refuse(
                    state,
                    ErrorCode.FENCED,
                    "the gateway holds no such epoch for a shared mapping");
        }
        ReservationState was = before.reservationState();
        if (request.version() != was.version()) {
            return was.versionMadeBy(request.epoch()) == request.version() + 1
                    ? MetaTransition.unchanged(state)
                    : MetaTransition.refuse(
                            state,
                            ErrorCode.STALE_REVISION,
                            "the reservations have changed meanwhile");
        }
        Reservations next;
        try {
            next = request.change().applyTo(was.current(), host.get());
        } catch (MirachException e) {
            return MetaTransition.refuse(state, e.code(), e.getMessage());
        }
        List<Mark> marks = before.held().map(a -> mark(a, was, next, request)).toList();
        ReservationState now = new ReservationState(was.version() + 1, host.get(), next, marks);
        VolumeAccess after =
                before.withReservations(Optional.of(now))
                        .releasing(
                                a -> a.nqn().isEmpty() && !next.allows(a.mode()),
                                "host " + host.get() + " reserved the volume")
                        .withoutExports(export -> !next.allows(export.mode()));
        boolean fences = before.held().anyMatch(a -> now.admitted(a) != was.admitted(a));
        return fences
                ? AttachmentChanges.toAdmit(state, image, after)
                : MetaTransition.to(state, ImageEdit.put(image, after));
    }

    private static Mark mark(
            Attachment held, ReservationState was, Reservations next, Reserve request) {
        Epoch epoch = held.epoch();
        boolean sends = epoch.equals(request.epoch());
        boolean loses =
                !sends
                        && request.change().action() == ReservationChange.Action.PREEMPT
                        && held.nqn().flatMap(was.current()::registrant).isPresent()
                        && held.nqn().flatMap(next::registrant).isEmpty();
        Access had = was.admitted(held);
        // A preempt aborts the loser's writes even if nothing is reserved.
        return new Mark(
                epoch,
                loses ? had.atMost(Access.READ) : had,
                loses || was.isPreempted(epoch),
                sends ? was.version() + 1 : was.versionMadeBy(epoch));
    }

    /** Force clears what hosts have left behind, once none is mapped. */
    static VolumeAccess clearedBy(boolean force, Attachment.Mode mode, VolumeAccess access) {
        return force && mode == Attachment.Mode.READ_WRITE && access.hosts().isEmpty()
                ? access.withReservations(Optional.empty())
                : access;
    }

    /** VOLUME_IN_USE if a reservation is in the way of a user who cannot register. */
    static Optional<MetaTransition> inUse(
            MetaState state,
            Volume volume,
            VolumeAccess access,
            Attachment.Mode mode,
            boolean force) {
        Reservations current = clearedBy(force, mode, access).reservationState().current();
        if (current.allows(mode)) {
            return Optional.empty();
        }
        return Optional.of(
                MetaTransition.refuse(
                        state,
                        ErrorCode.VOLUME_IN_USE,
                        "volume "
                                + volume.name()
                                + " has an NVMe reservation, held by "
                                + current.holder()
                                        .map(host -> "host " + host)
                                        .orElse("all registrants"),
                        "release it on a host; or, once no host is mapped, clear it by attaching or mapping read-write with --force"));
    }
}
