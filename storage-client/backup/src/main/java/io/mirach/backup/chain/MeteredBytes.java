package io.mirach.backup.chain;

/** Counts for a meter. Confined to a job's thread. */
final class MeteredBytes {
    private final Meter meter;
    private long doneBytes;
    private long totalBytes;

    MeteredBytes(Meter meter) {
        this.meter = meter;
    }

    void expect(long bytes) {
        totalBytes += bytes;
        advance(0);
    }

    void advance(long bytes) {
        doneBytes += bytes;
        meter.at(doneBytes, Math.max(doneBytes, totalBytes));
    }
}
