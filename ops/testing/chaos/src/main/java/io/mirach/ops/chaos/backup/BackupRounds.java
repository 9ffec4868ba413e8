package io.mirach.ops.chaos.backup;

import io.mirach.admin.backup.BackupClient;
import io.mirach.cli.CliClock;
import io.mirach.key.KeyFiles;
import io.mirach.ops.chaos.cluster.Cluster;
import io.mirach.ops.chaos.cluster.ClusterNode;
import io.mirach.ops.chaos.cluster.Equipment;
import io.mirach.ops.chaos.cluster.Gateway;
import io.mirach.ops.chaos.cluster.LoopbackNetwork;
import io.mirach.ops.chaos.cluster.S3Server;
import io.mirach.ops.chaos.cluster.Shell;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Each round orders work, and kills or pauses a process while it runs. Confined to one thread,
 * except {@link #close}.
 */
public final class BackupRounds implements AutoCloseable {
    private enum Victim {
        WORKER,
        META_LEADER,
        S3_SERVER
    }

    private enum Blow {
        KILL,
        PAUSE,
        LONG_PAUSE
    }

    private static final int NODES = 3;
    // In between, a blow meets what the ones before have left unfinished.
    private static final int SETTLE_EVERY = 10;
    private static final int LONG_PAUSE_EVERY = 40;
    private static final List<Victim> LONG_PAUSED =
            List.of(Victim.WORKER, Victim.S3_SERVER, Victim.WORKER, Victim.META_LEADER);
    // Longer than a worker may be silent, and than a request waits for the store.
    private static final Duration LONG_PAUSE = Duration.ofSeconds(33);

    private final Cluster cluster;
    private final S3Server s3;
    private final Path keys;
    private final Consumer<String> out;
    private final List<Gateway> workers = new ArrayList<>();
    private final Map<String, Integer> counts = new TreeMap<>();

    public BackupRounds(Path launcher, Path folder, CliClock clock, Consumer<String> out)
            throws IOException {
        this.cluster =
                new Cluster(
                        new LoopbackNetwork(NODES, "no link is cut"),
                        NODES,
                        2,
                        Equipment.build(launcher, folder, Set.of()),
                        clock);
        this.s3 = new S3Server(S3Server.Kind.chosen(), folder.resolve("s3"));
        this.keys = folder.resolve("keys");
        this.out = out;
    }

    /** Fails with {@link ChaosException} at the first violation. */
    public void run(int rounds, long seed, Duration limit)
            throws IOException, InterruptedException {
        Random random = new Random(seed);
        long begunNanos = cluster.clock().nanoTime();
        start();
        try (WrittenSet set = new WrittenSet(cluster, random)) {
            Orders orders = new Orders(cluster, s3, new KeyFiles(keys), set);
            orders.orderBackup();
            orders.awaitAll();
            for (int round = 1; round <= rounds; round++) {
                orders.orderAll(new Random(random.nextLong()));
                strike(round, orders, new Random(random.nextLong()));
                workers.forEach(Gateway::requireAlive);
                if (round % SETTLE_EVERY == 0) {
                    orders.awaitAll();
                }
                if (limit.minusNanos(cluster.clock().nanoTime() - begunNanos).isNegative()) {
                    out.accept("the time is over after %d of %d rounds".formatted(round, rounds));
                    break;
                }
            }
            orders.awaitAll();
            out.accept(counts.toString());
            out.accept(orders.finish());
        }
    }

    private void start() throws IOException, InterruptedException {
        s3.start();
        try {
            cluster.start();
        } catch (MirachException e) {
            if (e.code() != ErrorCode.UNKNOWN_OUTCOME) {
                throw e;
            }
            // On a starved machine, forming takes longer than the call waits.
            cluster.awaitServing();
        }
        // At these rates, small jobs last long enough to be hit.
        String settings =
                """
                backups: {keys: %s, stores: {%s: {credentials-file: %s}}}
                limits: {backup-rate: 1MiB, restore-rate: 1MiB}
                """
                        .formatted(keys, Orders.STORE, s3.credentialsFile());
        workers.add(cluster.newWorker("worker-1", settings));
        workers.add(cluster.newWorker("worker-2", settings));
        workers.forEach(Gateway::start);
        cluster.await(
                "both workers",
                () -> {
                    workers.forEach(Gateway::requireAlive);
                    return new BackupClient(cluster.admin()).summary().workers().size()
                            == workers.size();
                });
    }

    private void strike(int round, Orders orders, Random random)
            throws IOException, InterruptedException {
        Victim victim = Victim.values()[random.nextInt(Victim.values().length)];
        Blow blow = random.nextBoolean() ? Blow.KILL : Blow.PAUSE;
        Duration pause = Duration.ofMillis(100 + random.nextInt(2000));
        if (round % LONG_PAUSE_EVERY == SETTLE_EVERY) {
            victim = LONG_PAUSED.get(round / LONG_PAUSE_EVERY % LONG_PAUSED.size());
            blow = Blow.LONG_PAUSE;
            pause = LONG_PAUSE;
            cluster.await("a backup to run", () -> !orders.work().backups().isEmpty());
        }
        // Mostly short: sweeps are quick.
        cluster.clock().pause(Duration.ofMillis(random.nextInt(50 << random.nextInt(5))));
        Orders.Work work = orders.work();
        out.accept("round %d: %s of %s during %s".formatted(round, blow, victim, work));
        counts.merge(blow + " of " + victim, 1, Integer::sum);
        counts.merge("during a backup", work.backups().isEmpty() ? 0 : 1, Integer::sum);
        counts.merge("during a restore", work.restores().isEmpty() ? 0 : 1, Integer::sum);
        counts.merge("with upkeep unfinished", work.upkeep() ? 1 : 0, Integer::sum);
        switch (victim) {
            case WORKER -> {
                List<String> busy =
                        blow == Blow.LONG_PAUSE || random.nextBoolean()
                                ? work.backups()
                                : work.restores();
                Gateway worker =
                        workers.stream()
                                .filter(each -> busy.contains(each.name()))
                                .findFirst()
                                .orElse(workers.get(random.nextInt(workers.size())));
                if (blow == Blow.KILL) {
                    worker.kill();
                    worker.start();
                } else {
                    worker.pause();
                    cluster.clock().pause(pause);
                    if (blow == Blow.LONG_PAUSE) {
                        // It wakes up after the other has done its jobs.
                        orders.awaitAll();
                    }
                    worker.resume();
                }
            }
            case META_LEADER -> {
                ClusterNode leader = metaLeader();
                if (blow == Blow.KILL) {
                    leader.kill();
                    leader.start();
                } else {
                    pause(leader.pid(), pause);
                }
            }
            case S3_SERVER -> {
                if (blow == Blow.KILL) {
                    s3.kill();
                    s3.start();
                } else {
                    pause(s3.pid(), pause);
                }
            }
        }
    }

    private ClusterNode metaLeader() throws InterruptedException {
        List<String> names = new ArrayList<>();
        cluster.await(
                "a meta leader",
                () -> cluster.admin().status().metaLeader().map(names::add).isPresent());
        return cluster.nodes().stream()
                .filter(node -> names.contains(node.name()))
                .findFirst()
                .orElseThrow();
    }

    private void pause(long pid, Duration time) throws InterruptedException {
        Shell.run("kill", "-STOP", Long.toString(pid));
        cluster.clock().pause(time);
        Shell.run("kill", "-CONT", Long.toString(pid));
    }

    @Override
    public void close() {
        cluster.close();
        s3.close();
    }
}
