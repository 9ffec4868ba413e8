package io.mirach.model;

/**
 * A volume is in the trash: it has lost its name and cannot be used, and all that is in it stays
 * until it is deleted for good.
 *
 * @param atMs since when, by the wall clock; milliseconds since 1970
 * @param untilMs from when on it may be deleted
 */
public record Trashed(long atMs, long untilMs) {
    /** 0 for a volume that only waits for its clones. */
    public long keepMs() {
        return untilMs - atMs;
    }
}
