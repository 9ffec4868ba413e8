package io.mirach.server.history;

import io.mirach.admin.watch.LoadView;
import io.mirach.client.transport.NodeRequests;
import io.mirach.model.ClusterImage;
import io.mirach.model.PlacementGroup;
import io.mirach.model.Replica;
import io.mirach.model.StorageNode;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.JsonBody;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.cluster.observation.NodeObservations;
import io.mirach.server.transport.RequestHandler;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the history. The meta leader asks all nodes for their load once a period. Half a period
 * later, each member of the meta group asks the others for the samples that it lacks. Thread-safe;
 * never blocks.
 */
public final class Recorder {
    /** Between two calls of {@link #tick}. */
    public static final Duration INTERVAL = Duration.ofSeconds(1);

    private static final Logger LOG = LoggerFactory.getLogger(Recorder.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(3);
    private static final long HISTORY_BYTES = 12 << 20;
    // A row takes about 25 bytes. One report must fit a frame, and all of them stay in memory.
    private static final int ROWS_OF_A_NODE = 30_000;
    private static final int ROWS_OF_ALL_NODES = 400_000;

    /** What one node has reported, and its sum. */
    public record OfNode(LoadReport report, LoadView total) {}

    private record Round(long period, Map<String, OfNode> nodes) {}

    private final String self;
    private final Supplier<ClusterImage> topology;
    private final NodeObservations seen;
    private final NodeRequests channel;
    private final LongSupplier nowMs;
    private final Executor thread;
    private final LoadHistory history;
    private volatile Round newest = new Round(0, Map.of());
    // Confined to the thread that ticks.
    private long halfPeriod = -1;

    /**
     * @param thread one thread, for the work that is too long for an event loop
     */
    public Recorder(
            String self,
            Supplier<ClusterImage> topology,
            NodeObservations seen,
            NodeRequests channel,
            LongSupplier nowMs,
            Executor thread) {
        this.self = self;
        this.topology = topology;
        this.seen = seen;
        this.channel = channel;
        this.nowMs = nowMs;
        this.thread = thread;
        this.history = new LoadHistory(nowMs, HISTORY_BYTES);
    }

    public LoadHistory history() {
        return history;
    }

    /** The newest reports by node, unless they are old. Only the leader has any. */
    public Map<String, OfNode> nodes() {
        Round round = newest;
        return Math.abs(history.period() - round.period()) <= LoadHistory.CURRENT_PERIODS
                ? round.nodes()
                : Map.of();
    }

    /**
     * @param ownLoad takes this node's report, of at most so many rows
     */
    public Map<Opcode, RequestHandler> handlers(IntFunction<LoadReport> ownLoad) {
        return Map.of(
                Opcode.REPORT_LOAD,
                aside(LoadReport.Query.class, query -> ownLoad.apply(query.maxRows())),
                Opcode.READ_HISTORY,
                aside(LoadHistory.Gaps.class, history::filling));
    }

    private <Q> RequestHandler aside(Class<Q> type, Function<Q, Object> answer) {
        return RequestHandler.ofJson(
                type,
                (caller, query) -> {
                    try {
                        return CompletableFuture.supplyAsync(() -> answer.apply(query), thread);
                    } catch (RejectedExecutionException e) {
                        throw new MirachException(
                                ErrorCode.SHUTTING_DOWN, "this node is stopping", e);
                    }
                });
    }

    public void tick(boolean leads) {
        long before = halfPeriod;
        halfPeriod = nowMs.getAsLong() / (LoadHistory.PERIOD_MS / 2);
        if (halfPeriod == before) {
            return;
        }
        ClusterImage image = topology.get();
        // At once after a start: in a rolling restart, the other members go next.
        if (before < 0 || (halfPeriod + 1) / 2 != (before + 1) / 2) {
            fillGaps(image);
        }
        if (!leads) {
            newest = new Round(0, Map.of());
        } else if (halfPeriod / 2 != before / 2) {
            collect(image, halfPeriod / 2);
        }
    }

    private void fillGaps(ClusterImage image) {
        List<String> members = image.metaReplicas().holders().stream().map(Replica::node).toList();
        if (!members.contains(self)) {
            history.clear();
            return;
        }
        for (String member : members) {
            StorageNode node = image.nodes().get(member);
            if (node != null && !member.equals(self)) {
                fillGapsFrom(node);
            }
        }
    }

    private void fillGapsFrom(StorageNode member) {
        LoadHistory.Gaps gaps = history.gaps();
        if (gaps.periods().isEmpty()) {
            return;
        }
        ask(member, Opcode.READ_HISTORY, gaps, LoadHistory.Page.class)
                .thenAccept(
                        answer -> {
                            answer.ifPresent(page -> page.samples().forEach(history::add));
                            if (answer.filter(LoadHistory.Page::more).isPresent()) {
                                fillGapsFrom(member);
                            }
                        });
    }

    private void collect(ClusterImage image, long period) {
        var query =
                new LoadReport.Query(
                        Math.min(
                                ROWS_OF_A_NODE,
                                ROWS_OF_ALL_NODES / Math.max(1, image.nodes().size())));
        Map<String, CompletableFuture<Optional<LoadReport>>> asked = new HashMap<>();
        image.nodes()
                .forEach(
                        (name, node) ->
                                asked.put(
                                        name,
                                        ask(node, Opcode.REPORT_LOAD, query, LoadReport.class)));
        CompletableFuture.allOf(asked.values().toArray(CompletableFuture[]::new))
                .thenRunAsync(
                        () -> {
                            Map<String, LoadReport> reports = new HashMap<>();
                            asked.forEach(
                                    (node, answer) ->
                                            Scheduler.join(answer)
                                                    .ifPresent(
                                                            report -> reports.put(node, report)));
                            if (!reports.isEmpty()) {
                                record(period, reports, space(image));
                            }
                        },
                        thread);
    }

    private void record(long period, Map<String, LoadReport> reports, Sample.Space space) {
        LoadSum total = new LoadSum();
        Map<Long, LoadSum> sums = new HashMap<>();
        Map<String, OfNode> nodes = new HashMap<>();
        reports.forEach(
                (node, report) -> {
                    LoadSum here = new LoadSum();
                    report.forEachRow(
                            row -> {
                                total.add(row, report.seconds());
                                here.add(row, report.seconds());
                                sums.computeIfAbsent(row.volume(), id -> new LoadSum())
                                        .add(row, report.seconds());
                            });
                    nodes.put(node, new OfNode(report, here.view()));
                });
        sums.remove(LoadReport.OTHER_VOLUMES);
        Map<Long, LoadView> volumes = new HashMap<>();
        sums.forEach((id, sum) -> volumes.put(id, sum.view()));
        newest = new Round(period, nodes);
        history.add(Sample.of(period, period, total.view(), space, volumes));
    }

    private Sample.Space space(ClusterImage image) {
        int counted = 0;
        long bytes = 0;
        for (PlacementGroup group : image.placementGroups().values()) {
            Optional<Long> live = seen.disks().liveBytes(group.raftGroupId());
            if (live.isPresent()) {
                int replicas = group.replicaSet().replicas().size();
                counted += replicas * group.raftGroupId().hashCode();
                bytes += replicas * live.get();
            }
        }
        return new Sample.Space(counted, bytes);
    }

    /** Empty if the node does not answer. */
    private <T> CompletableFuture<Optional<T>> ask(
            StorageNode node, Opcode opcode, Object query, Class<T> type) {
        return channel.request(
                        node.nativeAddress(),
                        opcode,
                        JsonBody.encode(query, ByteBufAllocator.DEFAULT),
                        TIMEOUT)
                .thenApply(Recorder::onHeap)
                .thenApplyAsync(body -> Optional.of(JsonBody.decode(body, type)), thread)
                .exceptionally(
                        failure -> {
                            LOG.debug("{} does not answer {}", node.name(), opcode, failure);
                            return Optional.empty();
                        });
    }

    /** A pooled buffer would leak if the thread ended before its task. */
    private static ByteBuf onHeap(ByteBuf body) {
        byte[] bytes = ByteBufUtil.getBytes(body);
        body.release();
        return Unpooled.wrappedBuffer(bytes);
    }
}
