package io.mirach.backup.chain;

/** Told how far a job is, on the thread that runs it. The total may grow. */
public interface Meter {
    Meter NONE = (doneBytes, totalBytes) -> {};

    void at(long doneBytes, long totalBytes);
}
