package io.mirach.transfer;

import io.mirach.os.Subprocess;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;

/**
 * What a compressed stream holds, by the program that knows the compression. The end is reported
 * only if that program found all of it whole; else reading fails with MALFORMED, and what came
 * before is worth nothing. Confined to one thread.
 */
final class Unpacking extends InputStream {
    // Something follows that is not compressed, as a signature does in some images of routers.
    private static final int GZIP_WARNING = 2;

    private final String name;
    private final String program;
    private final Process process;
    private final InputStream unpacked;
    private final CompletableFuture<Void> fed;
    private final CompletableFuture<String> complaint;
    // Why the compressed stream could not be read to its end; set before the program sees an end.
    private volatile Optional<Exception> unreadable = Optional.empty();

    /**
     * Starts the program.
     *
     * @param name for messages
     */
    Unpacking(String name, Compression compression, InputStream packed) {
        this.name = name;
        this.program = compression.command().get(0);
        try {
            this.process = new ProcessBuilder(compression.command()).start();
        } catch (IOException e) {
            throw Tool.missing(program, e);
        }
        this.unpacked = process.getInputStream();
        this.complaint = Subprocess.inBackground(() -> Subprocess.text(process.getErrorStream()));
        this.fed = Subprocess.inBackground(() -> feed(packed));
    }

    private Void feed(InputStream packed) {
        byte[] some = new byte[256 << 10];
        try (OutputStream in = process.getOutputStream()) {
            for (int length = next(packed, some); length >= 0; length = next(packed, some)) {
                in.write(some, 0, length);
            }
        } catch (IOException e) {
            // The program ended before its input did, and says itself why.
        }
        return null;
    }

    private int next(InputStream packed, byte[] some) {
        try {
            return packed.read(some);
        } catch (IOException | MirachException e) {
            unreadable = Optional.of(e);
            return -1;
        }
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] into, int from, int length) throws IOException {
        int count = unpacked.read(into, from, length);
        if (count < 0) {
            checkWhole();
        }
        return count;
    }

    private void checkWhole() throws IOException {
        int exitCode;
        try {
            exitCode = process.waitFor();
            Tool.checkNotKilled(program, exitCode);
            if (exitCode == 0) {
                fed.get();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted");
        } catch (ExecutionException e) {
            throw new IOException(e.getCause());
        }
        if (unreadable.isPresent()) {
            if (unreadable.get() instanceof MirachException known) {
                throw known;
            }
            throw new IOException(unreadable.get().getMessage(), unreadable.get());
        }
        if (exitCode != 0) {
            throw new MirachException(
                            ErrorCode.MALFORMED,
                            name
                                    + " is damaged or cut short: "
                                    + complaint.join().strip().replace('\n', ' '))
                    .withRemedy(
                            "get the file again, and compare its checksum"
                                    + (exitCode == GZIP_WARNING && program.equals("gzip")
                                            ? "; if it is meant to be so, import what comes out: "
                                                    + Compression.GZIP.unpackCommand(Path.of(name))
                                            : ""));
        }
    }

    /** Ends the program. */
    @Override
    public void close() {
        process.destroyForcibly();
    }
}
