package io.mirach.protocol;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;

/** What a future failed with, without the exceptions that futures wrap around it. */
public final class FutureFailure {
    private FutureFailure() {}

    /** Waits for the result; a failure is thrown as {@link #named} gives it. */
    public static <T> T await(CompletableFuture<T> future) throws InterruptedException {
        try {
            return future.get();
        } catch (ExecutionException e) {
            throw named(e);
        }
    }

    public static Throwable cause(Throwable failure) {
        Throwable cause = failure;
        while ((cause instanceof CompletionException || cause instanceof ExecutionException)
                && cause.getCause() != null) {
            cause = cause.getCause();
        }
        return cause;
    }

    /** The same as Mirach names it; INTERNAL for what is none of Mirach's. */
    public static MirachException named(Throwable failure) {
        Throwable cause = cause(failure);
        return cause instanceof MirachException known
                ? known
                : new MirachException(ErrorCode.INTERNAL, String.valueOf(cause), cause);
    }
}
