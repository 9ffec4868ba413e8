package io.mirach.transfer;

import io.mirach.config.WrittenSize;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Objects;
import java.util.Optional;

/**
 * A folder for one unfinished file, on the file system where that will be. No name in it can be a
 * user's own, and nobody else can read it. Its file is locked as long as it is written. So the next
 * export sees what a killed one has left, and removes it.
 */
final class DraftFolder implements AutoCloseable {
    private static final String PREFIX = "mirach-export-";
    private static final String PATTERN = PREFIX + "[0-9]*";
    private static final int ATTEMPTS = 10;

    /** No byte that qemu-img locks. */
    private static final long LOCKED_BYTE = Long.MAX_VALUE - 1;

    private final Path folder;
    private final Path file;
    private final FileChannel channel;

    private DraftFolder(Path folder, Path file, FileChannel channel) {
        this.folder = folder;
        this.file = file;
        this.channel = channel;
    }

    /**
     * Makes one beside a file. Fails with CONFLICT while another export writes the same file.
     *
     * @param err is told what was removed
     */
    static DraftFolder create(Path target, PrintWriter err) throws IOException {
        Path parent = Objects.requireNonNull(target.getParent(), "absolute");
        removeLeftOnes(parent, target, err);
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            Optional<DraftFolder> made = tryCreate(parent, target);
            if (made.isPresent()) {
                return made.get();
            }
        }
        throw new IOException("other programs remove new files from " + parent);
    }

    /** Empty if another export took it for a left one before it was locked. */
    private static Optional<DraftFolder> tryCreate(Path parent, Path target) throws IOException {
        Path folder;
        try {
            folder = Files.createTempDirectory(parent, PREFIX);
        } catch (AccessDeniedException e) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT,
                            "cannot write " + target + ": you may not make files in " + parent,
                            e)
                    .withRemedy("choose another folder, or write to standard output: - > FILE");
        }
        Path file = folder.resolve(target.getFileName());
        FileChannel channel;
        try {
            channel =
                    FileChannel.open(
                            file,
                            StandardOpenOption.CREATE_NEW,
                            StandardOpenOption.READ,
                            StandardOpenOption.WRITE);
        } catch (NoSuchFileException taken) {
            return Optional.empty();
        } catch (IOException e) {
            Files.deleteIfExists(folder);
            throw e;
        }
        DraftFolder made = new DraftFolder(folder, file, channel);
        if (FileLocking.of(channel, LOCKED_BYTE, 1) != FileLocking.BY_OTHERS
                && Files.exists(file)) {
            return Optional.of(made);
        }
        made.close();
        return Optional.empty();
    }

    private static void removeLeftOnes(Path parent, Path target, PrintWriter err)
            throws IOException {
        try (DirectoryStream<Path> folders = Files.newDirectoryStream(parent, PATTERN)) {
            for (Path folder : folders) {
                try (DirectoryStream<Path> files = Files.newDirectoryStream(folder)) {
                    for (Path file : files) {
                        removeUnlessWritten(file, target, err);
                    }
                    Files.deleteIfExists(folder);
                } catch (AccessDeniedException | DirectoryNotEmptyException notLeft) {
                    // Of another user, or still written.
                    continue;
                } catch (NoSuchFileException | NotDirectoryException gone) {
                    continue;
                }
            }
        } catch (AccessDeniedException mayNotLook) {
            // Who may not list a folder can still make files in it.
            return;
        }
    }

    private static void removeUnlessWritten(Path file, Path target, PrintWriter err)
            throws IOException {
        try (FileChannel left = FileChannel.open(file, StandardOpenOption.WRITE)) {
            FileLocking locking = FileLocking.of(left, LOCKED_BYTE, 1);
            if (locking == FileLocking.BY_OTHERS
                    && file.getFileName().equals(target.getFileName())) {
                throw new MirachException(
                                ErrorCode.CONFLICT, "another export writes " + target + " just now")
                        .withRemedy("wait for its end, or name another file");
            }
            if (locking == FileLocking.BY_US) {
                Files.delete(file);
                err.println(
                        "removed what an export to "
                                + file.getFileName()
                                + " had left when it was killed, "
                                + WrittenSize.format(left.size()));
            }
        }
    }

    Path file() {
        return file;
    }

    /** The file's, locked: any other one that this process closes would take the lock away. */
    FileChannel channel() {
        return channel;
    }

    /** Removes it with what is still in it. */
    @Override
    public void close() throws IOException {
        Files.deleteIfExists(file);
        Files.deleteIfExists(folder);
        channel.close();
    }
}
