package io.mirach.tls;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileOwnerAttributeView;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Optional;
import java.util.Set;

/** Small files that only their owner may read. Blocks. */
public final class PrivateFiles {
    private static final Set<PosixFilePermission> OWNER =
            PosixFilePermissions.fromString("rwx------");

    private PrivateFiles() {}

    /**
     * Makes a folder for its owner alone, if it is missing. Root makes it for who owns the one
     * above.
     */
    public static void makeFolder(Path folder) throws IOException {
        // A link to a folder is one, too; Java 17 refuses to make what is there as a link.
        if (!Files.isDirectory(folder)) {
            Files.createDirectories(folder);
            Files.setPosixFilePermissions(folder, OWNER);
            handOver(folder);
        }
    }

    /** The same; fails with INVALID_CONFIG if it is there, and others may enter it. */
    public static void requireFolder(Path folder) throws IOException {
        makeFolder(folder);
        if (!OWNER.containsAll(Files.getPosixFilePermissions(folder))) {
            throw new MirachException(
                            ErrorCode.INVALID_CONFIG,
                            folder + " is for secrets, and is open to other users")
                    .withRemedy("chmod 700 " + folder);
        }
    }

    /**
     * After a crash the file is the old or the new. It belongs to the folder's owner, also if root
     * writes it.
     */
    public static void replace(Path file, String content) throws IOException {
        write(file, content, true);
    }

    /** The same, but a file that is there stays: of two processes the first one wins. */
    public static void create(Path file, String content) throws IOException {
        try {
            write(file, content, false);
        } catch (FileAlreadyExistsException lost) {
            // The caller reads what the other has written.
        }
    }

    private static void write(Path file, String content, boolean replace) throws IOException {
        Path folder = file.toAbsolutePath().getParent();
        // It has mode 0600. Its name is new, since two processes may write.
        Path draft = Files.createTempFile(folder, file.getFileName().toString(), ".new");
        try {
            try (FileChannel out =
                    FileChannel.open(draft, StandardOpenOption.WRITE, LinkOption.NOFOLLOW_LINKS)) {
                ByteBuffer bytes = StandardCharsets.UTF_8.encode(content);
                while (bytes.hasRemaining()) {
                    out.write(bytes);
                }
                out.force(true);
            }
            handOver(draft);
            if (replace) {
                Files.move(draft, file, StandardCopyOption.ATOMIC_MOVE);
            } else {
                Files.createLink(file, draft);
            }
        } finally {
            Files.deleteIfExists(draft);
        }
        try (FileChannel names = FileChannel.open(folder, StandardOpenOption.READ)) {
            names.force(true);
        }
    }

    /** Root joins a gateway, which runs as another user. */
    private static void handOver(Path made) throws IOException {
        FileOwnerAttributeView view =
                Files.getFileAttributeView(
                        made, FileOwnerAttributeView.class, LinkOption.NOFOLLOW_LINKS);
        if (view.getOwner().getName().equals("root")) {
            view.setOwner(Files.getOwner(made.toAbsolutePath().getParent()));
        }
    }

    /** Empty if there is no such file. */
    public static Optional<String> read(Path file) throws IOException {
        try {
            return Optional.of(new String(Files.readAllBytes(file), StandardCharsets.UTF_8));
        } catch (NoSuchFileException missing) {
            return Optional.empty();
        }
    }

    /** The same; fails with INVALID_CONFIG if others may read the file. */
    public static Optional<String> readSecret(Path file) throws IOException {
        Optional<String> content = read(file);
        if (content.isPresent() && !OWNER.containsAll(Files.getPosixFilePermissions(file))) {
            throw new MirachException(
                            ErrorCode.INVALID_CONFIG,
                            file + " holds a secret, and is open to other users")
                    .withRemedy("chmod 600 " + file);
        }
        return content;
    }
}
