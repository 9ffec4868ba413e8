package io.mirach.server.chunk.service;

import io.mirach.protocol.scheduler.Scheduler;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.NullMarked;

/**
 * What clients ask of one data dir, so that a busy disk is not taken for a slow one. Thread-safe.
 */
@NullMarked
public final class DirTraffic {
    private record Read(CompletableFuture<?> answer, long begunNanos) {}

    private final LongAdder bytes = new LongAdder();
    private final ReaderThreads readers;
    // One read at a time is watched. If many hang, that one soon does too, or all threads do.
    private volatile Read watched = new Read(CompletableFuture.completedFuture(true), 0);

    DirTraffic(ReaderThreads readers) {
        this.readers = readers;
    }

    void wrote(int length) {
        bytes.add(length);
    }

    void reads(long length, CompletableFuture<?> answer) {
        bytes.add(length);
        if (!answer.isDone() && watched.answer().isDone()) {
            watched = new Read(answer, Scheduler.nanoTime());
        }
    }

    public long bytes() {
        return bytes.sum();
    }

    /** For how long some unanswered read has waited for the disk; zero if none is known. */
    public Duration pendingRead() {
        Read read = watched;
        long nanos = read.answer().isDone() ? 0 : Scheduler.nanoTime() - read.begunNanos();
        return Duration.ofNanos(Math.max(nanos, readers.stuckFor().toNanos()));
    }
}
