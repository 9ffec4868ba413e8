package io.mirach.ops.chaos;

import static io.mirach.ops.chaos.workload.ClientCalls.result;

import io.mirach.admin.AdminCall;
import io.mirach.admin.Routes;
import io.mirach.client.AttachedVolume;
import io.mirach.client.MirachClient;
import io.mirach.client.MirachClientConfig;
import io.mirach.client.MirachClients;
import io.mirach.load.ExplanationView;
import io.mirach.model.Attachment;
import io.mirach.model.Block;
import io.mirach.model.Gateway;
import io.mirach.model.Slot;
import io.mirach.model.SlotBits;
import io.mirach.model.Volume;
import io.mirach.ops.chaos.cluster.Cluster;
import io.mirach.ops.chaos.history.PromiseBrokenException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * A guest that writes and reads a block of each placement group five times a second, during one
 * strike. Its client announces itself as a gateway, so it complains and explains as one does.
 * Confined to one thread.
 */
@NullMarked
final class QuietGuest implements AutoCloseable {
    static final Duration LONGEST_WAIT = Duration.ofSeconds(3);

    private static final String NAME = "quiet-guest";
    private static final Gateway GATEWAY = new Gateway(NAME, "chaos", List.of(), List.of());
    private static final Duration INTERVAL = Duration.ofMillis(200);
    // A gateway explains only longer waits, and does so a second later.
    private static final Duration SLOW = Duration.ofSeconds(1);

    /**
     * @param explanation by its gateway; empty for a short wait
     */
    record Wait(Duration longest, String explanation) {
        @Override
        public String toString() {
            return "a quiet guest waited " + longest.toMillis() + " ms" + explanation;
        }
    }

    private final Cluster cluster;
    private final MirachClient client;
    private final ScheduledExecutorService threads =
            Executors.newScheduledThreadPool(Slot.COUNT + 1);
    private final List<Future<Long>> longestNanos = new ArrayList<>();
    private volatile boolean ending;

    QuietGuest(Cluster cluster) throws InterruptedException {
        this.cluster = cluster;
        var config =
                MirachClientConfig.of(
                        cluster.endpoints(), NAME, "chaos", UUID.randomUUID().toString());
        this.client = result(MirachClients.connect(config.with(cluster.credentialsOf(NAME))));
    }

    /** Returns what {@link #end} takes. */
    AttachedVolume start() throws InterruptedException {
        if (cluster.admin().volumes().stream().noneMatch(volume -> volume.name().equals(NAME))) {
            cluster.createVolume(
                    NAME,
                    (long) Slot.COUNT * Volume.MIN_EXTENT_BYTES,
                    Volume.MIN_EXTENT_BYTES,
                    Slot.COUNT);
        }
        result(client.registerGateway(GATEWAY));
        threads.scheduleWithFixedDelay(
                () -> client.registerGateway(GATEWAY), 2, 2, TimeUnit.SECONDS);
        AttachedVolume attached = result(client.attach(NAME, Attachment.Mode.READ_WRITE));
        Volume volume = client.image().volumeNamed(NAME).orElseThrow();
        for (var group : SlotBits.counts(volume).keySet()) {
            long offset = (long) volume.slots().indexOf(group) * Volume.MIN_EXTENT_BYTES;
            longestNanos.add(threads.submit(() -> work(attached, offset)));
        }
        return attached;
    }

    private long work(AttachedVolume attached, long offset) throws InterruptedException {
        long longest = 0;
        while (!ending) {
            long begun = System.nanoTime();
            result(
                    attached.write(
                            offset,
                            Unpooled.wrappedBuffer(new byte[Block.BYTES]).setLong(0, begun)));
            long written = System.nanoTime();
            ByteBuf read = result(attached.read(offset, Long.BYTES));
            longest = Math.max(longest, Math.max(written - begun, System.nanoTime() - written));
            long found = read.readLong();
            read.release();
            if (found != begun) {
                throw new PromiseBrokenException(
                        "wrote " + begun + " at " + offset + ", and read " + found);
            }
            cluster.clock().pause(INTERVAL);
        }
        return longest;
    }

    /** Fails if a request has failed. Leaves only its volume behind. */
    Wait end(AttachedVolume attached) throws InterruptedException {
        ending = true;
        long nanos = 0;
        for (Future<Long> each : longestNanos) {
            nanos = Math.max(nanos, result(each));
        }
        threads.shutdownNow();
        Duration longest = Duration.ofNanos(nanos);
        String explanation = longest.compareTo(SLOW) > 0 ? explain() : "";
        result(attached.detach());
        cluster.admin().removeGateway(NAME, true);
        return new Wait(longest, explanation);
    }

    private String explain() throws InterruptedException {
        cluster.clock().pause(SLOW);
        result(client.registerGateway(GATEWAY));
        AdminCall call = AdminCall.get(Routes.path(Routes.VOLUME_EXPLAIN, NAME));
        return cluster.admin().calls().one(call, ExplanationView.class).slowRequests().stream()
                .max(Comparator.comparingLong(slow -> slow.request().tookMs()))
                .map(slow -> " (" + slow.request().operation() + ": " + slow.waited() + ")")
                .orElse("");
    }

    @Override
    public void close() {
        threads.shutdownNow();
        client.close();
    }
}
