package io.mirach.server.simulation.world;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** As the real log, a leader answers what its state machine foresees, and applies it later. */
final class FakeEarlyAnswers<R> {
    private final FakeLog<R> log;
    private final FakeGroup group;
    private final Map<FakeGroup.Entry, CompletableFuture<List<R>>> unanswered;
    private final List<CompletableFuture<Void>> readers = new ArrayList<>();
    private long answeredIndex = -1;

    FakeEarlyAnswers(
            FakeLog<R> log,
            FakeGroup group,
            Map<FakeGroup.Entry, CompletableFuture<List<R>>> unanswered) {
        this.log = log;
        this.group = group;
        this.unanswered = unanswered;
    }

    /** Returns whether all committed entries are answered. */
    boolean answer() {
        answeredIndex = Math.max(answeredIndex, log.applied().index());
        while (log.leads() && answeredIndex < log.stored.lastIndex) {
            FakeGroup.Entry entry = group.entry(answeredIndex + 1);
            Optional<List<R>> replies =
                    entry.commands.isEmpty() || !unanswered.containsKey(entry)
                            ? Optional.empty()
                            : log.machine.foresee(answeredIndex + 1, entry.buffers());
            if (replies.isEmpty()) {
                return false;
            }
            answeredIndex++;
            unanswered.remove(entry).complete(replies.get());
        }
        return log.leads();
    }

    /** Completes with the next {@link #applied}. */
    CompletableFuture<Void> addReader() {
        CompletableFuture<Void> reader = new CompletableFuture<>();
        readers.add(reader);
        return reader;
    }

    /** All committed entries are applied. */
    void applied() {
        takeReaders().forEach(reader -> reader.complete(null));
    }

    List<CompletableFuture<Void>> takeReaders() {
        List<CompletableFuture<Void>> taken = List.copyOf(readers);
        readers.clear();
        return taken;
    }
}
