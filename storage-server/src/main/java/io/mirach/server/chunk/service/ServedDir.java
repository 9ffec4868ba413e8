package io.mirach.server.chunk.service;

import io.mirach.protocol.scheduler.Scheduler;
import java.util.UUID;

/** The queues of one data dir. Each has its own, so a disk that hangs holds up no other. */
record ServedDir(UUID id, ReaderThreads readers, FairWrites writes, DirTraffic traffic) {
    static ServedDir of(UUID id, ChunkServiceConfig config) {
        return new ServedDir(
                id,
                new ReaderThreads(config.readerThreads(), config.maxQueuedReads()),
                new FairWrites(config.writeShareBytes(), Scheduler::nanoTime),
                new DirTraffic());
    }

    void close() {
        writes.close();
        readers.close();
    }
}
