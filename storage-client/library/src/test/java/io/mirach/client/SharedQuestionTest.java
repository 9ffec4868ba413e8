package io.mirach.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class SharedQuestionTest {
    private final List<CompletableFuture<String>> asked = new ArrayList<>();
    private final SharedQuestion<String> question =
            new SharedQuestion<>(
                    () -> {
                        asked.add(new CompletableFuture<>());
                        return asked.get(asked.size() - 1);
                    });

    @Test
    void thoseWhoComeDuringAQuestionShareTheNextOne() {
        CompletableFuture<String> first = question.ask();
        List<CompletableFuture<String>> later = List.of(question.ask(), question.ask());

        asked.get(0).completeExceptionally(new IllegalStateException());
        assertThat(first).isCompletedExceptionally();
        asked.get(1).complete("newer");

        assertThat(later).allSatisfy(answer -> assertThat(answer).isCompletedWithValue("newer"));
        assertThat(question.ask()).isNotDone();
        assertThat(asked).hasSize(3);
    }
}
