package io.mirach.raft;

import com.sun.nio.file.ExtendedOpenOption;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Changes of small files and of names that are on disk when the call returns. Blocks. */
public final class DurableFiles {
    /** The address, position and length of an uncached write are multiples of this. */
    public static final int PAGE_BYTES = 4096;

    private static final Logger LOG = LoggerFactory.getLogger(DurableFiles.class);
    private static final String DRAFT = ".draft";
    // Nobody looks at what is read into it.
    private static final ByteBuffer PROBE =
            ByteBuffer.allocateDirect(2 * PAGE_BYTES).alignedSlice(PAGE_BYTES).limit(PAGE_BYTES);

    // Lets a test cut the power before each sync.
    static volatile Consumer<Path> beforeSync = file -> {};

    private DurableFiles() {}

    /** Makes the content and the length of an open file durable. */
    public static void syncData(Path file, FileChannel channel) throws IOException {
        beforeSync.accept(file);
        channel.force(false);
    }

    private static void syncAll(Path file, FileChannel channel) throws IOException {
        beforeSync.accept(file);
        channel.force(true);
    }

    /**
     * Puts {@code content} in the place of {@code file}: after a crash it is the old or the new.
     */
    public static void replace(Path file, byte[] content) throws IOException {
        Path draft = file.resolveSibling(file.getFileName() + DRAFT);
        try (FileChannel out =
                FileChannel.open(
                        draft,
                        StandardOpenOption.CREATE,
                        StandardOpenOption.TRUNCATE_EXISTING,
                        StandardOpenOption.WRITE)) {
            ByteBuffer bytes = ByteBuffer.wrap(content);
            while (bytes.hasRemaining()) {
                out.write(bytes);
            }
            syncAll(draft, out);
        }
        rename(draft, file);
    }

    /** Renames within one directory; replaces a file that is there. */
    public static void rename(Path from, Path to) throws IOException {
        Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
        sync(to.toAbsolutePath().getParent());
    }

    /** Makes a file's content durable, or a directory's names. */
    public static void sync(Path file) throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
            syncAll(file, channel);
        }
    }

    /** Writes {@code content} over what the file has from {@code offsetBytes} on. */
    public static void overwrite(Path file, long offsetBytes, ByteBuffer content)
            throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            long at = offsetBytes;
            while (content.hasRemaining()) {
                at += channel.write(content, at);
            }
            syncAll(file, channel);
        }
    }

    /** Opens a file for writes past the page cache; empty if its file system takes none. */
    public static Optional<FileChannel> openUncached(Path file) throws IOException {
        FileChannel direct = null;
        try {
            direct =
                    FileChannel.open(
                            file,
                            StandardOpenOption.READ,
                            StandardOpenOption.WRITE,
                            ExtendedOpenOption.DIRECT);
            // Fails where blocks are larger than a page. A write that failed would end the data
            // dir.
            direct.read(PROBE.duplicate(), 0);
            return Optional.of(direct);
        } catch (IOException | UnsupportedOperationException e) {
            LOG.debug("{} is written through the page cache: {}", file, e.toString());
            if (direct != null) {
                direct.close();
            }
            return Optional.empty();
        }
    }

    public static void truncate(Path file, long bytes) throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            channel.truncate(bytes);
            syncAll(file, channel);
        }
    }
}
