package io.mirach.cli;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Objects;

/**
 * What the user is told when something could not be written. Java passes on the system's message
 * and no error number. The launcher's locale keeps that message English.
 */
public final class WriteFailure {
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
        return failure(file.toString(), e);
    }

    /** As {@link #of}. */
    public static MirachException ofStandardOutput(IOException e) {
        return failure("standard output", e);
    }

    static boolean isReaderGone(Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof ReaderGone) {
                return true;
            }
        }
        return false;
    }

    private static MirachException failure(String what, IOException e) {
        String reason = reason(e);
        String detail = "cannot write " + what + ": " + reason;
        if (reason.contains("No space left on device") || reason.contains("Disk quota exceeded")) {
            return new MirachException(ErrorCode.NO_SPACE, detail, e)
                    .withRemedy("free space there, or write to another disk");
        }
        return new MirachException(
                ErrorCode.INVALID_ARGUMENT,
                detail,
                reason.contains("Broken pipe") ? new ReaderGone(e) : e);
    }

    /** For these two errors Java drops the system's message. */
    private static String reason(IOException e) {
        if (e instanceof AccessDeniedException denied) {
            return "permission denied: " + denied.getFile();
        }
        if (e instanceof NoSuchFileException missing) {
            return "there is no " + missing.getFile();
        }
        return Objects.requireNonNullElse(e.getMessage(), e.toString());
    }
}
