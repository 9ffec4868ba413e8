package io.mirach.transfer;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.channels.WritableByteChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;

/**
 * Where an export goes: a file that gets its name when it is whole, a block device, or a stream.
 * What is at the other end of a symbolic link is meant, never the link. Confined to one thread.
 */
interface ExportTarget extends AutoCloseable {
    /** For formats that are written from their begin to their end. */
    WritableByteChannel channel();

    /** For raw images. */
    RawExport.Sink image();

    /** Whether it can hold that. */
    boolean takes(ImageFormat format);

    /**
     * For qemu-img, which writes here and there; never asked for if it takes raw and backup only.
     */
    Path file();

    /** Called before the first byte of a raw image. Fails with NO_SPACE if it cannot fit. */
    default void expect(long sizeBytes) throws IOException {}

    /**
     * All is written: sees that it lasts, and gives it its name.
     *
     * @param sizeBytes of the volume, for a raw image; else 0
     * @return what the user should know besides; mostly empty
     */
    String finish(long sizeBytes) throws IOException;

    /** What is left if the export ends now, for the user. */
    String leftBehind();

    /** Removes what is not finished, as far as it can be removed. Idempotent. */
    @Override
    void close() throws IOException;

    /** Whether the name stands for where results are printed otherwise. */
    static boolean isStandardOutput(String file) {
        return Set.of("-", "/dev/stdout", "/dev/fd/1", "/proc/self/fd/1").contains(file);
    }

    /**
     * Finds out what a name stands for.
     *
     * @param file as the user wrote it
     * @param force whether to replace what is there
     * @param err is told what else happens
     */
    static ExportTarget open(String file, boolean force, PrintWriter err)
            throws IOException, InterruptedException {
        Path given = Path.of(file);
        if (isStandardOutput(file)) {
            return StreamTarget.ofStandardOutput();
        }
        if (Files.isDirectory(given) || file.endsWith("/") || file.isEmpty()) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT, "'" + file + "' names a folder, not a file")
                    .withRemedy("name a file in it");
        }
        if (given.startsWith("/dev/fd") || given.startsWith("/proc/self/fd")) {
            // Opened by who started this, perhaps behind what others have written.
            return StreamTarget.open(given);
        }
        if (!Files.exists(given) || Files.isRegularFile(given)) {
            return DraftFile.create(resolved(given), force, err);
        }
        return TargetDevice.is(given)
                ? TargetDevice.open(given, force, err)
                : StreamTarget.open(given);
    }

    /** Where a symbolic link leads, also if nothing is there yet. */
    private static Path resolved(Path given) throws IOException {
        Path path = given.toAbsolutePath();
        for (int links = 0; Files.isSymbolicLink(path); links++) {
            if (links == 40) {
                throw new MirachException(
                        ErrorCode.INVALID_ARGUMENT,
                        "the symbolic links of " + given + " lead in a circle");
            }
            path = path.resolveSibling(Files.readSymbolicLink(path));
        }
        return path;
    }
}
