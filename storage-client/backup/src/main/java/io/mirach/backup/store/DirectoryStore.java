package io.mirach.backup.store;

import io.mirach.os.Deadline;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.EOFException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.stream.Stream;

/** Objects as files under a directory, often a mounted one. It has neither locks nor versions. */
public final class DirectoryStore implements ObjectStore {
    private static final String DRAFTS = ".drafts";

    /** Longer than clocks differ. */
    private static final long DRAFT_LIFE_MS = Duration.ofHours(6).toMillis();

    /** Java copies through direct memory of this size, which each thread keeps. */
    private static final int SLICE_BYTES = 256 << 10;

    private final Path root;
    private final Deadline deadline;
    private volatile boolean hadIdentity;

    public DirectoryStore(Path root) {
        this(root, Duration.ofMinutes(2));
    }

    DirectoryStore(Path root, Duration limit) {
        this.root = root.toAbsolutePath().normalize();
        this.deadline = new Deadline(limit);
    }

    /** Only for a store that is being added. The folder above must exist. */
    void makeRoot() {
        try {
            deadline.call(
                    () -> {
                        if (!hadIdentity && !Files.isDirectory(root)) {
                            makeFolder(root);
                            sync(above(root));
                        }
                        return root;
                    });
        } catch (IOException failure) {
            throw failed("make the folder", failure);
        }
    }

    @Override
    public void put(String name, byte[] bytes, int lengthBytes, long lockedUntilMs) {
        save(name, bytes, lengthBytes, true);
    }

    @Override
    public boolean create(String name, byte[] bytes, int lengthBytes, long lockedUntilMs) {
        return save(name, bytes, lengthBytes, false);
    }

    private boolean save(String name, byte[] bytes, int lengthBytes, boolean replace) {
        Path file = fileOf(name);
        return call(
                "write " + name,
                () -> {
                    Path drafts = root.resolve(DRAFTS);
                    makeFolder(drafts);
                    clearOld(drafts);
                    Path draft = drafts.resolve(UUID.randomUUID().toString());
                    try {
                        write(draft, bytes, lengthBytes);
                        place(draft, file, replace);
                    } catch (FileAlreadyExistsException there) {
                        if (replace) {
                            throw there;
                        }
                        return false;
                    } finally {
                        Files.deleteIfExists(draft);
                    }
                    // All of them: another thread may have made one, and not synced it yet.
                    for (Path entry = file; !entry.equals(root); entry = above(entry)) {
                        sync(above(entry));
                    }
                    return true;
                });
    }

    /**
     * A call that was given up fails here by its interrupt: the array may hold other bytes by now.
     */
    private static void write(Path draft, byte[] bytes, int lengthBytes) throws IOException {
        try (FileChannel out =
                FileChannel.open(draft, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
            for (int at = 0; at < lengthBytes; ) {
                at +=
                        out.write(
                                ByteBuffer.wrap(
                                        bytes, at, Math.min(SLICE_BYTES, lengthBytes - at)));
            }
            out.force(true);
        }
    }

    private void place(Path draft, Path file, boolean replace) throws IOException {
        for (int tries = 1; ; tries++) {
            try {
                makeFoldersAbove(file);
                if (replace) {
                    Files.move(draft, file, StandardCopyOption.ATOMIC_MOVE);
                } else {
                    link(draft, file);
                }
                return;
            } catch (NoSuchFileException emptyFolderWasDeleted) {
                if (tries == 10) {
                    throw emptyFolderWasDeleted;
                }
            }
        }
    }

    private static void link(Path draft, Path file) throws IOException {
        try {
            Files.createLink(file, draft);
        } catch (FileSystemException existsOrHasNoLinks) {
            if (Files.exists(file, LinkOption.NOFOLLOW_LINKS)) {
                throw new FileAlreadyExistsException(file.toString());
            }
            Files.move(draft, file, StandardCopyOption.ATOMIC_MOVE);
        }
    }

    private void makeFoldersAbove(Path entry) throws IOException {
        if (!above(entry).equals(root)) {
            makeFoldersAbove(above(entry));
            makeFolder(above(entry));
        }
    }

    private static void makeFolder(Path folder) throws IOException {
        try {
            Files.createDirectory(folder);
        } catch (FileAlreadyExistsException there) {
            // If it is no folder, the next step says so.
        }
    }

    private static void clearOld(Path drafts) throws IOException {
        for (Path draft : entries(drafts)) {
            try {
                if (Files.getLastModifiedTime(draft).toMillis()
                        < System.currentTimeMillis() - DRAFT_LIFE_MS) {
                    Files.delete(draft);
                }
            } catch (FileSystemException goneOrForeign) {
                // It does not hinder this object.
            }
        }
    }

    private static void sync(Path folder) throws IOException {
        try (FileChannel names = FileChannel.open(folder)) {
            names.force(true);
        }
    }

    @Override
    public <T> Optional<T> get(String name, Function<byte[], T> reader) {
        return reading("read " + name, () -> read(name)).map(reader);
    }

    private <T> T reading(String what, Callable<T> request) {
        return StoreFault.isolating(
                () -> call(what, request), () -> call(what, () -> read(StoreIdentity.NAME)));
    }

    private Optional<byte[]> read(String name) throws IOException {
        try (FileChannel in = FileChannel.open(fileOf(name))) {
            long sizeBytes = in.size();
            if (sizeBytes > MAX_BYTES) {
                throw ObjectNames.tooLarge(name);
            }
            byte[] bytes = new byte[(int) sizeBytes];
            for (int at = 0; at < bytes.length; ) {
                int count =
                        in.read(
                                ByteBuffer.wrap(
                                        bytes, at, Math.min(SLICE_BYTES, bytes.length - at)));
                if (count < 0) {
                    throw new EOFException("it has become shorter");
                }
                at += count;
            }
            return Optional.of(bytes);
        } catch (NoSuchFileException absent) {
            return Optional.empty();
        }
    }

    @Override
    public List<String> list(String folder) {
        return reading(
                "list " + folder, () -> namesUnder(root.resolve(ObjectNames.prefixOf(folder))));
    }

    private List<String> namesUnder(Path folder) throws IOException {
        List<String> names = new ArrayList<>();
        for (Path entry : entries(folder)) {
            if (Files.isDirectory(entry, LinkOption.NOFOLLOW_LINKS)) {
                names.addAll(namesUnder(entry));
            } else {
                names.add(root.relativize(entry).toString());
            }
        }
        return names;
    }

    @Override
    public List<String> folders() {
        return call(
                "list its folders",
                () ->
                        entries(root).stream()
                                // A folder whose attributes cannot be read must not vanish.
                                .filter(entry -> Files.isDirectory(entry) || !Files.exists(entry))
                                .map(folder -> folder.getFileName().toString())
                                .toList());
    }

    private static List<Path> entries(Path folder) throws IOException {
        try (Stream<Path> all = Files.list(folder)) {
            return all.filter(entry -> ObjectNames.isValid(entry.getFileName().toString()))
                    .toList();
        } catch (NoSuchFileException absent) {
            return List.of();
        } catch (UncheckedIOException failure) {
            throw new IOException(failure.getMessage(), failure);
        }
    }

    @Override
    public void lock(String name, long untilMs) {
        if (call("find " + name, () -> Files.notExists(fileOf(name)))) {
            throw ObjectNames.missing(name);
        }
    }

    @Override
    public boolean delete(String name) {
        Path file = fileOf(name);
        return call(
                "delete " + name,
                () -> {
                    Files.deleteIfExists(file);
                    try {
                        for (Path folder = above(file);
                                !folder.equals(root)
                                        && Files.isDirectory(folder, LinkOption.NOFOLLOW_LINKS);
                                folder = above(folder)) {
                            Files.deleteIfExists(folder);
                        }
                    } catch (DirectoryNotEmptyException inUse) {
                        // It goes with its last object.
                    }
                    return true;
                });
    }

    private Path fileOf(String name) {
        return root.resolve(ObjectNames.check(name));
    }

    private static Path above(Path entry) {
        return Objects.requireNonNull(entry.getParent());
    }

    private <T> T call(String what, Callable<T> call) {
        try {
            return deadline.call(
                    () -> {
                        requireMounted();
                        T result = call.call();
                        requireMounted();
                        return result;
                    });
        } catch (IOException failure) {
            throw failed(what, failure);
        }
    }

    /** An empty mount point must neither take objects nor say that they are missing. */
    private void requireMounted() throws IOException {
        boolean expected = hadIdentity;
        if (Files.exists(root.resolve(StoreIdentity.NAME), LinkOption.NOFOLLOW_LINKS)) {
            hadIdentity = true;
        } else if (!Files.readAttributes(root, BasicFileAttributes.class).isDirectory()) {
            throw new IOException("it is not a folder");
        } else if (expected) {
            throw new IOException("its " + StoreIdentity.NAME + " is gone");
        }
    }

    private MirachException failed(String what, IOException failure) {
        String why = Deadline.why(failure);
        boolean refused =
                failure instanceof AccessDeniedException || why.endsWith("Read-only file system");
        StoreFault otherwise =
                failure instanceof InterruptedIOException
                        ? StoreFault.UNAVAILABLE
                        : StoreFault.IO_ERROR;
        return new MirachException(
                        ErrorCode.STORE_FAILED,
                        "backup store " + root + ": cannot " + what + ": " + why,
                        (refused ? StoreFault.REFUSED : otherwise).of(failure))
                .withRemedy(
                        refused
                                ? "give the worker's user access to "
                                        + root
                                        + "; under systemd, also name it in ReadWritePaths"
                                : "check that " + root + " exists, is mounted and has free space");
    }

    @Override
    public void close() {}
}
