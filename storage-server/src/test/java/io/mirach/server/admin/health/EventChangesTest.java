package io.mirach.server.admin.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.DiskView;
import io.mirach.admin.PgView;
import io.mirach.server.metadata.event.EventLog;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class EventChangesTest extends HeardCluster {
    private final Map<String, Long> runs = new HashMap<>(Map.of("node-2", 1L));
    private EventLog log = EventLog.EMPTY;
    private List<DiskView> disks = List.of();
    private List<PgView> groups = List.of();
    private boolean settled = true;

    /** The events of a minute in which only these nodes send heartbeats. */
    private List<String> minuteWith(int... nodes) {
        nowNanos += 60_000_000_000L;
        for (int node : nodes) {
            heard(node, 0, false);
        }
        long nowMs = nowNanos / 1_000_000;
        List<String> events = new ArrayList<>();
        for (EventLog.Change change :
                new EventChanges(log, nowMs, settled)
                        .in(new EventChanges.Sample(status(), disks, groups, runs, term))) {
            log = log.with(change, nowMs);
            change.notice().ifPresent(notice -> events.add(notice.message()));
        }
        return events;
    }

    private List<String> minuteWith(DiskView.State disk) {
        disks =
                List.of(
                        new DiskView(
                                "node-1",
                                Optional.of(new UUID(1, 1)),
                                "/a",
                                "",
                                disk,
                                "",
                                false,
                                0,
                                0,
                                Optional.empty(),
                                0,
                                0,
                                0,
                                "",
                                0,
                                Optional.empty()));
        return minuteWith(1, 2, 3);
    }

    private List<String> minuteWith(Optional<PgView.Backfill> backfill, long repairedBlocks) {
        var member =
                new PgView.Member(
                        "node-2",
                        new UUID(1, 2),
                        "FOLLOWER",
                        1,
                        0,
                        false,
                        backfill,
                        Optional.empty(),
                        false,
                        new PgView.Damage(0, repairedBlocks, Optional.empty()),
                        Optional.empty());
        groups =
                Stream.of(1, 2)
                        .map(
                                id ->
                                        new PgView(
                                                id,
                                                GROUPS.get(id),
                                                PgView.Condition.DEGRADED,
                                                Optional.empty(),
                                                1,
                                                1,
                                                List.of(member),
                                                Optional.empty(),
                                                PgView.Scrub.NONE,
                                                Optional.empty(),
                                                Optional.empty(),
                                                Optional.empty()))
                        .toList();
        return minuteWith(1, 2, 3);
    }

    @BeforeEach
    void begin() {
        assertThat(minuteWith(1, 2, 3))
                .contains("node node-2 is up", "the cluster's health is OK")
                .noneMatch(text -> text.contains("restarted"));
    }

    @Test
    void anOutageIsRecordedOnceWithItsEnd() {
        assertThat(minuteWith(1, 3))
                .hasSize(3)
                .startsWith("node node-2 is down")
                .endsWith("the cluster's health is WARN: NODE_DOWN, REPLICA_MISSING");
        assertThat(minuteWith(1, 3)).isEmpty();
        runs.put("node-2", 2L);
        assertThat(minuteWith(1, 2, 3))
                .containsExactly(
                        "node node-2 has restarted",
                        "node node-2 is up again after 2 min",
                        "REPLICA_MISSING has cleared",
                        "the cluster's health is OK");
        assertThat(minuteWith(1, 2, 3)).isEmpty();
    }

    @Test
    void aNewLeaderRepeatsNothingAndClearsNothingEarly() {
        minuteWith(1, 3);
        term++;
        runs.clear();
        settled = false;
        assertThat(minuteWith(1, 3)).containsExactly("node node-1 is now the metadata leader");
        assertThat(minuteWith(1, 2, 3)).containsExactly("node node-2 is up again after 2 min");
        settled = true;
        assertThat(minuteWith(1, 2, 3)).endsWith("the cluster's health is OK");
    }

    @Test
    void aDiskKeepsItsStateWhileItsNodeIsDown() {
        assertThat(minuteWith(DiskView.State.SERVING))
                .containsExactly("disk /a of node node-1 is in service");
        assertThat(minuteWith(DiskView.State.FAILED))
                .containsExactly("disk /a of node node-1 has failed");
        assertThat(minuteWith(DiskView.State.UNKNOWN)).isEmpty();
        assertThat(minuteWith(DiskView.State.FAILED)).isEmpty();
        disks = List.of();
        assertThat(minuteWith(1, 2, 3)).containsExactly("disk /a of node node-1 was removed");
        assertThat(log.states().keySet()).noneMatch(key -> key.startsWith("disk"));
    }

    @Test
    void theCopiesToOneNodeAreOneRepair() {
        assertThat(minuteWith(Optional.of(new PgView.Backfill(1, 1, 9, 1, 8, Optional.empty())), 0))
                .containsExactly("replicas are being rebuilt on node node-2");
        assertThat(minuteWith(Optional.of(new PgView.Backfill(1, 5, 9, 1, 4, Optional.empty())), 0))
                .isEmpty();
        assertThat(minuteWith(Optional.empty(), 0))
                .containsExactly("rebuilding on node node-2 ended after 2 min");
    }

    @Test
    void repairedBlocksAreRecordedOnceForEachProcess() {
        assertThat(minuteWith(Optional.empty(), 3))
                .hasSize(2)
                .allMatch(text -> text.contains("node-2: 3"));
        assertThat(minuteWith(Optional.empty(), 0)).isEmpty();
        assertThat(minuteWith(Optional.empty(), 3)).isEmpty();
        runs.put("node-2", 2L);
        assertThat(minuteWith(Optional.empty(), 3)).anyMatch(text -> text.contains("node-2: 3"));
    }
}
