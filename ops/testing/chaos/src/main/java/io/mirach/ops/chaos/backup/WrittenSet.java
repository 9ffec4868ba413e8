package io.mirach.ops.chaos.backup;

import io.mirach.client.AttachedVolume;
import io.mirach.client.MirachClient;
import io.mirach.client.MirachClientConfig;
import io.mirach.client.MirachClients;
import io.mirach.client.VolumeIo;
import io.mirach.model.Attachment;
import io.mirach.ops.chaos.cluster.ChaosException;
import io.mirach.ops.chaos.cluster.Cluster;
import io.mirach.protocol.FutureFailure;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Two volumes that get their {@link Steps} alternately, and what each of their backups may hold.
 * Confined to one thread; it writes on another.
 */
final class WrittenSet implements AutoCloseable {
    static final List<String> VOLUMES = List.of("first", "second");
    private static final Duration STEP_INTERVAL = Duration.ofMillis(200);

    private final MirachClient client;
    private final List<Steps> steps;
    private final AtomicLong acknowledged = new AtomicLong();
    private final FutureTask<Void> writing;
    // By the number of a backup.
    private final NavigableMap<Long, Long> minSteps = new TreeMap<>(Map.of(0L, 0L));
    private final NavigableMap<Long, Long> maxSteps = new TreeMap<>();
    private final List<Map<Long, Long>> restoredSteps = List.of(new HashMap<>(), new HashMap<>());

    WrittenSet(Cluster cluster, Random random) throws InterruptedException {
        steps = List.of(new Steps(random.nextLong()), new Steps(random.nextLong()));
        client =
                FutureFailure.await(
                        MirachClients.connect(
                                MirachClientConfig.of(
                                                cluster.endpoints(),
                                                "guest",
                                                "localhost",
                                                UUID.randomUUID().toString())
                                        .withRequestTimeout(Cluster.LIMIT)));
        List<VolumeIo> volumes = new ArrayList<>();
        for (String name : VOLUMES) {
            cluster.createVolume(name, Steps.SIZE_BYTES, 4 << 20);
            volumes.add(FutureFailure.await(client.attach(name, Attachment.Mode.READ_WRITE)));
        }
        writing =
                new FutureTask<>(
                        () -> {
                            while (true) {
                                for (int i = 0; i < volumes.size(); i++) {
                                    steps.get(i).write(acknowledged.get() + 1, volumes.get(i));
                                }
                                acknowledged.incrementAndGet();
                                cluster.clock().pause(STEP_INTERVAL);
                            }
                        });
        new Thread(writing, "guest").start();
    }

    /** The last step that both volumes have. Fails if a write has failed. */
    long step() throws InterruptedException {
        try {
            if (writing.isDone()) {
                writing.get();
            }
        } catch (ExecutionException e) {
            throw new ChaosException("a write has failed: " + e.getCause(), e);
        }
        return acknowledged.get();
    }

    void begunAfter(long backup, long step) {
        minSteps.put(backup, step);
    }

    void published(long backup) throws InterruptedException {
        maxSteps.putIfAbsent(backup, step() + 1);
    }

    /** Fails unless the restored volume is that member of the set, at the instant of the backup. */
    void check(String volume, int member, long backup) throws InterruptedException {
        published(backup);
        AttachedVolume restored =
                FutureFailure.await(client.attach(volume, Attachment.Mode.READ_WRITE));
        long step =
                steps.get(member)
                        .check(
                                restored,
                                Collections.max(minSteps.headMap(backup, true).values()),
                                Collections.min(maxSteps.tailMap(backup).values()));
        FutureFailure.await(restored.detach());
        restoredSteps.get(member).putIfAbsent(backup, step);
        List<Long> known =
                restoredSteps.stream().map(each -> each.getOrDefault(backup, step)).toList();
        long lead = known.get(0) - known.get(1);
        if (known.get(member) != step || lead < 0 || lead > 1) {
            throw new ChaosException(
                    "backup %d is not of one instant: %s has step %d, and the set has %s"
                            .formatted(backup, volume, step, known));
        }
    }

    @Override
    public void close() {
        writing.cancel(true);
        client.close();
    }
}
