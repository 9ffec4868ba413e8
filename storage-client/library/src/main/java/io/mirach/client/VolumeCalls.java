package io.mirach.client;

import io.mirach.client.routing.ClusterRouting;
import io.mirach.client.routing.LeaderRouter;
import io.mirach.client.routing.RoutedRequest;
import io.mirach.client.routing.RoutingConfig;
import io.mirach.model.ClusterImage;
import io.mirach.model.Doubt;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Volume;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.scheduler.Scheduler;
import io.netty.buffer.ByteBuf;
import io.netty.util.concurrent.EventExecutor;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends one volume's requests to the placement group that serves them by the newest map. An answer
 * that says the map was too old has the map refreshed and the request sent again; FENCED ends the
 * attachment. STALE_LAYER says that the head is sealed, whose successor may not be open yet: then
 * it is waited for. Thread-safe; never blocks.
 */
final class VolumeCalls {
    private static final Logger LOG = LoggerFactory.getLogger(VolumeCalls.class);
    // A payload damaged on its way is sent again, but damage that stays is reported.
    private static final int MAX_DAMAGED_TRIES = 3;
    // The map that says why an attachment is over is on its way when a placement group knows.
    private static final long EXPLANATION_SECONDS = 3;
    // A cutover is short, so the first pauses that wait for one do not grow.
    private static final int CUTOVER_ROUNDS = 50;
    private static final int CUTOVER_BACKOFF_ROUND = 2;

    /** A request to this volume; asks for the placement group anew before each try. */
    interface Request extends RoutedRequest {
        PlacementGroupId placementGroup();

        /**
         * Turns a reply's body into the call's result. Takes ownership, also if it throws. After
         * CHECKSUM_MISMATCH the request is sent again.
         */
        default ByteBuf decode(ByteBuf reply) {
            return reply;
        }

        /** Asked when a reply has come: whether it is void, so that the request is sent again. */
        default boolean isOvertaken() {
            return false;
        }
    }

    private final VolumeLife life;
    private final ClusterRouting routing;
    private final MapFollower map;
    private final EventExecutor timer;
    private final RoutingConfig config;
    private final Requester requester;
    private final AtomicBoolean doubtLogged = new AtomicBoolean();

    VolumeCalls(
            VolumeLife life,
            ClusterRouting routing,
            MapFollower map,
            EventExecutor timer,
            RoutingConfig config) {
        this(life, routing, map, timer, config, new Requester());
    }

    private VolumeCalls(
            VolumeLife life,
            ClusterRouting routing,
            MapFollower map,
            EventExecutor timer,
            RoutingConfig config,
            Requester requester) {
        this.requester = requester;
        this.life = life;
        this.routing = routing;
        this.map = map;
        this.timer = timer;
        this.config = config;
    }

    VolumeCalls forRequester(Requester other) {
        return new VolumeCalls(life, routing, map, timer, config, other);
    }

    Requester requester() {
        return requester;
    }

    /** Why a request that has had no effect so far is not to be sent, if so. */
    Optional<MirachException> unwanted() {
        Optional<MirachException> ended = life.endedBy();
        return ended.isPresent() ? ended : requester.cancellation();
    }

    ClusterRouting routing() {
        return routing;
    }

    VolumeLife life() {
        return life;
    }

    /** As {@link LeaderRouter#call}, without a deadline: until the attachment ends. */
    CompletableFuture<ByteBuf> call(Request request, Journey journey) {
        CompletableFuture<ByteBuf> result = new CompletableFuture<>();
        new Trial(request, journey.new Leg(), result).attempt();
        return result;
    }

    /** Nothing of a request is on its way any more. */
    void ended(Journey journey, String operation, long bytes) {
        if (journey.isSlow()) {
            routing.wasSlow(
                    life.name(),
                    journey.explain(life.volume().id(), operation, bytes, map.image()));
        }
    }

    /** A request over all its tries. It leaves a group's router when its slot has moved. */
    private final class Trial implements RoutedRequest {
        private final Request request;
        private final Journey.Leg leg;
        private final CompletableFuture<ByteBuf> result;
        private Volume volumeUsed;
        private PlacementGroupId group;
        private int rounds;
        private int damaged;

        Trial(Request request, Journey.Leg leg, CompletableFuture<ByteBuf> result) {
            this.leg = leg;
            this.request = request;
            this.result = result;
        }

        void attempt() {
            Optional<MirachException> ended = life.endedBy();
            if (ended.isPresent()) {
                result.completeExceptionally(ended.get());
                return;
            }
            ClusterImage used = map.image();
            volumeUsed = life.volume();
            group = request.placementGroup();
            routing.placementGroup(group)
                    .call(this, LeaderRouter.FOREVER)
                    .whenComplete((reply, failure) -> answered(used, reply, failure));
        }

        @Override
        public Opcode opcode() {
            return request.opcode();
        }

        @Override
        public ByteBuf encode() {
            return request.encode();
        }

        @Override
        public void leftUnsettled() {
            request.leftUnsettled();
        }

        @Override
        public void tried(String address, long sentNanos, Throwable failure) {
            leg.tried(address, sentNanos, failure);
        }

        @Override
        public long backlogBytes() {
            return request.backlogBytes();
        }

        @Override
        public Optional<MirachException> abandoned() {
            Optional<MirachException> why = request.abandoned();
            return why.isPresent() || request.placementGroup().equals(group)
                    ? why
                    : Optional.of(
                            new MirachException(ErrorCode.WRONG_PG, "the slot has left " + group));
        }

        private void answered(ClusterImage used, ByteBuf reply, Throwable failure) {
            if (failure == null && request.isOvertaken()) {
                reply.release();
                againIn(0);
            } else if (failure == null) {
                accept(used, reply);
            } else if (failure instanceof MirachException e) {
                refused(used, e);
            } else {
                result.completeExceptionally(failure);
            }
        }

        private void accept(ClusterImage used, ByteBuf reply) {
            ByteBuf decoded;
            try {
                decoded = request.decode(reply);
            } catch (MirachException e) {
                refused(used, e);
                return;
            } catch (RuntimeException | OutOfMemoryError e) {
                // Nobody watches the stage that runs this, so the request would never end.
                result.completeExceptionally(e);
                return;
            }
            if (!result.complete(decoded)) {
                decoded.release();
            }
        }

        private void refused(ClusterImage used, MirachException e) {
            switch (e.code()) {
                case STALE_LAYER -> {
                    map.refresh();
                    life.observe(map.image());
                    if (life.volume().head().equals(volumeUsed.head())) {
                        againWithNewHead();
                    } else {
                        againIn(0);
                    }
                }
                case WRONG_PG -> {
                    map.refresh();
                    int round =
                            rounds < CUTOVER_ROUNDS
                                    ? Math.min(rounds, CUTOVER_BACKOFF_ROUND)
                                    : rounds;
                    rounds++;
                    againIn(
                            request.placementGroup().equals(group)
                                    ? config.backoffNanos(round, Scheduler.random().nextDouble())
                                    : 0);
                }
                case STALE_MAP, UNKNOWN_LAYER -> againWithNewMap(used);
                case NO_SUCH_VOLUME -> {
                    // A recovery ends attachments, but a snapshot stays open until the map drops
                    // it. The recovered group may lack the volume until that is opened again.
                    if (life.epoch().isEmpty()) {
                        againWithNewMap(used);
                    } else {
                        result.completeExceptionally(e);
                    }
                }
                case CHECKSUM_MISMATCH -> {
                    LOG.warn("{}: {}", life.name(), e.getMessage());
                    if (++damaged < MAX_DAMAGED_TRIES) {
                        againIn(0);
                    } else {
                        result.completeExceptionally(e);
                    }
                }
                case READ_ONLY -> result.completeExceptionally(withDoubt(e));
                case FENCED -> {
                    fenced(e);
                    result.completeExceptionally(e);
                }
                default -> result.completeExceptionally(e);
            }
        }

        /** Placement groups do not know why they admit no writer. */
        private MirachException withDoubt(MirachException refusal) {
            String name = life.name();
            Optional<Doubt> doubt = Doubt.of(life.volume());
            if (doubt.isEmpty()) {
                return refusal;
            }
            String detail = doubt.get().detail(name);
            String remedy = doubt.get().remedy(name);
            // A guest gets only an error number.
            if (doubtLogged.compareAndSet(false, true)) {
                LOG.warn("Writes are refused, since {}: {}", detail, remedy);
            }
            return new MirachException(ErrorCode.READ_ONLY, detail).withRemedy(remedy);
        }

        private void againWithNewMap(ClusterImage used) {
            map.refresh();
            againIn(map.image().version() != used.version() ? 0 : pauseNanos());
            rounds++;
        }

        private long pauseNanos() {
            return config.backoffNanos(rounds, Scheduler.random().nextDouble());
        }

        /** As soon as the volume changes, or after a pause: then a refresh asks another node. */
        private void againWithNewHead() {
            AtomicBoolean gone = new AtomicBoolean();
            CompletableFuture<Void> changed = life.changed();
            changed.thenRun(
                    () -> {
                        if (gone.compareAndSet(false, true)) {
                            againIn(0);
                        }
                    });
            schedule(
                    () -> {
                        if (gone.compareAndSet(false, true)) {
                            attempt();
                        }
                    },
                    pauseNanos());
            rounds++;
        }

        private void fenced(MirachException e) {
            // It may be known already why.
            life.observe(map.image());
            if (!life.endUnexplained(e)) {
                return;
            }
            map.refresh();
            try {
                timer.schedule(life::giveUpExplaining, EXPLANATION_SECONDS, TimeUnit.SECONDS);
            } catch (RejectedExecutionException closing) {
                life.giveUpExplaining();
            }
        }

        private void againIn(long nanos) {
            // Also with no pause: a chain of synchronous answers must not nest.
            schedule(this::attempt, nanos);
        }

        private void schedule(Runnable task, long nanos) {
            try {
                timer.schedule(task, nanos, TimeUnit.NANOSECONDS)
                        // A loop that ends drops what was to come, and nobody else has this trial.
                        .addListener(
                                pause -> {
                                    if (pause.isCancelled()) {
                                        closed();
                                    }
                                });
            } catch (RejectedExecutionException closing) {
                closed();
            }
        }

        private void closed() {
            result.completeExceptionally(
                    new MirachException(ErrorCode.SHUTTING_DOWN, "client is closed"));
        }
    }
}
