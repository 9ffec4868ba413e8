package io.mirach.gateway;

import com.codahale.metrics.Counter;
import com.codahale.metrics.Timer;
import io.mirach.client.Requester;
import io.mirach.client.VolumeIo;
import io.mirach.metrics.ChangingGauges;
import io.mirach.metrics.Metrics;
import io.mirach.model.PathState;
import io.mirach.nvme.Subsystem;
import io.netty.buffer.ByteBuf;
import java.util.Collection;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * What a gateway's clients get, by volume and kind of request, and the network by node.
 * Thread-safe.
 */
final class GatewayMetrics {
    private static final String STAGE = "mirach_stage_duration_seconds";
    private static final String STAGE_HELP = "Time that a request spent in a stage of its way.";

    private enum Operation {
        READ,
        WRITE,
        DISCARD,
        FLUSH
    }

    private final Metrics metrics = Metrics.ofThisProcess();

    Metrics.Page page(String accept) {
        return metrics.page(accept);
    }

    Metrics.Beans showByJmx() {
        return metrics.showByJmx();
    }

    /** A sample of the stage {@code network}. They are few, so each looks its timer up. */
    void roundTrip(String node, long nanos) {
        metrics.timer(STAGE, STAGE_HELP, "stage", "network", "node", node)
                .update(nanos, TimeUnit.NANOSECONDS);
    }

    /** The volume was deleted, or has another name from now on. */
    void forget(String volume) {
        metrics.forget("volume", volume);
    }

    void tookOver(String volume) {
        metrics.counter(
                        "mirach_gateway_takeovers_total",
                        "Attachments of hosts that this gateway took over from the other one.",
                        "volume",
                        volume)
                .inc();
    }

    /** From now on, shows the paths of these. */
    void showPaths(Supplier<Collection<Subsystem>> subsystems) {
        ChangingGauges gauges = metrics.changingGauges();
        metrics.changing(
                () -> {
                    ChangingGauges.Look look = gauges.look();
                    subsystems.get().forEach(subsystem -> addPath(look, subsystem));
                    look.show();
                });
    }

    private static void addPath(ChangingGauges.Look look, Subsystem subsystem) {
        String volume = subsystem.names().volume();
        String host = subsystem.order().host();
        look.add(
                "mirach_gateway_path_connected",
                "1 while the host has an NVMe controller here.",
                subsystem.isConnected() ? 1 : 0,
                "volume",
                volume,
                "host",
                host);
        PathState now = subsystem.state();
        for (PathState state : PathState.values()) {
            look.add(
                    "mirach_gateway_path_state",
                    "1 for the state that the host is told of its path.",
                    state == now ? 1 : 0,
                    "volume",
                    volume,
                    "host",
                    host,
                    "state",
                    state.name().toLowerCase(Locale.ROOT));
        }
    }

    VolumeIo measured(VolumeIo volume) {
        volume.tell(new Waiting(volume.name()));
        return new MeasuredVolume(volume, new Requester());
    }

    /** What of a volume's requests is spent here, as a stage beside those that nodes measure. */
    private final class Waiting implements VolumeIo.Waits {
        private final Timer reads;
        private final Timer writes;

        Waiting(String volume) {
            this.reads = timer(volume, Operation.READ);
            this.writes = timer(volume, Operation.WRITE);
        }

        private Timer timer(String volume, Operation operation) {
            return metrics.timer(
                    STAGE,
                    STAGE_HELP,
                    "stage",
                    "gateway",
                    "volume",
                    volume,
                    "operation",
                    operation.name().toLowerCase(Locale.ROOT));
        }

        @Override
        public void read(long nanos) {
            reads.update(nanos, TimeUnit.NANOSECONDS);
        }

        @Override
        public void changed(long nanos) {
            writes.update(nanos, TimeUnit.NANOSECONDS);
        }
    }

    /** One kind of request to one volume. */
    private final class Requests {
        private final Timer time;
        private final Counter bytes;
        private final Counter failures;
        private final Requester requester;

        Requests(String volume, Operation operation, Requester requester) {
            this.requester = requester;
            String[] labels = {
                "volume", volume, "operation", operation.name().toLowerCase(Locale.ROOT)
            };
            time =
                    metrics.timer(
                            "mirach_gateway_request_duration_seconds",
                            "Time until the cluster had answered a request of a client.",
                            labels);
            bytes =
                    metrics.counter(
                            "mirach_gateway_bytes_total",
                            "Bytes that clients asked for or sent.",
                            labels);
            failures =
                    metrics.counter(
                            "mirach_gateway_failures_total",
                            "Requests of clients that failed.",
                            labels);
        }

        <T> CompletableFuture<T> count(long length, long begunNanos, CompletableFuture<T> answer) {
            bytes.inc(length);
            return answer.whenComplete(
                    (done, failure) -> {
                        time.update(System.nanoTime() - begunNanos, TimeUnit.NANOSECONDS);
                        if (failure != null && !requester.isCancelled()) {
                            failures.inc();
                        }
                    });
        }
    }

    private final class MeasuredVolume extends ForwardingVolume {
        private final Requests reads;
        private final Requests writes;
        private final Requests discards;
        private final Requests flushes;

        MeasuredVolume(VolumeIo volume, Requester requester) {
            super(volume);
            this.reads = new Requests(volume.name(), Operation.READ, requester);
            this.writes = new Requests(volume.name(), Operation.WRITE, requester);
            this.discards = new Requests(volume.name(), Operation.DISCARD, requester);
            this.flushes = new Requests(volume.name(), Operation.FLUSH, requester);
        }

        @Override
        public VolumeIo forRequester(Requester requester) {
            return new MeasuredVolume(volume.forRequester(requester), requester);
        }

        @Override
        public CompletableFuture<ByteBuf> read(long offsetBytes, int lengthBytes) {
            long begun = System.nanoTime();
            return reads.count(lengthBytes, begun, volume.read(offsetBytes, lengthBytes));
        }

        @Override
        public CompletableFuture<Void> write(long offsetBytes, ByteBuf data) {
            long begun = System.nanoTime();
            int length = data.readableBytes();
            return writes.count(length, begun, volume.write(offsetBytes, data));
        }

        @Override
        public CompletableFuture<Void> writeZeroes(
                long offsetBytes, long lengthBytes, boolean keepAllocated) {
            long begun = System.nanoTime();
            return writes.count(
                    lengthBytes,
                    begun,
                    volume.writeZeroes(offsetBytes, lengthBytes, keepAllocated));
        }

        @Override
        public CompletableFuture<Void> discard(long offsetBytes, long lengthBytes) {
            long begun = System.nanoTime();
            return discards.count(lengthBytes, begun, volume.discard(offsetBytes, lengthBytes));
        }

        @Override
        public CompletableFuture<Void> flush() {
            long begun = System.nanoTime();
            return flushes.count(0, begun, volume.flush());
        }
    }
}
