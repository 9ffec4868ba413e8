package io.mirach.server.keys;

import io.mirach.client.transport.NodeConnections;
import io.mirach.key.TransitKeys;
import io.mirach.model.ClusterImage;
import io.mirach.model.Replica;
import io.mirach.model.StorageNode;
import io.mirach.model.Volume;
import io.mirach.model.VolumeKey;
import io.mirach.model.backup.WrappedKey;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.FutureFailure;
import io.mirach.protocol.JsonBody;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.cluster.observation.KeyTroubles;
import io.mirach.server.cluster.observation.NodeObservations;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.key.MasterKey;
import io.mirach.server.metadata.key.MasterKeys;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BinaryOperator;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Tries each master key once a minute, on the meta leader: its checked version, each version that a
 * volume needs, the data keys that have failed, and a share of the others. It also has the other
 * members try one, since they may lead next. Running guests need no key service, so nobody else
 * would notice before a restart. Never blocks; one thread calls it.
 */
public final class KeyProbes {
    private static final long PAUSE_NANOS = Duration.ofMinutes(1).toNanos();
    private static final long TROUBLED_PAUSE_NANOS = Duration.ofSeconds(5).toNanos();
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final int VOLUMES_PER_ROUND = 32;

    private final KeyService service;
    private final NodeObservations seen;
    private final NodeConnections connections;
    private CompletableFuture<?> round = CompletableFuture.completedFuture(null);
    private MasterKeys probed = MasterKeys.NONE;
    private long probedNanos;
    private long rounds;

    public KeyProbes(KeyService service, NodeObservations seen, NodeConnections connections) {
        this.service = service;
        this.seen = seen;
        this.connections = connections;
    }

    /** By master key, a data key under the oldest version that volumes use. */
    public static Map<String, WrappedKey> oldestInUse(ClusterImage image) {
        return image.volumes().values().stream()
                .filter(volume -> volume.state() != Volume.State.DELETING)
                .flatMap(volume -> VolumeKey.of(volume).stream())
                .map(VolumeKey::wrapped)
                .collect(
                        Collectors.toMap(
                                WrappedKey::key,
                                key -> key,
                                BinaryOperator.minBy(
                                        Comparator.comparingInt(
                                                key -> TransitKeys.versionIn(key).rank()))));
    }

    /** Begins a round if one is due; called with each plan. */
    public void tend(MetaState state) {
        if (!round.isDone()
                || (state.masterKeys().equals(probed) && (probed.byName().isEmpty() || !isDue()))) {
            return;
        }
        probed = state.masterKeys();
        probedNanos = Scheduler.nanoTime();
        ClusterImage image = state.image().orElseThrow();
        long number = rounds++;
        List<MasterKey> keys = probed.all().filter(key -> key.erasure().isEmpty()).toList();
        Map<String, Supplier<CompletableFuture<?>>> probes = new LinkedHashMap<>();
        for (MasterKey key : keys) {

            probes.put(key.name(), () -> probe(key, VolumeKeys.of(image, key), number));
        }
        for (StorageNode node : keys.isEmpty() ? List.<StorageNode>of() : members(image)) {
            probes.put("node " + node.name(), () -> ask(node, keys));
        }
        seen.keyTroubles().keepOnly(probes.keySet());
        round = CompletableFuture.completedFuture(null);
        probes.forEach(
                (subject, probe) ->
                        round = round.thenCompose(before -> noted(subject, probe.get())));
    }

    private CompletableFuture<?> probe(MasterKey key, VolumeKeys all, long number) {
        KeyTroubles troubles = seen.keyTroubles();
        Set<WrappedKey> suspects = troubles.suspects(key.name());
        Stream<Volume> volumes =
                Stream.of(
                                all.volumes().stream()
                                        .filter(each -> suspects.contains(VolumeKeys.keyOf(each))),
                                all.ofEachVersion(),
                                all.share(number, VOLUMES_PER_ROUND))
                        .flatMap(some -> some);
        return service.unwrap(key.checked().orElse(key.latestSample()))
                .thenCompose(plain -> VolumeKeys.unwrap(service, volumes, troubles::suspect))
                .thenRun(() -> troubles.acquit(suspects));
    }

    private boolean isDue() {
        return Scheduler.nanoTime() - probedNanos
                >= (seen.keyTroubles().all().isEmpty() ? PAUSE_NANOS : TROUBLED_PAUSE_NANOS);
    }

    private List<StorageNode> members(ClusterImage image) {
        return image.metaReplicas().replicas().stream()
                .map(Replica::node)
                .filter(seen::isUp)
                .flatMap(name -> Stream.ofNullable(image.nodes().get(name)))
                .toList();
    }

    /** Only with a key that works here, so that one fault is not reported for every node. */
    private CompletableFuture<?> ask(StorageNode node, List<MasterKey> keys) {
        Set<String> failing = seen.keyTroubles().all().keySet();
        return keys.stream()
                .filter(key -> !failing.contains(key.name()))
                .findFirst()
                .map(
                        key ->
                                connections
                                        .request(
                                                node.nativeAddress(),
                                                Opcode.PROBE_KEY,
                                                JsonBody.encode(
                                                        key.checked().orElse(key.latestSample()),
                                                        ByteBufAllocator.DEFAULT),
                                                TIMEOUT)
                                        .thenAccept(ByteBuf::release))
                .orElseGet(() -> CompletableFuture.completedFuture(null));
    }

    private CompletableFuture<Boolean> noted(String subject, CompletableFuture<?> probe) {
        return probe.handle(
                (done, failure) -> {
                    if (failure == null) {
                        seen.keyTroubles().works(subject);
                    } else if (FutureFailure.named(failure).code().handling()
                            == ErrorCode.Handling.FAIL) {
                        seen.keyTroubles().failed(subject, FutureFailure.named(failure));
                    }
                    return true;
                });
    }
}
