package io.mirach.server.node.dir;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import io.mirach.model.ClusterLevel;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.Json;
import io.mirach.protocol.MirachException;
import io.mirach.raft.DurableFiles;
import io.mirach.raft.FileStores;
import io.mirach.raft.ratis.RatisHost;
import io.mirach.server.store.OfflineReclaim;
import io.mirach.server.store.direct.DirectFile;
import io.mirach.server.store.direct.DirectFiles;
import io.mirach.server.store.direct.ReadBatch;
import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A data dir of this node, locked against other processes while it is open:
 *
 * <pre>
 * mirach-dir.json    who it is; missing until the node is initialised
 * secured            empty; says that the node must not serve without its state-dir
 * disks.json         all data dirs of the node
 * cluster-time       as of the last minute, from level 7 on
 * counters           by which peers notice that it was restored, from level 7 on
 * lock
 * mirach-ballast     space for a start on a full disk
 * raft/              logs
 * store/             RocksDB
 * </pre>
 */
public final class NodeDir implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(NodeDir.class);
    static final String IDENTITY_FILE = "mirach-dir.json";
    static final String LOCK_FILE = "lock";
    private static final String SECURED_FILE = "secured";

    private final Path path;
    private final FileChannel lock;
    private volatile Optional<DirIdentity> identity;

    private NodeDir(Path path, FileChannel lock, Optional<DirIdentity> identity) {
        this.path = path;
        this.lock = lock;
        this.identity = identity;
    }

    /**
     * Opens a data dir, making the folder if it is missing, and closes it to other users. Fails
     * with INVALID_CONFIG or CONFLICT and says why.
     */
    static NodeDir open(Path path, String nodeName) {
        try {
            // A link to a folder is one, too; Java 17 refuses to make what is there as a link.
            if (!Files.isDirectory(path)) {
                Files.createDirectories(path);
            }
            FileChannel lock = lock(path);
            try {
                NodeDir dir = new NodeDir(path, lock, readIdentity(path, nodeName));
                dir.closeToOthers();
                dir.releaseBallastIfFull();
                return dir;
            } catch (IOException | RuntimeException e) {
                lock.close();
                throw e;
            }
        } catch (IOException e) {
            throw unusable(path, e);
        }
    }

    /**
     * It holds all tenants' blocks and the CA's key. If the folder belongs to another user, or has
     * folders of others, only the node's own parts are closed.
     */
    private void closeToOthers() throws IOException {
        List<Path> parts = List.of(raftPath(), storePath());
        try (Stream<Path> entries = Files.list(path)) {
            if (entries.filter(Files::isDirectory)
                            .allMatch(each -> parts.contains(each) || each.endsWith("lost+found"))
                    && restrict(path)) {
                return;
            }
        }
        for (Path part : parts) {
            if (identity.isEmpty() && !Files.isDirectory(part)) {
                Files.createDirectory(part);
            }
            if (!restrict(part)) {
                LOG.warn("other users may be able to read {}; next: chmod 700 {}", part, part);
            }
        }
    }

    /** Before anything else writes: the state-dir may be on the same disk. */
    private void releaseBallastIfFull() throws IOException {
        FileStore disk = FileStores.of(path);
        new Ballast(path).releaseIfFull(disk.getTotalSpace(), disk.getUsableSpace());
    }

    /** For a disk whose ballast was missing or too small. Before the store opens; may take long. */
    void freeGarbageIfFull() throws IOException {
        File disk = path.toFile();
        long neededBytes = Ballast.openingBytes(disk.getTotalSpace());
        if (disk.getUsableSpace() < neededBytes) {
            RatisHost.deleteSpareFiles(raftPath());
            OfflineReclaim.run(storePath(), () -> disk.getUsableSpace() >= neededBytes);
        }
    }

    private static boolean restrict(Path folder) {
        try {
            Set<PosixFilePermission> mode = new HashSet<>(Files.getPosixFilePermissions(folder));
            if (mode.retainAll(PosixFilePermissions.fromString("rwx------"))) {
                Files.setPosixFilePermissions(folder, mode);
            }
            return true;
        } catch (IOException notOurs) {
            return false;
        }
    }

    static FileChannel lock(Path path) throws IOException {
        FileChannel channel =
                FileChannel.open(
                        path.resolve(LOCK_FILE),
                        StandardOpenOption.CREATE,
                        StandardOpenOption.WRITE);
        FileLock held = null;
        try {
            held = channel.tryLock();
        } catch (OverlappingFileLockException heldByThisProcess) {
            held = null;
        } finally {
            if (held == null) {
                channel.close();
            }
        }
        if (held == null) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            "data dir " + path + " is in use by another process")
                    .withRemedy("stop that node, or name another folder under data-dirs");
        }
        return channel;
    }

    static Optional<DirIdentity> readIdentity(Path path, String nodeName) throws IOException {
        Path file = path.resolve(IDENTITY_FILE);
        if (!Files.exists(file)) {
            requireNothingElse(path);
            return Optional.empty();
        }
        DirIdentity read;
        try {
            JsonNode tree = Json.mapper().readTree(Files.readAllBytes(file));
            if (!tree.isObject()) {
                throw new IOException(file + " is damaged");
            }
            requireReadable(file, tree);
            read = Json.mapper().treeToValue(tree, DirIdentity.class);
        } catch (JsonProcessingException e) {
            throw new MirachException(
                    ErrorCode.INVALID_CONFIG, file + " is damaged: " + e.getOriginalMessage(), e);
        }
        if (!read.node().equals(nodeName)) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            "data dir "
                                    + path
                                    + " belongs to node '"
                                    + read.node()
                                    + "', and this one is '"
                                    + nodeName
                                    + "'")
                    .withRemedy("correct name or data-dirs in the configuration");
        }
        return Optional.of(read);
    }

    private static void requireReadable(Path file, JsonNode identity) {
        int format = identity.path("format").asInt();
        JsonNode needs = identity.path("needs");
        if (needs.path("level").asInt() > ClusterLevel.NEWEST) {
            throw new MirachException(
                            ErrorCode.UNSUPPORTED_VERSION,
                            file
                                    + " is at level "
                                    + needs.path("level")
                                    + "; this release works up to level "
                                    + ClusterLevel.NEWEST)
                    .withRemedy(
                            "start Mirach "
                                    + needs.path("release").asText()
                                    + " or newer here; nothing was changed");
        }
        if (format != (needs.isObject() ? DirIdentity.FORMAT_WITH_LEVEL : DirIdentity.FORMAT)) {
            throw new MirachException(
                            ErrorCode.UNSUPPORTED_VERSION,
                            file
                                    + " has format "
                                    + identity.path("format")
                                    + ", in a form that this release does not know")
                    .withRemedy("start the release that the other nodes run; nothing was changed");
        }
    }

    /** Data without an identity must never be taken for a new, empty dir. */
    private static void requireNothingElse(Path path) throws IOException {
        for (String part : List.of("raft", "store")) {
            Path folder = path.resolve(part);
            if (Files.isDirectory(folder)) {
                try (Stream<Path> files = Files.list(folder)) {
                    if (files.findAny().isPresent()) {
                        throw new MirachException(
                                        ErrorCode.CONFLICT,
                                        "data dir " + path + " holds data but no " + IDENTITY_FILE,
                                        new IOException(IDENTITY_FILE + " is gone"))
                                .withRemedy("name an empty folder under data-dirs");
                    }
                }
            }
        }
    }

    /** Who lies in a folder, without locking it; empty if that cannot be read. */
    public static Optional<UUID> idAt(Path path) {
        try {
            return Optional.of(readId(path));
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    private static UUID readId(Path path) throws IOException {
        Path file = path.resolve(IDENTITY_FILE);
        try {
            return UUID.fromString(
                    Json.mapper().readTree(Files.readAllBytes(file)).path("dirId").asText());
        } catch (NoSuchFileException e) {
            throw new IOException(file + " is gone");
        } catch (IllegalArgumentException e) {
            throw new IOException(file + " is damaged", e);
        }
    }

    /** The mount point of a disk that was pulled must stay empty, and so must its successor. */
    void requireAtItsPath() throws IOException {
        Optional<DirIdentity> known = identity;
        if (known.isPresent() && !readId(path).equals(known.get().dirId())) {
            throw new IOException("another data dir is at " + path);
        }
    }

    /** Fails unless its disk takes a write. */
    void probe() throws IOException {
        lock.write(ByteBuffer.allocate(1), 0);
        lock.force(false);
    }

    /**
     * Reads the first bytes of a dir's identity from the device, if its file system allows that.
     * Errors are left to {@link #probe}.
     */
    static Runnable uncachedRead(Path path) {
        DirectFiles disk = new DirectFiles();
        return () -> {
            try (DirectFile file = disk.open(path.resolve(IDENTITY_FILE))) {
                if (file == null) {
                    idAt(path);
                    return;
                }
                ReadBatch batch = new ReadBatch();
                batch.add(file, 0, ByteBuffer.allocate(1));
                batch.run();
            }
        };
    }

    /** Whether a folder has nothing but what a new file system has, or {@link #open} leaves. */
    public static boolean isBlank(Path path) throws IOException {
        Set<String> harmless = Set.of("lost+found", LOCK_FILE, Ballast.FILE, "raft", "store");
        try (Stream<Path> entries = Files.list(path)) {
            return entries.allMatch(each -> harmless.contains(each.getFileName().toString()));
        }
    }

    public Path path() {
        return path;
    }

    Path raftPath() {
        return path.resolve("raft");
    }

    Path storePath() {
        return path.resolve("store");
    }

    Optional<DirIdentity> identity() {
        return identity;
    }

    /** Makes the dir a member of a cluster, or raises its level; durably. */
    synchronized void initialise(DirIdentity given) {
        try {
            writeDurably(IDENTITY_FILE, Json.mapper().writeValueAsBytes(given));
            identity = Optional.of(given);
        } catch (IOException e) {
            throw unusable(path, e);
        }
    }

    boolean isSecured() {
        return Files.exists(path.resolve(SECURED_FILE));
    }

    /** Durably. A dir without an identity is left as it is: a disk may yet be mounted there. */
    synchronized void markSecured() throws IOException {
        if (identity.isPresent() && !isSecured()) {
            writeDurably(SECURED_FILE, new byte[0]);
        }
    }

    /** Replaces a small file as a whole. */
    public void writeDurably(String name, byte[] content) throws IOException {
        DurableFiles.replace(path.resolve(name), content);
    }

    public Optional<byte[]> read(String name) throws IOException {
        Path file = path.resolve(name);
        return Files.exists(file) ? Optional.of(Files.readAllBytes(file)) : Optional.empty();
    }

    public void delete(String name) throws IOException {
        Files.deleteIfExists(path.resolve(name));
        DurableFiles.sync(path);
    }

    private static MirachException unusable(Path path, IOException e) {
        return new MirachException(
                        ErrorCode.INVALID_CONFIG,
                        "cannot use data dir "
                                + path
                                + ": "
                                + e.getClass().getSimpleName()
                                + ": "
                                + e.getMessage(),
                        e)
                .withRemedy(
                        "if a disk belongs there, mount it; otherwise name a folder that this user may write under data-dirs");
    }

    @Override
    public void close() {
        try {
            lock.close();
        } catch (IOException e) {
            throw unusable(path, e);
        }
    }
}
