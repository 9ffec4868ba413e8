package io.mirach.client;

import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Lets many callers share one question. Each gets the answer to one that was asked after its call.
 * Thread-safe; never blocks.
 */
@NullMarked
final class SharedQuestion<T> {
    private final Supplier<CompletableFuture<T>> question;

    // Both guarded by this.
    private boolean underWay;
    private @Nullable CompletableFuture<T> next;

    SharedQuestion(Supplier<CompletableFuture<T>> question) {
        this.question = question;
    }

    CompletableFuture<T> ask() {
        CompletableFuture<T> answer;
        synchronized (this) {
            if (next == null) {
                next = new CompletableFuture<>();
            }
            answer = next.copy();
            if (underWay) {
                return answer;
            }
            underWay = true;
        }
        askNext();
        return answer;
    }

    private void askNext() {
        CompletableFuture<T> due;
        synchronized (this) {
            due = next;
            next = null;
            underWay = due != null;
        }
        if (due != null) {
            question.get()
                    .whenComplete(
                            (answer, failure) -> {
                                if (failure == null) {
                                    due.complete(answer);
                                } else {
                                    due.completeExceptionally(failure);
                                }
                                askNext();
                            });
        }
    }
}
