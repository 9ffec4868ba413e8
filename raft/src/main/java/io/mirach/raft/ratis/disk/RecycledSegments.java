package io.mirach.raft.ratis.disk;

import io.mirach.raft.DurableFiles;
import io.mirach.raft.FileStores;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Segment files that nobody needs any more, for the logs of a data dir to write over. To sync what
 * was written over costs the file system less than to sync what made a file longer: nothing changes
 * but the data. They lie in a folder beside the replicas, and an earlier process's are deleted: a
 * power cut may have undone a renaming, but not what was written since. Thread-safe.
 */
public final class RecycledSegments {
    /** What a segment has room for. */
    public static final int SEGMENT_BYTES = 8 << 20;

    private static final Logger LOG = LoggerFactory.getLogger(RecycledSegments.class);
    private static final String FOLDER = "recycled";
    private static final String DRAFT = "draft-";
    private static final String READY = "segment-";
    private static final int MAX_SEGMENTS = 128;
    private static final int PART_OF_DISK = 200;

    private final Path folder;

    /**
     * @param storageDir which has the replicas
     */
    RecycledSegments(Path storageDir) {
        this.folder = storageDir.resolve(FOLDER);
    }

    /** Those that a log whose files are in {@code directory} may use. */
    static RecycledSegments of(Path directory) {
        return new RecycledSegments(directory.toAbsolutePath().getParent().getParent());
    }

    /** Begins anew. */
    void clear() throws IOException {
        for (Path file : list("*")) {
            Files.delete(file);
        }
    }

    /**
     * Puts a segment in the place of a new file; durable when the call returns.
     *
     * @return false if there is none, and so no file
     */
    public static boolean take(Path newFile) throws IOException {
        for (Path segment : of(newFile.getParent()).list(READY + "*")) {
            try {
                Files.move(segment, newFile, StandardCopyOption.ATOMIC_MOVE);
            } catch (NoSuchFileException e) {
                continue; // Another log was faster.
            }
            DurableFiles.sync(newFile.getParent());
            return true;
        }
        return false;
    }

    /**
     * Gives segments that the log is about to drop a further name, if nobody else has.
     *
     * @param numbers of segments in {@code log}
     * @return the names, for {@link #add}
     */
    public static List<Path> hold(Path log, List<Long> numbers) throws IOException {
        RecycledSegments recycled = of(log);
        Files.createDirectories(recycled.folder);
        List<Path> names = new ArrayList<>();
        try {
            for (long number : numbers) {
                Path name = recycled.folder.resolve(DRAFT + UUID.randomUUID());
                if (new NamedSegment(log, number).keepAs(name)) {
                    names.add(name);
                    if (links(name) != 2) {
                        Files.delete(name);
                        names.remove(name);
                    }
                }
            }
            return names;
        } catch (IOException e) {
            delete(names);
            throw e;
        }
    }

    /**
     * Takes segments over, or deletes them if there are enough. Nobody may read them any more.
     * Blocks for some milliseconds each.
     *
     * @param log where they were written
     * @param segments in one folder
     */
    public static void add(Path log, List<Path> segments) throws IOException {
        if (!segments.isEmpty()) {
            of(log).addAll(log, segments);
        }
    }

    private void addAll(Path log, List<Path> segments) throws IOException {
        Files.createDirectories(folder);
        int room = room(segments);
        // Whatever fails, none of these stays: nobody else would use it, or delete it.
        List<Path> drafts = new ArrayList<>();
        segments.stream().filter(this::isHeld).forEach(drafts::add);
        try {
            List<Path> taken = new ArrayList<>();
            for (Path segment : segments) {
                if (taken.size() < room) {
                    Path draft = folder.resolve(DRAFT + UUID.randomUUID());
                    drafts.add(draft);
                    Files.move(segment, draft, StandardCopyOption.ATOMIC_MOVE);
                    taken.add(draft);
                } else {
                    Files.deleteIfExists(segment);
                }
            }
            makeReady(log, segments.get(0).toAbsolutePath().getParent(), taken);
        } finally {
            delete(drafts);
        }
    }

    private void makeReady(Path log, Path from, List<Path> drafts) throws IOException {
        if (drafts.isEmpty()) {
            return;
        }
        // What is written from here on must not show under the old names after a power cut.
        DurableFiles.sync(log);
        DurableFiles.sync(from);
        DurableFiles.sync(folder);
        for (Path draft : drafts) {
            // Somebody may have it under another name.
            if (links(draft) == 1 && makeReady(draft)) {
                Files.move(draft, folder.resolve(READY + UUID.randomUUID()));
            }
        }
    }

    /** Deletes those that are there, as far as it can; the next start deletes the rest. */
    private static void delete(List<Path> drafts) {
        for (Path draft : drafts) {
            try {
                Files.deleteIfExists(draft);
            } catch (IOException e) {
                LOG.warn("{} takes room until the next start", draft, e);
            }
        }
    }

    /** Whether {@link #hold} gave the segment its name. */
    private boolean isHeld(Path segment) {
        return folder.equals(segment.toAbsolutePath().getParent());
    }

    /** How many more there may be; what could not be deleted counts, too. */
    private int room(List<Path> offered) throws IOException {
        long part = FileStores.of(folder).getTotalSpace() / PART_OF_DISK;
        long present = list("*").stream().filter(file -> !offered.contains(file)).count();
        return (int) (Math.min(MAX_SEGMENTS, part / SEGMENT_BYTES) - present);
    }

    private static int links(Path file) throws IOException {
        return (int) Files.getAttribute(file, "unix:nlink");
    }

    /** Returns false if the file cannot be used again. */
    private static boolean makeReady(Path segment) throws IOException {
        try (FileChannel file =
                FileChannel.open(segment, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            if (!SectorSums.recycle(file)) {
                return false;
            }
            DurableFiles.syncData(segment, file);
            return true;
        }
    }

    private List<Path> list(String glob) throws IOException {
        List<Path> found = new ArrayList<>();
        if (Files.isDirectory(folder)) {
            try (DirectoryStream<Path> files = Files.newDirectoryStream(folder, glob)) {
                files.forEach(found::add);
            }
        }
        return found;
    }
}
