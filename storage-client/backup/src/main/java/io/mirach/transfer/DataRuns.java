package io.mirach.transfer;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.mirach.model.Block;
import io.mirach.protocol.Json;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;

/**
 * Where a file has data: ascending, disjoint runs of whole blocks. Small holes count as data: they
 * are read as quickly as they are skipped. So do larger ones in a file that has very many, which
 * would take too much memory.
 */
final class DataRuns {
    private static final int MAX_RUNS = 1 << 20;

    // Start and end of each run, one after the other.
    private long[] bounds = new long[64];
    private int count;
    private long minHoleBytes = 64 << 10;

    private DataRuns() {}

    /** Everything. */
    static DataRuns all(long sizeBytes) {
        DataRuns runs = new DataRuns();
        runs.add(0, sizeBytes);
        return runs;
    }

    /**
     * Reads what {@code qemu-img map --output=json} prints: an array of ranges that cover the file.
     * Only what it calls zero is a hole.
     */
    static DataRuns parse(InputStream ranges, long sizeBytes) throws IOException {
        DataRuns runs = new DataRuns();
        long covered = 0;
        try (JsonParser json = Json.mapper().createParser(ranges)) {
            long start = 0;
            long length = 0;
            boolean zero = false;
            for (JsonToken token = json.nextToken(); token != null; token = json.nextToken()) {
                if (token == JsonToken.FIELD_NAME) {
                    String field = json.currentName();
                    json.nextToken();
                    switch (field) {
                        case "start" -> start = json.getLongValue();
                        case "length" -> length = json.getLongValue();
                        case "zero" -> zero = json.getBooleanValue();
                        default -> json.skipChildren();
                    }
                } else if (token == JsonToken.END_OBJECT) {
                    if (start != covered || length <= 0) {
                        throw new IOException("a range at " + start + " after " + covered);
                    }
                    covered = start + length;
                    if (!zero) {
                        runs.add(start, covered);
                    }
                }
            }
        }
        if (covered < sizeBytes) {
            // It was larger when it was opened; whoever reads it will see that it ends early.
            runs.add(covered, sizeBytes);
        }
        return runs;
    }

    private void add(long start, long end) {
        long from = start / Block.BYTES * Block.BYTES;
        long to = (end + Block.BYTES - 1) / Block.BYTES * Block.BYTES;
        while (size() == MAX_RUNS) {
            minHoleBytes *= 2;
            closeSmallHoles();
        }
        if (count > 0 && from - bounds[count - 1] < minHoleBytes) {
            bounds[count - 1] = to;
            return;
        }
        if (count == bounds.length) {
            bounds = Arrays.copyOf(bounds, 2 * count);
        }
        bounds[count++] = from;
        bounds[count++] = to;
    }

    private void closeSmallHoles() {
        int kept = 2;
        for (int i = 2; i < count; i += 2) {
            if (bounds[i] - bounds[kept - 1] >= minHoleBytes) {
                bounds[kept++] = bounds[i];
                bounds[kept++] = bounds[i + 1];
            } else {
                bounds[kept - 1] = bounds[i + 1];
            }
        }
        count = kept;
    }

    int size() {
        return count / 2;
    }

    /** Where a run begins. */
    long start(int run) {
        return bounds[2 * run];
    }

    /** Where it ends; the last one may end after the file. */
    long end(int run) {
        return bounds[2 * run + 1];
    }
}
