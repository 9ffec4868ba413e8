package io.mirach.raft.ratis.peer;

import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** While a link is full, its users send one request each, in turn. Not thread-safe. */
@NullMarked
final class SendingTurns {
    private final BooleanSupplier hasRoom;
    private final Set<PeerLink.User> queue = new LinkedHashSet<>();
    private PeerLink.@Nullable User called;

    SendingTurns(BooleanSupplier hasRoom) {
        this.hasRoom = hasRoom;
    }

    /** Whether it may send one request now. If not, it is told when it may. */
    boolean take(PeerLink.User user) {
        if (hasRoom.getAsBoolean() && (queue.isEmpty() || user.equals(called))) {
            called = null;
            return true;
        }
        queue.add(user);
        return false;
    }

    void leave(PeerLink.User user) {
        queue.remove(user);
    }

    /** There may be room again. */
    void call() {
        while (!queue.isEmpty() && hasRoom.getAsBoolean()) {
            PeerLink.User next = queue.iterator().next();
            queue.remove(next);
            called = next;
            next.ready();
            called = null;
        }
    }
}
