package io.mirach.nvme;

import io.mirach.client.Requester;
import io.mirach.client.VolumeIo;
import io.mirach.model.HostOrder;
import io.mirach.model.PathState;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * One host's admin connection and its I/O connections. Guarded by its subsystem's monitor: methods
 * that connections call take it themselves.
 *
 * <p>A request does not prove that its host still wants it. It may have waited here while the host
 * gave this controller up, repeated it on another path and wrote newer data. So a controller serves
 * only under the epoch to which it is <em>bound</em>, and binding takes a round trip to the host
 * that begins after the epoch is live. Whoever serves the host after that needs a newer epoch, or
 * makes this controller {@linkplain #standDown stand down} first.
 */
final class Controller {
    /** What the host is told of by an answer to its Asynchronous Event Request. */
    enum Notice {
        PATH_CHANGED(1 << 11, 0x0c_03_02),
        NAMESPACE_CHANGED(1 << 8, 0x04_00_02),
        RESERVATION_CHANGED(0, 0x80_00_06);

        /** In the features that the host sets, and in those that are offered; 0 if always on. */
        final int bit;

        /** The log page to read, the event, and its type. */
        final int result;

        Notice(int bit, int result) {
            this.bit = bit;
            this.result = result;
        }
    }

    private static final int NO_REQUEST = -1;

    final Subsystem subsystem;
    final int id;
    final UUID hostId;
    final int maxIoQueues;
    final ReservationLog reservationLog = new ReservationLog();
    private final QueueConnection admin;
    private final Map<Integer, IoQueue> queues = new HashMap<>();
    private final Set<Notice> due = EnumSet.noneOf(Notice.class);
    // Requests on their way, and one more until I/O has ended.
    private final AtomicInteger unsettled = new AtomicInteger(1);
    private final CompletableFuture<Void> settled = new CompletableFuture<>();
    private volatile Requester requester = new Requester();
    private volatile @Nullable VolumeIo bound;
    // A live epoch that waits for its round trip, and whether that has begun.
    private @Nullable VolumeIo offered;
    private boolean tripBegun;
    private int eventRequest = NO_REQUEST;
    private int enabledNotices;
    private PathState state = PathState.INACCESSIBLE;
    // 0 until the subsystem has told the first state.
    private long states;
    private boolean namespaceChanged;
    private boolean hostKnowsNonOptimized;
    private boolean hostReadsPath;
    private boolean holdsIo;
    private boolean enabled;
    private volatile boolean ioEnded;

    Controller(Subsystem subsystem, int id, UUID hostId, QueueConnection admin) {
        this.subsystem = subsystem;
        this.id = id;
        this.hostId = hostId;
        this.admin = admin;
        this.maxIoQueues = admin.offeredIoQueues();
    }

    /** Of the commands that arrive now. A preempt or the end of I/O cancels it. */
    Requester requester() {
        return requester;
    }

    /**
     * Cancels the commands that have arrived, wherever they wait, and goes on serving.
     *
     * @param volume the live epoch, if there is one
     */
    void abort(@Nullable VolumeIo volume) {
        if (ioEnded) {
            return;
        }
        // In this order: whoever sees the new volume sees the cancellation, and whoever sees the
        // new requester sees the new volume.
        requester.cancel();
        Requester next = new Requester();
        if (volume != null) {
            bound = bound == null ? null : volume.forRequester(next);
            offered = offered == null ? null : volume.forRequester(next);
        }
        requester = next;
    }

    /** The volume for a request, after which {@link #endRequest} is due; null while not bound. */
    @Nullable VolumeIo beginRequest() {
        // Counted first: whoever ends this controller sees the request, or is seen by it.
        unsettled.incrementAndGet();
        VolumeIo volume = bound;
        if (volume == null) {
            endRequest();
        }
        return volume;
    }

    void endRequest() {
        if (unsettled.decrementAndGet() == 0) {
            settled.complete(null);
        }
    }

    /** Whether I/O that found it unbound may wait. Then its queue is told when to try again. */
    boolean letsWait() {
        synchronized (subsystem) {
            if (ioEnded) {
                return false;
            }
            holdsIo = true;
            boolean waits = bound != null || subsystem.letsWait(this, isChosen());
            if (bound != null || !waits) {
                releaseHeldIo();
            }
            return waits;
        }
    }

    /**
     * Whether I/O here means that the host has left its other paths. Without multipath, Linux never
     * reads a path's state. Such a host may change its network, but starts no takeover.
     */
    private boolean isChosen() {
        return hostReadsPath
                ? hostKnowsNonOptimized
                : (enabledNotices & Notice.PATH_CHANGED.bit) != 0
                        && subsystem.state() == PathState.OPTIMIZED;
    }

    boolean holdsIo() {
        return holdsIo;
    }

    private void releaseHeldIo() {
        if (holdsIo) {
            holdsIo = false;
            queues.values().forEach(IoQueue::tryHeldAgain);
        }
    }

    /** That epoch is live. */
    void bindTo(VolumeIo volume) {
        if (ioEnded) {
            return;
        }
        if (queues.isEmpty()) {
            // The answer to the Connect of each I/O queue begins the round trip.
            bound = volume;
        } else {
            offered = volume;
            tripBegun = false;
            notice(Notice.PATH_CHANGED);
        }
    }

    void unbind() {
        bound = null;
        offered = null;
    }

    /**
     * Another controller becomes the active one. Completes when no request of this one can take
     * effect any more. A busy one has been given up by its host, so its I/O ends.
     */
    CompletableFuture<Void> standDown() {
        unbind();
        hostKnowsNonOptimized = false;
        if (ioEnded || holdsIo || unsettled.get() > 1) {
            endIo();
            return settled;
        }
        // Also if the state stays: the host has to read it again.
        notice(Notice.PATH_CHANGED);
        return CompletableFuture.completedFuture(null);
    }

    void enter(PathState next) {
        if (states > 0 && next == state) {
            return;
        }
        state = next;
        if (states++ > 0) {
            notice(Notice.PATH_CHANGED);
        }
        if (state == PathState.INACCESSIBLE) {
            hostKnowsNonOptimized = false;
            releaseHeldIo();
        }
    }

    /** The host reads the state of its path. */
    LogPages.Path readPath() {
        synchronized (subsystem) {
            hostReadsPath = true;
            hostKnowsNonOptimized = state == PathState.NON_OPTIMIZED;
            return new LogPages.Path(state, states - 1);
        }
    }

    /** Whether the namespace has changed since the host last cleared that. */
    boolean readNamespaceChanged(boolean retain) {
        synchronized (subsystem) {
            boolean changed = namespaceChanged;
            namespaceChanged &= retain;
            return changed;
        }
    }

    void notice(Notice notice) {
        synchronized (subsystem) {
            namespaceChanged |= notice == Notice.NAMESPACE_CHANGED;
            due.add(notice);
            tellWhatIsDue();
        }
    }

    void enableNotices(int bits) {
        synchronized (subsystem) {
            enabledNotices = bits;
            tellWhatIsDue();
        }
    }

    /**
     * False if one is open already. So a request proves that the host had the answer to the one
     * before; and Linux sends it only while it still uses this controller.
     */
    boolean requestEvent(int commandId) {
        synchronized (subsystem) {
            if (eventRequest != NO_REQUEST) {
                return false;
            }
            eventRequest = commandId;
            if (offered != null && tripBegun) {
                bound = offered;
                offered = null;
                releaseHeldIo();
            }
            tellWhatIsDue();
            return true;
        }
    }

    private void tellWhatIsDue() {
        for (Notice notice : Notice.values()) {
            if (eventRequest != NO_REQUEST
                    && (enabledNotices & notice.bit) == notice.bit
                    && due.remove(notice)) {
                admin.answerSoon(eventRequest, notice.result);
                eventRequest = NO_REQUEST;
                tripBegun = true;
            }
        }
    }

    void enable() {
        synchronized (subsystem) {
            enabled = true;
        }
    }

    /** False unless the controller takes an I/O queue of that number now. */
    boolean join(int queueId, IoQueue queue) {
        synchronized (subsystem) {
            return enabled
                    && !ioEnded
                    && queueId <= maxIoQueues
                    && queue.connection().peer().isAdmittedBy(subsystem.order())
                    && queues.putIfAbsent(queueId, queue) == null;
        }
    }

    /** An I/O queue has ended without open commands. Its number is free again. */
    void leave(IoQueue queue) {
        synchronized (subsystem) {
            queues.values().remove(queue);
        }
    }

    boolean hasAddressesOf(RemoteEnd other) {
        return admin.peer().local().equals(other.local())
                && admin.peer().remote().getAddress().equals(other.remote().getAddress());
    }

    boolean hasEndedIo() {
        return ioEnded;
    }

    void onLoop(Runnable task) {
        admin.onLoop(task);
    }

    boolean isAdmittedBy(HostOrder order) {
        return admin.peer().isAdmittedBy(order)
                && queues.values().stream()
                        .allMatch(queue -> queue.connection().peer().isAdmittedBy(order));
    }

    /**
     * Cancels what has not started, and closes the I/O connections. The admin connection stays:
     * Linux closes the others first, and would then wait a minute for an answer to its shutdown.
     */
    void endIo() {
        synchronized (subsystem) {
            if (!ioEnded) {
                ioEnded = true;
                holdsIo = false;
                unbind();
                queues.values().forEach(queue -> queue.connection().finishSoon());
                requester.cancel();
                endRequest();
            }
        }
    }

    /** Whether its I/O has ended, but a request can still take effect. */
    boolean isSettling() {
        synchronized (subsystem) {
            return ioEnded && !settled.isDone();
        }
    }

    /** Null while not bound. Requests need {@link #beginRequest}. */
    @Nullable VolumeIo volume() {
        return bound;
    }

    void end() {
        endIo();
        admin.finishSoon();
    }
}
