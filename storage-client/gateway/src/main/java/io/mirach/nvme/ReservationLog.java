package io.mirach.nvme;

import io.mirach.model.ReservationState;
import io.mirach.model.Reservations;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayDeque;
import java.util.Deque;

/** A controller's unread reservation notifications. Thread-safe. */
final class ReservationLog {
    // Also the numbers of their bits in the mask.
    private static final int NOTHING = 0;
    private static final int REGISTRATION_PREEMPTED = 1;
    private static final int RESERVATION_RELEASED = 2;
    private static final int RESERVATION_PREEMPTED = 3;
    private static final int MAX_UNREAD = 64;

    private record Entry(long number, int kind) {}

    private final Deque<Entry> unread = new ArrayDeque<>();
    private long count;
    private int mask;

    /** Returns whether the host has a notification of that change. */
    synchronized boolean add(Reservations before, ReservationState after, String host) {
        int kind = after.changedBy().equals(host) ? NOTHING : kindOf(before, after.current(), host);
        if (kind == NOTHING || (mask & (1 << kind)) != 0) {
            return false;
        }
        // A gap in the numbers tells the host of the loss.
        if (unread.size() == MAX_UNREAD) {
            unread.removeLast();
        }
        return unread.add(new Entry(++count, kind));
    }

    private static int kindOf(Reservations before, Reservations after, String host) {
        if (before.registrant(host).isEmpty()) {
            return NOTHING;
        }
        if (after.registrant(host).isEmpty()) {
            return after.registrants().isEmpty() ? RESERVATION_PREEMPTED : REGISTRATION_PREEMPTED;
        }
        boolean released =
                !before.type().equals(after.type())
                        && before.type()
                                .filter(old -> old.admitsRegistrants() || after.type().isPresent())
                                .isPresent();
        return released ? RESERVATION_RELEASED : NOTHING;
    }

    /** Removes the oldest, and returns it as a log page. */
    synchronized ByteBuf take() {
        ByteBuf page = Unpooled.wrappedBuffer(new byte[64]);
        Entry oldest = unread.poll();
        return oldest == null
                ? page
                : page.setLongLE(0, oldest.number())
                        .setByte(8, oldest.kind())
                        .setByte(9, unread.size())
                        .setIntLE(12, Identity.NAMESPACE_ID);
    }

    synchronized int mask() {
        return mask;
    }

    synchronized void setMask(int bits) {
        mask = bits & 0b1110;
    }
}
