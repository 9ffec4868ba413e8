package io.mirach.server.chunk.service;

import io.mirach.protocol.scheduler.Scheduler;
import java.util.UUID;

/** The queues of one data dir. Each has its own, so a disk that hangs holds up no other. */
record ServedDir(UUID id, ReaderThreads readers, FairWrites writes, DirTraffic traffic) {
    static ServedDir of(UUID id, ChunkServiceConfig config) {
        ReaderThreads readers = new ReaderThreads(config.readerThreads(), config.maxQueuedReads());
        return new ServedDir(
                id,
                readers,
                new FairWrites(config.writeShareBytes(), Scheduler::nanoTime),
                new DirTraffic(readers));
    }

    void close() {
        writes.close();
        readers.close();
    }
}
