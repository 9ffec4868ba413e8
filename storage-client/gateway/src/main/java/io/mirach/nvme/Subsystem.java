package io.mirach.nvme;

import io.mirach.client.VolumeIo;
import io.mirach.model.Attachment;
import io.mirach.model.HostOrder;
import io.mirach.model.PathState;
import io.mirach.model.ReservationState;
import io.mirach.model.Reservations;
import io.mirach.model.VolumeLabels;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.FutureFailure;
import io.mirach.protocol.MirachException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One host order at this gateway: whether it holds the host's attachment, the state of the path
 * that follows from that, and the host's controllers, of which one is active. Thread-safe; never
 * blocks. Its monitor also guards its controllers. The reasons are in docs/internals/nvme.md.
 */
public final class Subsystem {
    private static final Logger LOG = LoggerFactory.getLogger(Subsystem.class);
    private static final long FIRST_REST_NANOS = Duration.ofSeconds(2).toNanos();
    private static final long LONGEST_REST_NANOS = Duration.ofSeconds(30).toNanos();
    // Ids from 0xfff0 on are reserved.
    private static final int CONTROLLER_PAIRS = 0x7ff0;

    /** The cluster, as one order needs it. Never blocks. */
    public interface Cluster {
        /** A new epoch in place of the host's present one; CONFLICT if that has just changed. */
        CompletableFuture<VolumeIo> takeOver();

        /** Whether the map says that this gateway is to hold the attachment, also without I/O. */
        boolean isDue();

        boolean hearsLeader();

        /** False until this gateway has the data key of an encrypted volume. */
        boolean hasKey();

        /** The path has another state, or its host has come or gone. */
        void changed();

        long nanoTime();
    }

    /**
     * What does not change while an order stands.
     *
     * @param gateway this one
     */
    public record Names(String volume, UUID namespace, String gateway) {}

    final Traffic traffic = new Traffic();
    private final Names names;
    private final Cluster cluster;
    private volatile HostOrder order;
    private volatile long sizeBytes;
    private volatile String cinderId = "";
    private @Nullable VolumeIo volume;
    // At most one for each pair of addresses. Only the active one can be bound.
    private final List<Controller> controllers = new CopyOnWriteArrayList<>();
    private @Nullable Controller active;
    private Reservations reservations = Reservations.NONE;
    private long bindings;
    private CompletableFuture<Void> settled = CompletableFuture.completedFuture(null);
    private PathState state = PathState.NON_OPTIMIZED;
    private boolean takingOver;
    private boolean ended;
    // For how long the path was last made inaccessible, and until when; 0 if it never was.
    private long restNanos;
    private long restEndNanos;
    private int controllerPair = ThreadLocalRandom.current().nextInt(CONTROLLER_PAIRS);

    public Subsystem(Names names, HostOrder order, long sizeBytes, Cluster cluster) {
        this.names = names;
        this.order = order;
        this.sizeBytes = sizeBytes;
        this.cluster = cluster;
    }

    public Names names() {
        return names;
    }

    public HostOrder order() {
        return order;
    }

    long sizeBytes() {
        return sizeBytes;
    }

    String cinderId() {
        return cinderId;
    }

    /**
     * Follows the volume's tags. A volume that Cinder has migrated has Cinder's id only there, and
     * a compute host must know it before it starts a guest.
     */
    public void follow(VolumeLabels labels) {
        cinderId = labels.tags().getOrDefault("cinder/id", "");
    }

    boolean isReadOnly() {
        return order.mode() == Attachment.Mode.READ_ONLY;
    }

    boolean hasReservations() {
        return order.mode() != Attachment.Mode.READ_WRITE;
    }

    public synchronized PathState state() {
        return state;
    }

    public synchronized boolean isConnected() {
        return !controllers.isEmpty();
    }

    /** Follows a newer map. */
    public synchronized void follow(HostOrder now, long nowSizeBytes) {
        boolean resized = nowSizeBytes != sizeBytes;
        order = now;
        sizeBytes = nowSizeBytes;
        for (Controller controller : controllers) {
            if (!controller.isAdmittedBy(now)) {
                disconnect(controller, "its address is no longer in the mapping");
            } else if (resized) {
                controller.notice(Controller.Notice.NAMESPACE_CHANGED);
            }
        }
        look();
    }

    /** Notifies the host of what others have done to its reservation. */
    public synchronized void follow(ReservationState now) {
        for (Controller controller : controllers) {
            if (controller.reservationLog.add(reservations, now, order.host())) {
                controller.notice(Controller.Notice.RESERVATION_CHANGED);
            }
        }
        reservations = now.current();
    }

    /** Another host has preempted this one. No change that was accepted until now may start. */
    public synchronized void preempted() {
        controllers.forEach(controller -> controller.abort(volume));
    }

    /** Does what is due by now. To be called a few times a second. */
    public synchronized void look() {
        if (ended) {
            return;
        }
        boolean hears = cluster.hearsLeader();
        boolean rests = restNanos > 0 && cluster.nanoTime() - restEndNanos < 0;
        if (volume != null) {
            enter(hears ? PathState.OPTIMIZED : PathState.NON_OPTIMIZED);
        } else {
            enter(
                    cluster.hasKey() && hears && !rests
                            ? PathState.NON_OPTIMIZED
                            : PathState.INACCESSIBLE);
            boolean wanted = (active != null && active.holdsIo()) || cluster.isDue();
            if (wanted && state == PathState.NON_OPTIMIZED) {
                takeOver();
            }
        }
    }

    private void enter(PathState next) {
        if (next != state) {
            state = next;
            cluster.changed();
        }
        tellStates();
    }

    private void tellStates() {
        controllers.forEach(controller -> controller.enter(stateOf(controller)));
    }

    /** The others rank below a controller that serves, so that the host leaves them idle. */
    private PathState stateOf(Controller controller) {
        if (controller == active || volume == null) {
            return state;
        }
        return state == PathState.OPTIMIZED ? PathState.NON_OPTIMIZED : PathState.INACCESSIBLE;
    }

    private void activate(@Nullable Controller next) {
        Controller former = active;
        active = next;
        if (former != null) {
            CompletableFuture<Void> idle = former.standDown();
            settled = CompletableFuture.allOf(settled, idle);
        }
        bindActive();
        tellStates();
    }

    /** Begins to bind the active controller, once no request of another can take effect. */
    private void bindActive() {
        long binding = ++bindings;
        if (settled.isDone()) {
            bind(binding);
        } else if (active != null) {
            settled = settled.thenRunAsync(() -> bind(binding), active::onLoop);
        }
    }

    private synchronized void bind(long binding) {
        if (binding == bindings && active != null && volume != null) {
            active.bindTo(volume.forRequester(active.requester()));
        }
    }

    /** Whether I/O of a controller that is not bound may wait. If so, its wait is cared for. */
    boolean letsWait(Controller controller, boolean hostKnowsNonOptimized) {
        if (controller != active) {
            if (!hostKnowsNonOptimized) {
                return false;
            }
            LOG.info("controller {} of {} becomes the active one", controller.id, this);
            activate(controller);
        }
        if (volume == null && state == PathState.NON_OPTIMIZED && hostKnowsNonOptimized) {
            takeOver();
            return true;
        }
        return volume != null || (takingOver && state != PathState.INACCESSIBLE);
    }

    private void takeOver() {
        if (!takingOver) {
            takingOver = true;
            cluster.takeOver().whenComplete(this::tookOver);
        }
    }

    private synchronized void tookOver(@Nullable VolumeIo granted, @Nullable Throwable failure) {
        takingOver = false;
        if (ended) {
            return;
        }
        if (granted == null) {
            MirachException refusal = FutureFailure.named(failure);
            // After a conflict the next look goes by a newer map.
            if (refusal.code() != ErrorCode.CONFLICT) {
                LOG.warn("cannot attach {}: {}", this, refusal.toString());
                rest();
            }
            return;
        }
        volume = granted;
        bindActive();
        look();
        granted.closed().whenComplete((closed, reason) -> lost(reason));
    }

    private synchronized void lost(@Nullable Throwable reason) {
        volume = null;
        controllers.forEach(Controller::unbind);
        if (!ended) {
            LOG.info("holds {} no more: {}", this, String.valueOf(FutureFailure.cause(reason)));
            rest();
        }
    }

    /** Two gateways must not take the attachment from each other all the time. */
    private void rest() {
        long now = cluster.nanoTime();
        boolean repeated = restNanos > 0 && now - restEndNanos < LONGEST_REST_NANOS;
        restNanos = repeated ? Math.min(2 * restNanos, LONGEST_REST_NANOS) : FIRST_REST_NANOS;
        restEndNanos = now + restNanos;
        look();
    }

    /** Reserves nothing, since the host may never authenticate. */
    synchronized int nextControllerId() {
        do {
            controllerPair = (controllerPair + 1) % CONTROLLER_PAIRS;
        } while (controllers.stream().anyMatch(each -> (each.id - 1) / 2 == controllerPair));
        boolean even = order.pathAt(names.gateway()).filter(HostOrder.Path::even).isPresent();
        return 2 * controllerPair + (even ? 2 : 1);
    }

    /**
     * A new controller in place of the host's old one between the same addresses; null once the
     * order has ended or no longer admits it, or if the id is taken. It must not be shown to the
     * host before {@link #settled} is done.
     */
    synchronized @Nullable Controller connect(QueueConnection admin, UUID hostId, int id) {
        HostOrder.Path path = order.pathAt(names.gateway()).orElse(null);
        if (ended || path == null || !admin.peer().isAdmittedBy(order) || controller(id) != null) {
            return null;
        }
        for (Controller old : controllers) {
            if (old.hasAddressesOf(admin.peer())) {
                disconnect(old, "its host has connected anew");
            }
        }
        Controller controller = new Controller(this, id, hostId, admin);
        controllers.add(controller);
        if (active == null || active.hasEndedIo()) {
            activate(controller);
        }
        tellStates();
        cluster.changed();
        return controller;
    }

    /** Completes when no request of an ended controller is on its way any more. */
    synchronized CompletableFuture<Void> settled() {
        return settled.copy();
    }

    synchronized @Nullable Controller controller(int id) {
        return controllers.stream().filter(each -> each.id == id).findFirst().orElse(null);
    }

    /** Ends a controller and its connections, unless that was done before. */
    synchronized void disconnect(Controller which, String why) {
        if (controllers.remove(which)) {
            LOG.info("controller {} of {} ends: {}", which.id, this, why);
            which.end();
            if (which == active) {
                activate(
                        controllers.stream()
                                .filter(each -> !each.hasEndedIo())
                                .findFirst()
                                .orElse(null));
            }
            cluster.changed();
        }
    }

    /** The order no longer names this gateway, or the gateway ends. */
    public synchronized void end(String why) {
        ended = true;
        controllers.forEach(controller -> disconnect(controller, why));
    }

    @Override
    public String toString() {
        return names.volume() + " for " + order.host();
    }
}
