package io.mirach.server.store.segment;

import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.raft.DurableFiles;
import io.mirach.raft.LogSegment;
import io.mirach.server.store.direct.DirectFile;
import io.mirach.server.store.direct.DirectFiles;
import io.mirach.server.store.direct.FileSpace;
import io.mirach.server.store.failure.StoreException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channel;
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
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.atomic.AtomicLong;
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

    /** A segment may be open twice: for a {@code ReadBatch}, and for ordinary reads. */
    private record Opened(Segment segment, boolean direct) {}

    private final Path root;
    private final LongSupplier maxOpen;
    private final ConcurrentMap<Opened, Channel> open = new ConcurrentHashMap<>();
    private final Set<Segment> leaving = ConcurrentHashMap.newKeySet();
    private final Queue<Opened> byAge = new ConcurrentLinkedQueue<>();
    private final DirectFiles directFiles = new DirectFiles();
    private final AtomicLong drops = new AtomicLong();
    private volatile boolean closed;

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

    /** What a segment takes. A log leaves a hole at the end, which no cleaning would free. */
    long bytes(String family, long segment) throws IOException {
        Path path = path(family, segment);
        long size = Files.size(path);
        // The lower bound is for file systems that compress.
        return Math.max(size / 4 * 3, Math.min(size, FileSpace.allocatedBytes(path)));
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
        Opened opened = new Opened(key, false);
        int start = into.position();
        while (true) {
            into.position(start);
            try {
                FileChannel file = (FileChannel) open(opened);
                boolean whole = read(file, offset, into);
                // Else the segment may have gone meanwhile, and been written over.
                if (file.isOpen()) {
                    return whole;
                }
                forgetClosed(opened);
            } catch (ClosedByInterruptException e) {
                forgetClosed(opened);
                throw new StoreException("interrupted while reading " + key, e);
            } catch (ClosedChannelException e) {
                // Others had to be opened meanwhile.
                forgetClosed(opened);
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

    /** The segment for a batch; null if only {@link #read} can tell what it has. */
    DirectFile direct(String family, long segment) {
        try {
            return (DirectFile) open(new Opened(new Segment(family, segment), true));
        } catch (IOException e) {
            return null;
        }
    }

    /** The same, but null unless it is open already. Never blocks. */
    DirectFile directIfOpen(String family, long segment) {
        return (DirectFile) open.get(new Opened(new Segment(family, segment), true));
    }

    /** Another thread may have opened it again already. */
    private void forgetClosed(Opened opened) {
        open.computeIfPresent(opened, (key, file) -> file.isOpen() ? file : null);
    }

    /** Null only for a direct one. */
    private Channel open(Opened opened) throws IOException {
        Channel file = open.get(opened);
        if (file != null) {
            return file;
        }
        long dropsBefore = drops.get();
        try {
            file = open.computeIfAbsent(opened, this::openNew);
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
        Segment segment = opened.segment();
        if (file != null
                && (closed
                        || (drops.get() != dropsBefore
                                && !exists(segment.family(), segment.number())))) {
            close(opened); // Its data dir was closed, or its column family dropped, meanwhile.
            throw new NoSuchFileException(segment.toString());
        }
        closeEldest();
        return file;
    }

    private void closeEldest() throws IOException {
        while (open.size() > maxOpen.getAsLong()) {
            Opened eldest = byAge.poll();
            if (eldest == null) {
                return;
            }
            closeOnly(eldest);
        }
    }

    private Channel openNew(Opened opened) {
        Segment segment = opened.segment();
        try {
            if (leaving.contains(segment)) {
                throw new NoSuchFileException(segment.toString());
            }
            Path path = path(segment.family(), segment.number());
            Channel file =
                    opened.direct()
                            ? directFiles.open(path)
                            : FileChannel.open(path, StandardOpenOption.READ);
            if (file != null) {
                byAge.add(opened);
            }
            return file;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void close(Opened opened) throws IOException {
        if (closeOnly(opened)) {
            byAge.remove(opened);
        }
    }

    /**
     * Returns whether it was open. It stays in the map until it is closed: who deletes the segment
     * meanwhile must wait for that.
     */
    private boolean closeOnly(Opened opened) throws IOException {
        // Unlike get, this waits for a thread that is just opening it.
        Channel file = open.computeIfPresent(opened, (key, found) -> found);
        if (file != null) {
            try {
                file.close();
            } finally {
                open.remove(opened, file);
            }
        }
        return file != null;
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
                close(new Opened(key, true));
                close(new Opened(key, false));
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
        Path dropped = root.resolve(DROPPED + Scheduler.randomId());
        if (Files.exists(root.resolve(family))) {
            Files.move(root.resolve(family), dropped);
        }
        // In this order: a file that is just being opened is closed either here or by its opener.
        drops.incrementAndGet();
        for (Opened opened : List.copyOf(open.keySet())) {
            if (opened.segment().family().equals(family)) {
                close(opened);
            }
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
        closed = true;
        for (Opened opened : List.copyOf(open.keySet())) {
            try {
                close(opened);
            } catch (IOException e) {
                throw new StoreException("cannot close " + opened.segment(), e);
            }
        }
    }
}
