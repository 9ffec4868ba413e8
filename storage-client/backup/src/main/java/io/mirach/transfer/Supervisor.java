package io.mirach.transfer;

import java.io.Closeable;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Whoever runs a transfer: it shows how far that is, waits for it, and may end it by an interrupt.
 */
public interface Supervisor {
    /** For remarks to the user. */
    PrintWriter err();

    /** Shows a line at once. */
    void tell(String line);

    /**
     * Begins a step. The result is told how many bytes are done.
     *
     * @param totalBytes 0 if not known
     */
    LongConsumer meter(String what, long totalBytes);

    /**
     * Looks until the sight is as wanted or the time is over, and returns the last sight.
     *
     * @param wording of what is still missing
     */
    <T> T watch(Supplier<T> look, Predicate<T> done, Function<T, String> wording, Duration limit)
            throws InterruptedException;

    /** Serves the volume to qemu-img, by NBD on a unix socket, until the result is closed. */
    Closeable serve(VolumeConnection connection, Path socket);

    /** What the user must know if the process ended now; empty if there is nothing. */
    void leaves(String what);

    /** Whether the process was told to end. */
    boolean ending();
}
