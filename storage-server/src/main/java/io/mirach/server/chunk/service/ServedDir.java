package io.mirach.server.chunk.service;

import java.util.UUID;

/** The queues of one data dir. Each has its own, so a disk that hangs holds up no other. */
record ServedDir(UUID id, ReaderThreads readers, FairWrites writes) {
    static ServedDir of(UUID id, ChunkServiceConfig config) {
        return new ServedDir(
                id,
                new ReaderThreads(
                        config.readerThreads(), config.maxQueuedReads(), System::nanoTime),
                new FairWrites(config.writeShareBytes(), System::nanoTime));
    }

    void close() {
        writes.close();
        readers.close();
    }
}
