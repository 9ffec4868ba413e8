package io.mirach.ops.chaos.fault;

import static io.mirach.ops.chaos.workload.ClientCalls.result;

import io.mirach.cli.CliClock;
import io.mirach.client.AttachedVolume;
import io.mirach.client.MirachClient;
import io.mirach.client.MirachClientConfig;
import io.mirach.client.MirachClients;
import io.mirach.model.Attachment;
import io.mirach.model.Block;
import io.mirach.model.Slot;
import io.mirach.model.Volume;
import io.mirach.ops.chaos.cluster.ChaosException;
import io.mirach.ops.chaos.cluster.Cluster;
import io.mirach.ops.chaos.cluster.ClusterNode;
import io.mirach.ops.chaos.history.PromiseBrokenException;
import io.mirach.ops.chaos.workload.Mover;
import io.mirach.protocol.HttpEndpoint;
import io.mirach.tls.Credentials;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Measures pauses while one disk is struck. Each placement group is written and read back by a
 * thread of its own, so one that waits holds up no other. A majority would hide that the node's
 * other disks stand still, so their applied indexes are watched too. Confined to one thread.
 */
final class Pulse implements AutoCloseable {
    /** A client's time for an attempt, an election, and the end of a permit, on a busy machine. */
    private static final Duration FAILOVER = Duration.ofSeconds(10);

    /** A disk counts as failed when it has hung for 30 s. */
    private static final Duration STRUCK_LIMIT = FAILOVER.plusSeconds(30);

    private static final Duration INTERVAL = Duration.ofMillis(200);
    private static final String NAME = Mover.STAYING_VOLUME;
    private static final Pattern APPLIED =
            Pattern.compile("(?m)^mirach_replica_applied_index\\{group=\"pg(\\d+)\"} (\\S+)$");

    private final Cluster cluster;
    private final CliClock clock;
    private final MirachClient client;
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<Future<Duration>> struck = new ArrayList<>();
    private final List<Future<Duration>> others = new ArrayList<>();
    private AttachedVolume attached;
    private volatile boolean ending;

    Pulse(Cluster cluster) throws InterruptedException {
        this.cluster = cluster;
        this.clock = cluster.clock();
        if (cluster.admin().volumes().stream().noneMatch(volume -> volume.name().equals(NAME))) {
            cluster.createVolume(
                    NAME, (long) Slot.COUNT * Volume.MIN_EXTENT_BYTES, Volume.MIN_EXTENT_BYTES);
        }
        this.client =
                result(
                        MirachClients.connect(
                                MirachClientConfig.of(
                                                cluster.endpoints(),
                                                NAME,
                                                "chaos",
                                                UUID.randomUUID().toString())
                                        .with(cluster.credentialsOf(NAME))));
    }

    /**
     * @param struckGroups those with a replica on the disk that is struck
     */
    void start(ClusterNode node, Set<Integer> struckGroups) throws InterruptedException {
        attached = result(client.attach(NAME, Attachment.Mode.READ_WRITE));
        Volume volume = client.image().volumeNamed(NAME).orElseThrow();
        Set<Integer> begun = new HashSet<>();
        for (int extent = 0; extent < Slot.COUNT; extent++) {
            int group = volume.placementGroupOfExtent(extent).value();
            long offset = (long) extent * Volume.MIN_EXTENT_BYTES;
            if (begun.add(group)) {
                (struckGroups.contains(group) ? struck : others)
                        .add(threads.submit(() -> beat(offset)));
            }
        }
        begun.removeAll(struckGroups);
        others.add(threads.submit(() -> watch(node, begun)));
    }

    private Duration beat(long offset) throws InterruptedException {
        long longest = 0;
        while (!ending) {
            long begun = clock.nanoTime();
            result(
                    attached.write(
                            offset,
                            Unpooled.wrappedBuffer(new byte[Block.BYTES]).setLong(0, begun)));
            ByteBuf read = result(attached.read(offset, Long.BYTES));
            long found = read.readLong();
            read.release();
            if (found != begun) {
                throw new PromiseBrokenException(
                        "wrote " + begun + " at " + offset + ", and read " + found);
            }
            longest = Math.max(longest, clock.nanoTime() - begun);
            clock.pause(INTERVAL);
        }
        return Duration.ofNanos(longest);
    }

    /**
     * The longest time in which a replica on one of the node's other disks was not seen to apply.
     */
    private Duration watch(ClusterNode node, Set<Integer> otherGroups)
            throws IOException, InterruptedException {
        record Seen(String index, long sinceNanos) {}
        Credentials credentials = cluster.admin().credentials();
        HttpClient http = credentials.newHttpClient().build();
        HttpRequest metrics =
                credentials
                        .request(
                                HttpEndpoint.parse(cluster.network().httpAddress(node.number())),
                                "/metrics")
                        .build();
        Map<Integer, Seen> before = Map.of();
        long longest = 0;
        boolean anySeen = false;
        while (!ending) {
            Matcher line = APPLIED.matcher(http.send(metrics, BodyHandlers.ofString()).body());
            long now = clock.nanoTime();
            Map<Integer, Seen> seen = new HashMap<>();
            while (line.find()) {
                anySeen = true;
                int group = Integer.parseInt(line.group(1));
                if (otherGroups.contains(group)) {
                    Seen fresh = new Seen(line.group(2), now);
                    Seen last = before.getOrDefault(group, fresh);
                    longest = Math.max(longest, now - last.sinceNanos());
                    seen.put(group, last.index().equals(fresh.index()) ? last : fresh);
                }
            }
            before = seen;
            clock.pause(INTERVAL);
        }
        if (!anySeen) {
            throw new ChaosException(node.name() + " shows no applied indexes");
        }
        return Duration.ofNanos(longest);
    }

    /** Ends, and fails if a call failed or a pause was too long. Returns the pauses, for people. */
    String judge() throws InterruptedException {
        ending = true;
        Duration ofStruck = longest(struck);
        Duration ofOthers = longest(others);
        result(attached.detach());
        String pauses =
                "its groups paused for %d ms, other groups and disks for %d ms"
                        .formatted(ofStruck.toMillis(), ofOthers.toMillis());
        if (ofOthers.compareTo(FAILOVER) > 0 || ofStruck.compareTo(STRUCK_LIMIT) > 0) {
            throw new PromiseBrokenException("one disk was struck, and " + pauses);
        }
        return pauses;
    }

    private static Duration longest(List<Future<Duration>> pauses) throws InterruptedException {
        long nanos = 0;
        for (Future<Duration> pause : pauses) {
            nanos = Math.max(nanos, result(pause).toNanos());
        }
        return Duration.ofNanos(nanos);
    }

    @Override
    public void close() {
        threads.shutdownNow();
        client.close();
    }
}
