package io.mirach.server.store.segment;

import io.mirach.raft.DurableFiles;
import io.mirach.raft.LogSegment;
import io.mirach.server.store.failure.StoreException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentMap;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The segments of Raft logs that the stores of one data dir keep, in a folder per column family;
 * each is a further name of the log's own file. Some of them are open. Thread-safe; reading blocks
 * on the disk.
 */
public final class SegmentFiles implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(SegmentFiles.class);
    private static final String DROPPED = "dropped-";

    private record Segment(String family, long number) {}

    private final Path root;
    private final LongSupplier maxOpen;
    private final ConcurrentMap<Segment, FileChannel> open = new ConcurrentHashMap<>();
    private final Set<Segment> leaving = ConcurrentHashMap.newKeySet();
    private final Queue<Segment> byAge = new ConcurrentLinkedQueue<>();

    /**
     * @param maxOpen asked whenever a segment is opened
     */
    public SegmentFiles(Path root, LongSupplier maxOpen) throws IOException {
        this.root = root;
        this.maxOpen = maxOpen;
        Files.createDirectories(root);
    }

    /** The folders that belong to none of these column families. */
    public List<Path> foldersBut(Set<String> families) throws IOException {
        List<Path> others = new ArrayList<>();
        try (DirectoryStream<Path> folders = Files.newDirectoryStream(root)) {
            for (Path folder : folders) {
                if (!families.contains(folder.getFileName().toString())) {
                    others.add(folder);
                }
            }
        }
        return others;
    }

    /** The segments of a column family, in no order. */
    List<Long> segments(String family) throws IOException {
        List<Long> segments = new ArrayList<>();
        if (Files.exists(root.resolve(family))) {
            try (DirectoryStream<Path> files = Files.newDirectoryStream(root.resolve(family))) {
                files.forEach(file -> segments.add(Long.parseLong(file.getFileName().toString())));
            }
        }
        return segments;
    }

    /**
     * Keeps a segment; durable after {@link #sync}.
     *
     * @return false if that cannot be
     */
    boolean keep(String family, LogSegment segment) throws IOException {
        Path folder = root.resolve(family);
        if (!Files.isDirectory(folder)) { // To find that by an exception costs ten times as much.
            Files.createDirectories(folder);
        }
        return segment.keepAs(path(family, segment.number()));
    }

    /** Makes durable which segments of a column family are kept. */
    void sync(String family) throws IOException {
        DurableFiles.sync(root);
        DurableFiles.sync(root.resolve(family));
    }

    Path path(String family, long segment) {
        return root.resolve(family).resolve(Long.toString(segment));
    }

    /** The size of a segment, which may still grow if {@link #isInLog}. */
    long bytes(String family, long segment) throws IOException {
        return Files.size(path(family, segment));
    }

    boolean exists(String family, long segment) {
        return Files.exists(path(family, segment));
    }

    /** Whether the log has the segment, too. */
    boolean isInLog(String family, long segment) throws IOException {
        return (int) Files.getAttribute(path(family, segment), "unix:nlink") > 1;
    }

    /**
     * Fills a buffer with what is in a segment from an offset on.
     *
     * @return false if the segment ends before, or the disk cannot read it there
     * @throws NoSuchFileException if it is not there
     */
    boolean read(String family, long segment, long offset, ByteBuffer into)
            throws NoSuchFileException {
        Segment key = new Segment(family, segment);
        int start = into.position();
        while (true) {
            into.position(start);
            try {
                return read(open(key), offset, into);
            } catch (ClosedByInterruptException e) {
                forgetClosed(key);
                throw new StoreException("interrupted while reading " + key, e);
            } catch (ClosedChannelException e) {
                // Others had to be opened meanwhile.
                forgetClosed(key);
            } catch (NoSuchFileException e) {
                throw e;
            } catch (FileSystemException e) {
                // It cannot be opened, say for want of descriptors: nothing is known to be damaged.
                throw new StoreException("cannot open " + key, e);
            } catch (IOException e) {
                if (StoreException.isShortage(e.getMessage())) {
                    throw new StoreException("cannot read " + key, e);
                }
                // A bad sector is damage, which other replicas repair, and not the end of the disk.
                LOG.warn("{} cannot be read at {}: {}", key, offset, e.toString());
                return false;
            }
        }
    }

    private static boolean read(FileChannel file, long offset, ByteBuffer into) throws IOException {
        int start = into.position();
        while (into.hasRemaining()) {
            if (file.read(into, offset + into.position() - start) < 0) {
                return false;
            }
        }
        return true;
    }

    /** Another thread may have opened it again already. */
    private void forgetClosed(Segment segment) {
        open.computeIfPresent(segment, (key, file) -> file.isOpen() ? file : null);
    }

    private FileChannel open(Segment segment) throws IOException {
        FileChannel file = open.get(segment);
        if (file != null) {
            return file;
        }
        try {
            file = open.computeIfAbsent(segment, this::openNew);
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
        if (!exists(segment.family(), segment.number())) {
            close(segment); // Its column family was dropped meanwhile.
            throw new NoSuchFileException(segment.toString());
        }
        closeEldest();
        return file;
    }

    private void closeEldest() throws IOException {
        while (open.size() > maxOpen.getAsLong()) {
            Segment eldest = byAge.poll();
            if (eldest == null) {
                return;
            }
            FileChannel file = open.remove(eldest);
            if (file != null) {
                file.close();
            }
        }
    }

    private FileChannel openNew(Segment segment) {
        try {
            if (leaving.contains(segment)) {
                throw new NoSuchFileException(segment.toString());
            }
            FileChannel file =
                    FileChannel.open(
                            path(segment.family(), segment.number()), StandardOpenOption.READ);
            byAge.add(segment);
            return file;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void close(Segment segment) throws IOException {
        FileChannel file = open.remove(segment);
        if (file != null) {
            byAge.remove(segment);
            file.close();
        }
    }

    /**
     * Lets segments go, as far as they are there and no other thread does so.
     *
     * @param log any segment of the log that they are from, which takes them back; null deletes
     *     them
     * @param gone told how many went, also if it fails
     */
    void delete(String family, List<Long> segments, LogSegment log, LongConsumer gone)
            throws IOException {
        // Two threads would give the same file back twice.
        List<Segment> keys =
                segments.stream()
                        .map(each -> new Segment(family, each))
                        .filter(leaving::add)
                        .toList();
        List<Path> paths = new ArrayList<>();
        try {
            for (Segment key : keys) {
                // What is written over them from here on is nobody's to read.
                close(key);
                if (exists(family, key.number())) {
                    paths.add(path(family, key.number()));
                }
            }
            if (log != null && !paths.isEmpty()) {
                log.recycle(paths);
            } else {
                for (Path path : paths) {
                    Files.delete(path);
                }
            }
        } finally {
            gone.accept(paths.stream().filter(path -> !Files.exists(path)).count());
            keys.forEach(leaving::remove);
        }
    }

    /**
     * Takes the segments of a column family away, if it has any. Does not wait for the disk.
     *
     * @return where they are, for {@link #deleteFolder}
     */
    public Path drop(String family) throws IOException {
        for (Segment segment : List.copyOf(open.keySet())) {
            if (segment.family().equals(family)) {
                close(segment);
            }
        }
        Path dropped = root.resolve(DROPPED + UUID.randomUUID());
        if (Files.exists(root.resolve(family))) {
            Files.move(root.resolve(family), dropped);
        }
        return dropped;
    }

    /** Deletes what was dropped, or is nobody's. Blocks: it may be thousands of files. */
    public void deleteFolder(Path folder) {
        try {
            if (Files.exists(folder)) {
                try (DirectoryStream<Path> files = Files.newDirectoryStream(folder)) {
                    for (Path file : files) {
                        Files.delete(file);
                    }
                }
                Files.delete(folder);
            }
        } catch (IOException e) {
            throw new StoreException("cannot delete " + folder, e);
        }
    }

    @Override
    public void close() {
        for (Segment segment : List.copyOf(open.keySet())) {
            try {
                close(segment);
            } catch (IOException e) {
                throw new StoreException("cannot close " + segment, e);
            }
        }
    }
}
