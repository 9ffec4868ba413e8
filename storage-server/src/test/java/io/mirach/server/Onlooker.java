package io.mirach.server;

import static org.awaitility.Awaitility.await;

import io.mirach.nbd.OneVolume;
import io.mirach.transfer.Supervisor;
import io.mirach.transfer.VolumeConnection;
import java.io.Closeable;
import java.io.PrintWriter;
import java.io.Writer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** Runs {@code begun} when a transfer is connected, and before it reads. */
record Onlooker(Runnable begun) implements Supervisor {
    @Override
    public PrintWriter err() {
        return new PrintWriter(Writer.nullWriter());
    }

    @Override
    public void tell(String line) {}

    @Override
    public LongConsumer meter(String what, long totalBytes) {
        begun.run();
        return doneBytes -> {};
    }

    @Override
    public <T> T watch(
            Supplier<T> look, Predicate<T> done, Function<T, String> wording, Duration limit) {
        return await().atMost(limit).until(look::get, done);
    }

    @Override
    public Closeable serve(VolumeConnection connection, Path socket) {
        return OneVolume.serve(connection.volume(), socket, connection.loops());
    }

    @Override
    public void leaves(String what) {}

    @Override
    public boolean ending() {
        return false;
    }
}
