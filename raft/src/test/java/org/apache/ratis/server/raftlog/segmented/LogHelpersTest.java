package org.apache.ratis.server.raftlog.segmented;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.raft.ratis.disk.WriteQueue;
import java.io.File;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LogHelpersTest {
    /** As at a limit of processes. */
    private static final class Unstartable extends Thread {
        @Override
        public synchronized void start() {
            throw new OutOfMemoryError("unable to create native thread");
        }
    }

    private static final class LargeTask implements LogWriter.Log {
        final CompletableFuture<String> thread = new CompletableFuture<>();

        @Override
        public WriteQueue.Write beginRound() {
            return null;
        }

        @Override
        public void endRound(WriteQueue.Write write) {
            fail(new AssertionError("it was in no round"));
        }

        @Override
        public void runAlone() {
            thread.complete(Thread.currentThread().getName());
        }

        @Override
        public void fail(Throwable cause) {
            thread.completeExceptionally(cause);
        }
    }

    @Test
    void theWriterDoesWhatNoHelperCanStartFor(@TempDir File directory) {
        LogWriter writer = LogWriter.join(directory, "self", task -> new Unstartable());
        try {
            for (int i = 0; i < 2; i++) {
                LargeTask log = new LargeTask();
                writer.schedule(log);
                assertThat(log.thread)
                        .succeedsWithin(Duration.ofSeconds(60))
                        .isEqualTo("mirach-log-self");
            }
        } finally {
            writer.leave();
        }
    }
}
