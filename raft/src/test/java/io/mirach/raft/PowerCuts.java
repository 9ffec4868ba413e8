package io.mirach.raft;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Follows the syncs of real segment files, and tells what a power cut before each could leave. Each
 * unsynced sector, length and name survives or not, independently of the others.
 */
public final class PowerCuts implements AutoCloseable {
    private static final int SECTOR = 512;
    private static final int LOG_SECTORS = (8 << 20) / SECTOR;
    private static final byte[] ZEROES = new byte[SECTOR];
    private static final String NO_NAME = "";

    /** A file without its sectors of zeroes. */
    private record Content(long length, Map<Integer, byte[]> sectors) {
        static final Content EMPTY = new Content(0, Map.of());

        byte[] sector(int number) {
            return sectors.getOrDefault(number, ZEROES);
        }
    }

    private record Segment(String syncedName, String name, Content synced, Content written) {
        /** A checksum covers a whole table of sums, so two parts stand for all its sectors. */
        String change(int sector) {
            return sector < LOG_SECTORS ? of("sector " + sector) : ofSums("sums " + sector % 2);
        }

        /** The sums of closed segments stay unsynced for long. They count as one change. */
        String ofSums(String part) {
            boolean closed = !(syncedName + name).contains("inprogress");
            boolean shrinks = written.length() < synced.length();
            return closed && !shrinks ? "sums of closed segments" : of(part);
        }

        String of(String part) {
            return part + " of " + (name.isEmpty() ? syncedName : name);
        }

        Set<Integer> sectors() {
            Set<Integer> all = new TreeSet<>(synced.sectors().keySet());
            all.addAll(written.sectors().keySet());
            return all;
        }
    }

    /** The log's directory at one moment. */
    public static final class Cut {
        private final List<Segment> segments = new ArrayList<>();

        /** Names all that is not synced. */
        public List<String> changes() {
            Set<String> changes = new TreeSet<>();
            for (Segment file : segments) {
                if (!file.name().equals(file.syncedName())) {
                    changes.add(file.of("name"));
                }
                if (file.synced().length() != file.written().length()) {
                    changes.add(file.ofSums("length"));
                }
                for (int sector : file.sectors()) {
                    if (!Arrays.equals(
                            file.synced().sector(sector), file.written().sector(sector))) {
                        changes.add(file.change(sector));
                    }
                }
            }
            return List.copyOf(changes);
        }

        /** Replaces the files in {@code directory} with what the cut leaves. */
        public void leave(Path directory, Predicate<String> survives) throws IOException {
            for (Path old : list(directory)) {
                Files.delete(old);
            }
            for (Segment file : segments) {
                String name = survives.test(file.of("name")) ? file.name() : file.syncedName();
                if (name.isEmpty()) {
                    continue;
                }
                try (RandomAccessFile out =
                        new RandomAccessFile(directory.resolve(name).toFile(), "rw")) {
                    for (int sector : file.sectors()) {
                        out.seek((long) sector * SECTOR);
                        out.write(
                                (survives.test(file.change(sector))
                                                ? file.written()
                                                : file.synced())
                                        .sector(sector));
                    }
                    out.setLength(
                            (survives.test(file.ofSums("length")) ? file.written() : file.synced())
                                    .length());
                }
            }
        }
    }

    private final Path log;
    private final Consumer<Cut> listener;
    private final byte[] buffer = new byte[9 << 20];
    // All by inode. The files stay open, so that no inode is reused.
    private final Map<Object, RandomAccessFile> files = new LinkedHashMap<>();
    private final Map<Object, Content> synced = new HashMap<>();
    private Map<Object, String> syncedNames = Map.of();

    /** Begins with an empty directory. Only one thread at a time may change files. */
    public PowerCuts(Path log, Consumer<Cut> listener) {
        this.log = log;
        this.listener = listener;
        DurableFiles.beforeSync = this::beforeSync;
    }

    private synchronized void beforeSync(Path path) {
        if (!path.startsWith(log.getParent().getParent())) {
            return;
        }
        try {
            listener.accept(now());
            if (path.equals(log)) {
                syncedNames = names();
            } else if (Files.isRegularFile(path)) {
                Object inode = inode(path);
                synced.put(inode, read(files.get(inode)));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public synchronized Cut now() throws IOException {
        Map<Object, String> names = names();
        Cut cut = new Cut();
        for (Map.Entry<Object, RandomAccessFile> file : files.entrySet()) {
            Object inode = file.getKey();
            if (names.containsKey(inode) || syncedNames.containsKey(inode)) {
                cut.segments.add(
                        new Segment(
                                syncedNames.getOrDefault(inode, NO_NAME),
                                names.getOrDefault(inode, NO_NAME),
                                synced.getOrDefault(inode, Content.EMPTY),
                                read(file.getValue())));
            }
        }
        return cut;
    }

    private Map<Object, String> names() throws IOException {
        Map<Object, String> names = new HashMap<>();
        for (Path file : list(log)) {
            names.put(inode(file), file.getFileName().toString());
        }
        return names;
    }

    private static List<Path> list(Path directory) throws IOException {
        List<Path> found = new ArrayList<>();
        try (DirectoryStream<Path> segments = Files.newDirectoryStream(directory, "log_*")) {
            segments.forEach(found::add);
        }
        return found;
    }

    private Object inode(Path file) throws IOException {
        Object inode = Files.getAttribute(file, "unix:ino");
        if (!files.containsKey(inode)) {
            files.put(inode, new RandomAccessFile(file.toFile(), "r"));
        }
        return inode;
    }

    private Content read(RandomAccessFile file) throws IOException {
        int length = (int) file.length();
        file.seek(0);
        file.readFully(buffer, 0, length);
        Arrays.fill(buffer, length, length + SECTOR, (byte) 0);
        Map<Integer, byte[]> sectors = new TreeMap<>();
        for (int at = 0; at < length; at += SECTOR) {
            if (!Arrays.equals(buffer, at, at + SECTOR, ZEROES, 0, SECTOR)) {
                sectors.put(at / SECTOR, Arrays.copyOfRange(buffer, at, at + SECTOR));
            }
        }
        return new Content(length, sectors);
    }

    @Override
    public synchronized void close() throws IOException {
        DurableFiles.beforeSync = path -> {};
        for (RandomAccessFile file : files.values()) {
            file.close();
        }
    }
}
