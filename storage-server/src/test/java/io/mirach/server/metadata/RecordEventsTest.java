package io.mirach.server.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.watch.ClusterEvent;
import io.mirach.admin.watch.FoundEvents;
import io.mirach.server.admin.watch.EventQuery;
import io.mirach.server.admin.watch.Words;
import io.mirach.server.metadata.event.EventLog;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class RecordEventsTest {
    private static final long DAY_MS = 86_400_000;

    private MetaState state = MetaFixtures.after(MetaFixtures.form());
    private final Map<String, byte[]> stored =
            new HashMap<>(MetaRecords.between(MetaState.EMPTY, state).puts());

    private static EventLog.Change change(String node, String code) {
        return new EventLog.Change(
                "node/" + node,
                code,
                node,
                Optional.of(
                        new EventLog.Notice(
                                ClusterEvent.Severity.WARN,
                                ClusterEvent.Kind.NODE,
                                code,
                                node,
                                "text")));
    }

    private void log(long nowMs, EventLog.Change... changes) {
        MetaState next =
                MetaTransition.apply(state, new RecordEvents(List.of(changes), nowMs)).next();
        assertThat(next.image()).isEqualTo(state.image());
        MetaRecords.Changes written = MetaRecords.between(state, next);
        stored.putAll(written.puts());
        written.deletes().forEach(stored::remove);
        state = next;
    }

    private List<ClusterEvent> afterRestart() {
        MetaRecords.Loader loader = new MetaRecords.Loader();
        stored.forEach(loader::add);
        assertThat(loader.state().events()).isEqualTo(state.events());
        return List.copyOf(loader.state().events().events().values());
    }

    private FoundEvents search(long sinceMs, long untilMs, long before) {
        return new EventQuery(
                        Words.of(""),
                        Optional.empty(),
                        ClusterEvent.Severity.INFO,
                        sinceMs,
                        untilMs,
                        before,
                        2)
                .in(state.events());
    }

    @Test
    void aRetriedCommandAddsNothing() {
        log(1, change("a", "DOWN"));
        log(1, change("a", "DOWN"));
        assertThat(afterRestart()).hasSize(1);
    }

    @Test
    void aFlappingNodeIsCountedAndDisplacesNothing() {
        log(0, change("other", "DOWN"));
        for (long nowMs = 0; nowMs < 2 * DAY_MS; nowMs += 60_000) {
            log(nowMs, change("a", "DOWN"));
            log(nowMs + 5_000, change("a", "UP"));
        }
        List<ClusterEvent> events = afterRestart();
        assertThat(events).hasSize(1 + 2 * 2 * EventLog.ENTRIES_PER_DAY);
        assertThat(events.stream().mapToLong(ClusterEvent::count).sum())
                .isEqualTo(1 + 2 * 2 * 1440);
        assertThat(events.get(0).subject()).isEqualTo("other");
        assertThat(events.get(events.size() - 1).code()).isEqualTo("UP");
        assertThat(search(DAY_MS / 3, DAY_MS / 2, Long.MAX_VALUE).events())
                .map(ClusterEvent::code)
                .containsExactly("UP", "DOWN");
    }

    @Test
    void theOldestEventsAreDropped() {
        log(1, change("first", "UP"));
        log(
                2,
                IntStream.range(0, EventLog.KEPT)
                        .mapToObj(n -> change("n" + n, "UP"))
                        .toArray(EventLog.Change[]::new));
        assertThat(afterRestart()).hasSize(EventLog.KEPT).noneMatch(event -> event.timeMs() == 1);
    }

    @Test
    void pagesGoBackInTime() {
        log(1, change("a", "UP"), change("b", "UP"), change("c", "UP"));
        FoundEvents first = search(0, 1, Long.MAX_VALUE);
        FoundEvents last = search(0, 1, first.next().orElseThrow());
        assertThat(first.events()).map(ClusterEvent::subject).containsExactly("c", "b");
        assertThat(last.events()).map(ClusterEvent::subject).containsExactly("a");
        assertThat(last.next()).isEmpty();
        assertThat(search(0, 1, 0).events()).isEmpty();
    }
}
