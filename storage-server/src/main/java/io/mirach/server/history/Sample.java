package io.mirach.server.history;

import io.mirach.admin.watch.LoadView;
import io.mirach.model.VolumeId;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * The cluster's figures for one period of {@link LoadHistory#PERIOD_MS}, or the mean of several.
 *
 * @param first the number of its first period, counted since 1970
 * @param packed a row for each volume that was used, by id: the id and five floats
 */
@SuppressWarnings("ArrayRecordComponent") // Never changed or compared.
public record Sample(long first, long last, LoadView total, Space space, byte[] packed) {
    /** The busiest are kept. So many fit a frame. */
    static final int MAX_VOLUMES = 20_000;

    private static final int ROW_BYTES = Long.BYTES + 5 * Float.BYTES;

    /**
     * The live data of all replicas at the end.
     *
     * @param dirs a hash of what was counted
     */
    public record Space(int dirs, long usedBytes) {}

    static Sample of(
            long first, long last, LoadView total, Space space, Map<Long, LoadView> volumes) {
        List<Map.Entry<Long, LoadView>> rows = new ArrayList<>(volumes.entrySet());
        if (rows.size() > MAX_VOLUMES) {
            rows.sort(Comparator.comparingDouble(row -> -row.getValue().iops()));
            rows = rows.subList(0, MAX_VOLUMES);
        }
        rows.sort(Map.Entry.comparingByKey());
        ByteBuffer out = ByteBuffer.allocate(rows.size() * ROW_BYTES);
        for (Map.Entry<Long, LoadView> row : rows) {
            LoadView load = row.getValue();
            out.putLong(row.getKey())
                    .putFloat((float) load.readIops())
                    .putFloat((float) load.writeIops())
                    .putFloat((float) load.readBytesPerSecond())
                    .putFloat((float) load.writeBytesPerSecond())
                    .putFloat((float) load.p99Ms());
        }
        return new Sample(first, last, total, space, out.array());
    }

    private static LoadView read(ByteBuffer in) {
        return new LoadView(
                in.getFloat(), in.getFloat(), in.getFloat(), in.getFloat(), in.getFloat());
    }

    public LoadView ofVolume(VolumeId volume) {
        ByteBuffer in = ByteBuffer.wrap(packed);
        int low = 0;
        int end = packed.length / ROW_BYTES;
        while (low < end) {
            int middle = (low + end) >>> 1;
            long id = in.position(middle * ROW_BYTES).getLong();
            if (id == volume.value()) {
                return read(in);
            } else if (id < volume.value()) {
                low = middle + 1;
            } else {
                end = middle;
            }
        }
        return LoadView.IDLE;
    }

    /** The sum of some volumes. */
    public LoadView ofVolumes(Predicate<VolumeId> counts) {
        LoadView sum = LoadView.IDLE;
        for (ByteBuffer in = ByteBuffer.wrap(packed); in.hasRemaining(); ) {
            boolean counted = counts.test(new VolumeId(in.getLong()));
            LoadView load = read(in);
            sum = counted ? sum.plus(load) : sum;
        }
        return sum;
    }

    /** Those that were used, by id. */
    public Map<Long, LoadView> volumes() {
        Map<Long, LoadView> volumes = new HashMap<>();
        for (ByteBuffer in = ByteBuffer.wrap(packed); in.hasRemaining(); ) {
            volumes.put(in.getLong(), read(in));
        }
        return volumes;
    }

    long periods() {
        return last - first + 1;
    }

    Sample mergedWith(Sample later) {
        double share = (double) periods() / (periods() + later.periods());
        Map<Long, LoadView> both = volumes();
        both.replaceAll((id, load) -> load.times(share));
        later.volumes()
                .forEach((id, load) -> both.merge(id, load.times(1 - share), LoadView::plus));
        return of(
                first,
                later.last,
                total.times(share).plus(later.total.times(1 - share)),
                later.space,
                both);
    }
}
