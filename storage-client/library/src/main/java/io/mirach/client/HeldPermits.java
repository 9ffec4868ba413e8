package io.mirach.client;

import io.mirach.client.routing.ClusterRouting;
import io.mirach.client.routing.Interval;
import io.mirach.client.routing.LeaderRouter.Target;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Volume;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.FutureFailure;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.data.Permit;
import io.mirach.protocol.data.PermitCodec;
import io.mirach.protocol.data.ReadPosition;
import io.mirach.protocol.scheduler.Scheduler;
import io.netty.buffer.ByteBuf;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The {@link Permit}s of one attachment or open snapshot. Reads cause them to be asked for and
 * renewed, and never wait for that. Thread-safe; never blocks.
 */
@NullMarked
final class HeldPermits {
    private static final Duration LASTS = Duration.ofNanos(Permit.LASTS_NANOS);
    private static final Duration FOLLOWER_PATIENCE = Duration.ofMillis(100);
    private static final long AVOIDED_NANOS = TimeUnit.SECONDS.toNanos(10);
    // A follower that merely lags says something else, and may answer the next read.
    private static final Set<ErrorCode> AVOIDED_AFTER =
            EnumSet.of(ErrorCode.TIMEOUT, ErrorCode.UNREACHABLE, ErrorCode.NOT_READY);

    /**
     * @param volume as it was known when the permit was asked for
     * @param near the follower to read from, if it is not the leader
     */
    private record Held(
            Permit permit, Volume volume, long askedNanos, long askedAtMs, Optional<Target> near) {
        /** By both clocks: the monotonic one stands still while a host sleeps. */
        boolean lasts() {
            return Scheduler.nanoTime() - askedNanos < Permit.LASTS_NANOS
                    && Math.abs(Scheduler.wallTimeMs() - askedAtMs) < LASTS.toMillis();
        }

        /** An equal one will not do: a slot may have left, been written, and returned. */
        @SuppressWarnings("ReferenceEquality")
        boolean isFor(Volume now) {
            return now == volume;
        }

        ReadPosition at(UUID dataDir, long ownIndex) {
            return new ReadPosition(
                    permit.raftGroup(),
                    dataDir,
                    Math.max(permit.floor(), ownIndex),
                    !dataDir.equals(permit.leader()));
        }
    }

    /** What is known of one placement group. */
    final class InGroup {
        private final PlacementGroupId id;
        private final Interval renewal = new Interval(Permit.LASTS_NANOS / 2);
        private volatile @Nullable Held held;
        private volatile long avoidedUntilNanos = Scheduler.nanoTime();

        private InGroup(PlacementGroupId id) {
            this.id = id;
        }

        /** Empty if the read has to be strict. */
        Optional<ReadPosition> atLeader(long ownIndex) {
            return usable(ownIndex).map(now -> now.at(now.permit.leader(), ownIndex));
        }

        boolean hasNearFollower() {
            Held now = held;
            return now != null
                    && now.near.isPresent()
                    && Scheduler.nanoTime() - avoidedUntilNanos >= 0;
        }

        /** Sends a read to that follower, once. Empty if only the leader can answer. */
        Optional<CompletableFuture<ByteBuf>> readNearby(
                long ownIndex, Function<ReadPosition, ByteBuf> encoder) {
            Held now = usable(ownIndex).orElse(null);
            if (now == null || now.near.isEmpty()) {
                return Optional.empty();
            }
            Target follower = now.near.get();
            ByteBuf body = encoder.apply(now.at(follower.dataDir(), ownIndex));
            return Optional.of(routing.askOnce(follower, Opcode.READ, body, FOLLOWER_PATIENCE));
        }

        void failedNearby(Throwable failure) {
            if (FutureFailure.cause(failure) instanceof MirachException e
                    && AVOIDED_AFTER.contains(e.code())) {
                avoidedUntilNanos = Scheduler.nanoTime() + AVOIDED_NANOS;
            }
        }

        private Optional<Held> usable(long ownIndex) {
            if (renewal.isDue()) {
                routing.believedLeader(id).filter(known -> renewal.take()).ifPresent(this::renew);
            }
            return ownIndex == OwnWrites.UNDER_WAY
                    ? Optional.empty()
                    : Optional.ofNullable(held)
                            .filter(now -> now.isFor(life.volume()) && now.lasts());
        }

        private void renew(Target leader) {
            Volume volume = life.volume();
            long askedNanos = Scheduler.nanoTime();
            long askedAtMs = Scheduler.wallTimeMs();
            Consumer<Permit> keep =
                    permit ->
                            held =
                                    new Held(
                                            permit,
                                            volume,
                                            askedNanos,
                                            askedAtMs,
                                            routing.nearFollower(permit));
            send(leader, Opcode.GET_PERMIT)
                    .thenAccept(reply -> PermitCodec.decodePermit(reply).ifPresent(keep));
        }

        private void giveBack() {
            routing.believedLeader(id)
                    .ifPresent(
                            leader ->
                                    send(leader, Opcode.RETURN_PERMIT)
                                            .thenAccept(ByteBuf::release));
        }

        /** Not by the router: a leader of release 0.6.0 refuses, and would count as lost. */
        private CompletableFuture<ByteBuf> send(Target leader, Opcode opcode) {
            Permit.Reader reader = new Permit.Reader(id, life.volume().id(), life.epoch());
            return routing.askOnce(leader, opcode, PermitCodec.encode(reader), LASTS);
        }
    }

    private final VolumeLife life;
    private final ClusterRouting routing;
    private final Map<PlacementGroupId, InGroup> groups = new ConcurrentHashMap<>();

    HeldPermits(VolumeLife life, ClusterRouting routing) {
        this.life = life;
        this.routing = routing;
    }

    InGroup in(PlacementGroupId id) {
        InGroup known = groups.get(id);
        return known != null ? known : groups.computeIfAbsent(id, InGroup::new);
    }

    /**
     * After the last read, so that the detach need not wait. If this is lost, the permits expire.
     */
    void giveBack() {
        groups.values().forEach(InGroup::giveBack);
    }
}
