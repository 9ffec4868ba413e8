package io.mirach.server.history;

import io.mirach.load.Hints;
import io.mirach.load.Histogram;
import io.mirach.load.MetricsPage;
import io.mirach.load.MetricsPage.Series;
import io.mirach.load.NodeLoad;
import io.mirach.load.TimeSpent;
import io.mirach.load.VolumeLoad;
import io.mirach.server.chunk.service.VolumeTimes.Kind;
import io.mirach.server.cluster.observation.NodeHeartbeat;
import io.mirach.server.store.format.Varint;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * The answer to REPORT_LOAD: what a node has served since it was last asked.
 *
 * @param packed the rows, as numbers of variable length
 */
@SuppressWarnings("ArrayRecordComponent") // Never changed or compared.
public record LoadReport(double seconds, byte[] packed, List<Stage> stages) {
    /** Stands for all volumes beyond {@link Query#maxRows}. */
    static final long OTHER_VOLUMES = 0;

    // By their numbers on the wire.
    private static final List<Kind> KINDS = List.of(Kind.READ, Kind.WRITE, Kind.ZERO);

    /** The question. */
    record Query(int maxRows) {}

    /** One kind of requests to one volume. */
    public record Row(long volume, Kind kind, Tally tally) {}

    /** The time that all writes of a data dir spent in a stage. */
    public record Stage(String dir, String stage, long writes, double seconds) {
        public static Stage of(String dir, String stage, Tally tally) {
            return new Stage(dir, stage, tally.count(), tally.histogram().sumSeconds());
        }
    }

    /** The busiest rows stay apart. */
    public static LoadReport of(double seconds, List<Row> rows, List<Stage> stages, int maxRows) {
        List<Row> sorted = new ArrayList<>(rows);
        if (rows.size() > maxRows) {
            sorted.sort(Comparator.comparingLong(row -> -row.tally().count()));
        }
        ByteBuf out = Unpooled.buffer();
        sorted.stream().limit(maxRows).forEach(row -> write(row, out));
        sorted.stream()
                .skip(maxRows)
                .collect(Collectors.toMap(Row::kind, Row::tally, Tally::plus))
                .forEach((kind, tally) -> write(new Row(OTHER_VOLUMES, kind, tally), out));
        byte[] packed = ByteBufUtil.getBytes(out);
        out.release();
        return new LoadReport(seconds, packed, stages);
    }

    private static void write(Row row, ByteBuf out) {
        Varint.write(out, row.volume());
        out.writeByte(KINDS.indexOf(row.kind()));
        row.tally().write(out);
    }

    void forEachRow(Consumer<Row> visitor) {
        ByteBuf in = Unpooled.wrappedBuffer(packed);
        while (in.isReadable()) {
            visitor.accept(new Row(Varint.read(in), KINDS.get(in.readByte()), Tally.read(in)));
        }
    }

    /**
     * As the CLI would read it from the node's metrics.
     *
     * @param names of the volumes to include, by id
     */
    public NodeLoad asMetrics(
            String node, Map<Long, String> names, List<NodeHeartbeat.DirUsage> dirs) {
        Map<Series, Double> values = new HashMap<>();
        Map<Series, Histogram> times = new HashMap<>();
        forEachRow(
                row -> {
                    String name = names.get(row.volume());
                    if (name != null) {
                        var labels =
                                Map.of(
                                        "volume",
                                        name,
                                        "operation",
                                        row.kind().name().toLowerCase(Locale.ROOT));
                        values.put(
                                new Series(VolumeLoad.BYTES, labels), (double) row.tally().bytes());
                        times.put(new Series(VolumeLoad.DURATION, labels), row.tally().histogram());
                    }
                });
        for (Stage each : stages) {
            times.put(
                    new Series(TimeSpent.STAGE, Map.of("dir", each.dir(), "stage", each.stage())),
                    new Histogram(
                            new TreeMap<>(Map.of(Double.POSITIVE_INFINITY, (double) each.writes())),
                            each.seconds()));
        }
        for (NodeHeartbeat.DirUsage dir : dirs) {
            values.put(
                    new Series(Hints.DIR_SYNC, Map.of("dir", dir.path())), (double) dir.syncMs());
        }
        return new NodeLoad(node, seconds, new MetricsPage(values, times));
    }
}
