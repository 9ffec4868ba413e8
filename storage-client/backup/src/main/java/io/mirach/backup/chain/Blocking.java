package io.mirach.backup.chain;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.IOException;

/** Work that waits. */
interface Blocking<T> {
    T run() throws IOException, InterruptedException;

    /** Runs it, with failures as this package promises them. */
    static <T> T call(Blocking<T> work) {
        try {
            return work.run();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new MirachException(ErrorCode.SHUTTING_DOWN, "the work was interrupted", e);
        } catch (IOException e) {
            throw new MirachException(
                    ErrorCode.INVALID_ARGUMENT, "the file cannot be written: " + e.getMessage(), e);
        }
    }
}
