package io.mirach.cli;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;

/**
 * What the user is told when something could not be written. Java passes on the system's words,
 * which may be in the user's language, and no number. So the place tells what happened as well.
 */
public final class WriteFailure {
    /** As the system says it where its language is English. */
    private static final String DISK_FULL = "No space left on device";

    private static final Path STANDARD_OUTPUT = Path.of("/proc/self/fd/1");
    private static final int FILE_TYPE = 0170000;
    private static final Set<Integer> PIPE_OR_SOCKET = Set.of(0010000, 0140000);
    private static final long FULL_BELOW_BYTES = 1 << 20;

    /** Nobody reads what is written. */
    private static final class ReaderGone extends IOException {
        private static final long serialVersionUID = 1L;

        ReaderGone(IOException cause) {
            super(cause);
        }
    }

    private WriteFailure() {}

    /**
     * The failure to write a file or pipe: NO_SPACE if its disk is full, else INVALID_ARGUMENT. If
     * the reader of a pipe has gone, the exit code says so.
     */
    public static MirachException of(Path file, IOException e) {
        // Another one may have failed: where a link leads to, or a temporary one.
        Path failed =
                e instanceof FileSystemException named && named.getFile() != null
                        ? Path.of(named.getFile())
                        : file;
        return failed.toAbsolutePath().startsWith(file.toAbsolutePath().resolveSibling(""))
                ? failure(file.toString(), file, e)
                : failure(failed.toString(), failed, e);
    }

    /** As {@link #of}. */
    public static MirachException ofStandardOutput(IOException e) {
        return failure("standard output", STANDARD_OUTPUT, e);
    }

    static boolean isReaderGone(Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof ReaderGone) {
                return true;
            }
        }
        return false;
    }

    private static MirachException failure(String what, Path place, IOException e) {
        String detail = "cannot write " + what + ": ";
        if (isFull(place, e)) {
            return new MirachException(ErrorCode.NO_SPACE, detail + reason(e), e)
                    .withRemedy("free space there, or write to another disk");
        }
        return says(e, "Broken pipe") || isPipe(place)
                ? new MirachException(
                        ErrorCode.INVALID_ARGUMENT,
                        detail + "its reader has gone",
                        new ReaderGone(e))
                : new MirachException(ErrorCode.INVALID_ARGUMENT, detail + reason(e), e);
    }

    private static String reason(IOException e) {
        if (e instanceof AccessDeniedException) {
            return "permission denied";
        }
        if (e instanceof NoSuchFileException missing) {
            return "there is no " + missing.getFile();
        }
        if (e instanceof FileSystemException failed && failed.getReason() != null) {
            return failed.getReason();
        }
        return Optional.ofNullable(e.getMessage()).orElse(e.getClass().getSimpleName());
    }

    private static boolean isFull(Path place, IOException e) {
        if (says(e, DISK_FULL) || says(e, "Disk quota exceeded")) {
            return true;
        }
        try {
            Path folder = Files.exists(place) ? place : place.toAbsolutePath().getParent();
            return Files.isRegularFile(place)
                    && Files.getFileStore(folder).getUsableSpace() < FULL_BELOW_BYTES;
        } catch (IOException unknown) {
            return false;
        }
    }

    private static boolean says(IOException e, String words) {
        return e.getMessage() != null && e.getMessage().contains(words);
    }

    private static boolean isPipe(Path file) {
        try {
            int mode = (Integer) Files.getAttribute(file, "unix:mode");
            return PIPE_OR_SOCKET.contains(mode & FILE_TYPE);
        } catch (IOException | UnsupportedOperationException unknown) {
            return false;
        }
    }
}
