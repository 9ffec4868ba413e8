package io.mirach.gateway;

import io.mirach.client.MirachClient;
import io.mirach.client.VolumeIo;
import io.mirach.model.Attachment;
import io.mirach.model.ClusterImage;
import io.mirach.model.HostOrder;
import io.mirach.model.HostSecrets;
import io.mirach.model.ReservationState;
import io.mirach.model.Volume;
import io.mirach.model.VolumeAccess;
import io.mirach.nvme.Subsystem;
import io.mirach.nvme.SubsystemCatalog;
import io.mirach.protocol.FutureFailure;
import io.mirach.protocol.cluster.GatewayRun;
import io.mirach.protocol.cluster.MapScope;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The host orders that name this gateway, each as an NVMe subsystem. Thread-safe; never blocks. */
final class ServedHosts implements SubsystemCatalog {
    /** How often {@link #look} is due. */
    static final Duration LOOK_INTERVAL = Duration.ofMillis(200);

    private static final Logger LOG = LoggerFactory.getLogger(ServedHosts.class);
    private static final long DEAF_NANOS = Duration.ofSeconds(15).toNanos();
    private static final long REFRESH_TIMEOUT_SECONDS = 5;
    private static final long KEY_PAUSE_NANOS = Duration.ofSeconds(2).toNanos();

    private record Fetched(Optional<Long> version, CompletableFuture<HostSecrets> answer) {}

    private final MirachClient client;
    private final String gateway;
    private final GatewayMetrics metrics;
    private final Runnable onChange;
    private final LongSupplier nanoTime;
    private final Map<String, Subsystem> subsystems = new ConcurrentHashMap<>();
    private volatile long heardNanos;
    // Guarded by this. The question to the leader that is under way, and the one that follows it.
    private CompletableFuture<Void> asked = CompletableFuture.completedFuture(null);
    private Optional<CompletableFuture<Void>> next = Optional.empty();
    private final Map<String, Fetched> secrets = new HashMap<>();
    private Optional<ClusterImage> followed = Optional.empty();
    private boolean closed;

    /**
     * @param onChange runs when {@link #paths} has news; must not block
     */
    ServedHosts(
            MirachClient client,
            String gateway,
            GatewayMetrics metrics,
            Runnable onChange,
            LongSupplier nanoTime) {
        this.client = client;
        this.gateway = gateway;
        this.metrics = metrics;
        this.onChange = onChange;
        this.nanoTime = nanoTime;
        this.heardNanos = nanoTime.getAsLong();
    }

    /**
     * Does what a map orders, unless a newer one is known. To be called as the client's listener: a
     * preempt must cancel requests before they go on under that map.
     */
    synchronized void follow(ClusterImage image) {
        if (closed || image.version() <= followed.map(ClusterImage::version).orElse(0L)) {
            return;
        }
        ClusterImage before = followed.orElse(image);
        followed = Optional.of(image);
        Set<String> ordered = new HashSet<>();
        for (VolumeAccess access : image.access().values()) {
            for (HostOrder order : access.hostsAt(gateway).toList()) {
                Volume volume = image.volumes().find(order.volume()).orElseThrow();
                ordered.add(order.subsystemNqn());
                Subsystem served =
                        subsystems.computeIfAbsent(
                                order.subsystemNqn(), nqn -> subsystem(image, volume, order));
                served.follow(order, volume.sizeBytes());
                served.follow(volume.lifecycle().labels());
                served.follow(access.reservationState());
                if (ReservationState.showsPreempt(
                        order.host(), before.accessTo(order.volume()), access)) {
                    served.preempted();
                }
            }
        }
        secrets.keySet().retainAll(ordered);
        for (String nqn : Set.copyOf(subsystems.keySet())) {
            if (!ordered.contains(nqn)) {
                withdraw(subsystems.remove(nqn), image);
            }
        }
    }

    private Subsystem subsystem(ClusterImage image, Volume volume, HostOrder order) {
        LOG.info("assigned to serve {} {} to {}", volume.name(), order.mode(), order.host());
        onChange.run();
        return new Subsystem(
                new Subsystem.Names(
                        volume.name(),
                        HostOrder.namespace(image.clusterId(), volume.id()),
                        gateway),
                order,
                volume.sizeBytes(),
                new OrderInCluster(order, volume));
    }

    private void withdraw(Subsystem subsystem, ClusterImage image) {
        LOG.info("serves {} no more", subsystem);
        subsystem.end("its mapping was revoked");
        if (!image.volumes().containsKey(subsystem.order().volume())) {
            metrics.forget(subsystem.names().volume());
        }
    }

    private final class OrderInCluster implements Subsystem.Cluster {
        // Only for what never changes: volume, host and subsystem.
        private final HostOrder order;

        // Likewise only for its key.
        private final Volume keyed;
        // Guarded by the subsystem.
        private CompletableFuture<Void> key = CompletableFuture.completedFuture(null);
        private long keyAskedNanos;

        OrderInCluster(HostOrder order, Volume volume) {
            this.order = order;
            this.keyed = volume;
        }

        /** A path that stands by fetches the key too, so a failover needs no key service. */
        @Override
        public boolean hasKey() {
            boolean failed = key.isCompletedExceptionally();
            if (key.isDone() && (!failed || nanoTime() - keyAskedNanos > KEY_PAUSE_NANOS)) {
                keyAskedNanos = nanoTime();
                key =
                        client.fetchKey(keyed)
                                .whenComplete(
                                        (fetched, failure) -> {
                                            if (failure != null && !failed) {
                                                LOG.warn(
                                                        "the path to {} waits for its key: {}",
                                                        keyed.name(),
                                                        FutureFailure.named(failure).toString());
                                            }
                                        });
            }
            return key.isDone() && !key.isCompletedExceptionally();
        }

        private VolumeAccess access() {
            return client.image().accessTo(order.volume());
        }

        @Override
        public CompletableFuture<VolumeIo> takeOver() {
            Optional<Attachment> held = access().heldFor(order.host());
            return client.takeOver(order, held.map(Attachment::epoch))
                    .thenApply(
                            volume -> {
                                Optional<String> from =
                                        held.map(Attachment::gateway)
                                                .filter(holder -> !holder.equals(gateway));
                                LOG.info(
                                        "attached {} for {} under epoch {}{}",
                                        volume.name(),
                                        order.host(),
                                        volume.epoch(),
                                        from.map(holder -> ", in place of " + holder).orElse(""));
                                from.ifPresent(holder -> metrics.tookOver(volume.name()));
                                return metrics.measured(volume);
                            });
        }

        /** What a former life held is resumed. What nobody holds is the first gateway's. */
        @Override
        public boolean isDue() {
            VolumeAccess access = access();
            return access.heldFor(order.host())
                    .map(Attachment::gateway)
                    .or(() -> access.orderOf(order.host()).map(now -> now.gateways().get(0)))
                    .filter(gateway::equals)
                    .isPresent();
        }

        @Override
        public boolean hearsLeader() {
            return nanoTime.getAsLong() - heardNanos < DEAF_NANOS;
        }

        @Override
        public void changed() {
            onChange.run();
        }

        @Override
        public long nanoTime() {
            return nanoTime.getAsLong();
        }
    }

    /** The meta leader has answered. */
    void heardLeader() {
        heardNanos = nanoTime.getAsLong();
    }

    void look() {
        subsystems.values().forEach(Subsystem::look);
    }

    @Override
    public Optional<Subsystem> known(String nqn) {
        return Optional.ofNullable(subsystems.get(nqn));
    }

    /** All that ask while a question is under way share the next one. */
    @Override
    public synchronized CompletableFuture<Void> refresh() {
        CompletableFuture<Void> answer = next.orElseGet(CompletableFuture::new);
        if (next.isEmpty()) {
            next = Optional.of(answer);
            asked.whenComplete((before, failure) -> ask(answer));
        }
        return answer.copy().orTimeout(REFRESH_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    private synchronized void ask(CompletableFuture<Void> answer) {
        asked = answer;
        next = Optional.empty();
        client.newestImage(MapScope.TOPOLOGY)
                .thenAccept(
                        image -> {
                            heardLeader();
                            follow(image);
                        })
                .whenComplete(
                        (followed, failure) -> {
                            if (failure == null) {
                                answer.complete(null);
                            } else {
                                answer.completeExceptionally(failure);
                            }
                        });
    }

    @Override
    public synchronized CompletableFuture<HostSecrets> secretsOf(HostOrder order) {
        Fetched known = secrets.get(order.subsystemNqn());
        if (known == null
                || !known.version().equals(order.secretsVersion())
                || known.answer().isCompletedExceptionally()) {
            known = new Fetched(order.secretsVersion(), client.secretsOf(order));
            secrets.put(order.subsystemNqn(), known);
        }
        return known.answer().copy();
    }

    @Override
    public Collection<Subsystem> all() {
        return subsystems.values();
    }

    List<GatewayRun.Path> paths() {
        return all().stream()
                .map(
                        each ->
                                new GatewayRun.Path(
                                        each.order().subsystem(), each.state(), each.isConnected()))
                .toList();
    }

    /** The attachments stay, for the next life of this gateway or for the other one. */
    synchronized void close() {
        closed = true;
        subsystems.values().forEach(subsystem -> subsystem.end("the gateway is shutting down"));
    }
}
