package io.mirach.server.chunk;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.server.store.StoreConfigs;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A checkpoint is taken by another thread than the one that replaces the state. */
class CheckpointDuringInstallTest {
    private static final int INSTALLS = 30;

    @TempDir Path folder;

    @Test
    void checkpointSucceedsWhileTheStateIsReplaced() {
        try (Replica leader = new Replica(folder.resolve("leader"), StoreConfigs.flushed());
                Replica replica = new Replica(folder.resolve("replica"), StoreConfigs.flushed())) {
            leader.apply(
                    Commands.open(Commands.VOLUME, Commands.HEAD),
                    Commands.admit(Commands.VOLUME, 1, Commands.EPOCH));
            replica.follow(leader);
            AtomicBoolean done = new AtomicBoolean();
            AtomicLong taken = new AtomicLong();
            CompletableFuture<Void> checkpoints =
                    CompletableFuture.runAsync(
                            () -> {
                                while (!done.get()) {
                                    replica.machine.checkpoint();
                                    taken.incrementAndGet();
                                }
                            });
            for (int i = 1; i <= INSTALLS && !checkpoints.isDone(); i++) {
                leader.apply(Commands.write(0, i, Commands.filled(4096, i)));
                CopyRound.untilInstalled(leader, replica);
            }
            done.set(true);
            checkpoints.join();
            assertThat(taken.get()).isPositive();
        }
    }
}
