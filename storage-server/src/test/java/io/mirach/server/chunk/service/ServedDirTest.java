package io.mirach.server.chunk.service;

import io.mirach.protocol.data.ReadReply;
import io.mirach.server.chunk.Commands;
import io.mirach.server.chunk.ServedVolume;
import java.nio.file.Path;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ServedDirTest {
    @Test
    void aDirWhoseReadersHangDoesNotHoldUpAnother(@TempDir Path dir) {
        CompletableFuture<Void> disk = new CompletableFuture<>();
        try (ServedVolume served =
                new ServedVolume(
                        dir,
                        () -> 0,
                        head -> CompletableFuture.completedFuture(Optional.empty()))) {
            ChunkService service = served.service;
            ReaderThreads readers = service.groups().iterator().next().dir().readers();
            for (int i = 0; i < ServedVolume.CONFIG.readerThreads(); i++) {
                readers.submit(disk::join);
            }
            service.stopIf((dataDir, id, machine) -> true);
            service.serve(UUID.randomUUID(), Commands.PG, served.log, served.replica.machine);

            ReadReply reply = ServedVolume.await(service.read(ServedVolume.readRequest(0, 16)));
            reply.data().release();
        } finally {
            disk.complete(null);
        }
    }
}
