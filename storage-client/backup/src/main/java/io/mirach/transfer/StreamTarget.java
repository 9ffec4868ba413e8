package io.mirach.transfer;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.WritableByteChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;

/** Standard output, a pipe, or a character device: what is written is gone. */
final class StreamTarget implements ExportTarget {
    private static final Path STANDARD_OUTPUT = Path.of("/proc/self/fd/1");

    private final String name;
    private final FileChannel out;
    private final boolean isFile;
    private final boolean isOurs;

    private StreamTarget(String name, FileChannel out, boolean isFile, boolean isOurs) {
        this.name = name;
        this.out = out;
        this.isFile = isFile;
        this.isOurs = isOurs;
    }

    static StreamTarget ofStandardOutput() {
        return new StreamTarget(
                "standard output",
                new FileOutputStream(FileDescriptor.out).getChannel(),
                Files.isRegularFile(STANDARD_OUTPUT),
                false);
    }

    /** Waits until a named pipe has a reader. */
    static StreamTarget open(Path path) throws IOException, InterruptedException {
        boolean isFile = Files.isRegularFile(path);
        StandardOpenOption how = isFile ? StandardOpenOption.APPEND : StandardOpenOption.WRITE;
        CompletableFuture<FileChannel> opened = new CompletableFuture<>();
        // That wait cannot be interrupted, so it is not this thread's.
        Thread opening =
                new Thread(
                        () -> {
                            try {
                                opened.complete(FileChannel.open(path, how));
                            } catch (IOException e) {
                                opened.completeExceptionally(e);
                            }
                        },
                        "open-pipe");
        opening.setDaemon(true);
        opening.start();
        try {
            return new StreamTarget(path.toString(), opened.get(), isFile, true);
        } catch (ExecutionException e) {
            if (e.getCause() instanceof IOException failed) {
                throw failed;
            }
            throw new MirachException(ErrorCode.INTERNAL, "cannot open " + path, e);
        }
    }

    @Override
    public WritableByteChannel channel() {
        return out;
    }

    @Override
    public RawExport.Sink image() {
        return RawExport.toStream(out);
    }

    @Override
    public boolean takes(ImageFormat format) {
        return format == ImageFormat.RAW || format == ImageFormat.BACKUP;
    }

    @Override
    public Path file() {
        throw new IllegalStateException(name + " is written from its begin to its end");
    }

    @Override
    public String finish(long sizeBytes) throws IOException {
        if (isFile) {
            // A full disk may show only now.
            out.force(true);
        }
        return "";
    }

    @Override
    public String leftBehind() {
        return name + " has got a part of it";
    }

    @Override
    public void close() throws IOException {
        // Standard output is the process's: whatever it opens next would take its place.
        if (isOurs) {
            out.close();
        }
    }
}
