package io.mirach.raft.ratis.disk;

import io.mirach.raft.DurableFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;

/**
 * Small files of a replica on a disk that may be failing: one that cannot be read any more is as
 * good as gone, and only that replica's matter.
 */
final class StoredFile {
    private static final Set<String> DISK_ERRORS =
            Set.of("Input/output error", "Structure needs cleaning", "Is a directory");

    private StoredFile() {}

    /**
     * The content; empty if there is none that can be read.
     *
     * @throws IOException if that is not for the disk's sake, but for want of rights or of open
     *     files: then nothing is known of the file
     */
    static Optional<byte[]> read(Path file) throws IOException {
        try {
            return Optional.of(Files.readAllBytes(file));
        } catch (NoSuchFileException e) {
            return Optional.empty();
        } catch (IOException e) {
            if (isDamage(e)) {
                return Optional.empty();
            }
            throw e;
        }
    }

    /** The content, with zeroes for the pages that the disk cannot read. */
    static byte[] readAroundDamage(Path file, int maxBytes) throws IOException {
        try (FileChannel in = FileChannel.open(file)) {
            byte[] bytes = new byte[(int) Math.min(in.size(), maxBytes)];
            for (int at = 0; at < bytes.length; ) {
                int length = Math.min(DurableFiles.PAGE_BYTES, bytes.length - at);
                try {
                    int read = in.read(ByteBuffer.wrap(bytes, at, length), at);
                    at += read < 0 ? length : read;
                } catch (ClosedChannelException e) {
                    throw e;
                } catch (IOException e) {
                    at += length;
                }
            }
            return bytes;
        } catch (FileSystemException e) {
            if (isDamage(e)) {
                return new byte[0];
            }
            throw e;
        }
    }

    /** Whether a file could not be read because of the disk. */
    static boolean isDamage(IOException failure) {
        // What fails once a file is open has no file in its exception.
        return !(failure instanceof FileSystemException opening)
                || opening.getReason() != null && DISK_ERRORS.contains(opening.getReason());
    }

    /** Puts {@code content} in its place, whatever is there. */
    static void replace(Path file, byte[] content) throws IOException {
        if (Files.isDirectory(file)) {
            Files.delete(file);
        }
        DurableFiles.replace(file, content);
    }
}
