package io.mirach.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.testing.Rounds;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class SnapshotTreeTest {
    private static Snapshot snapshot(long id, Optional<Base> base) {
        return new Snapshot(
                id,
                "s" + id,
                new LayerId(id),
                1 << 20,
                Snapshot.State.READY,
                0,
                base,
                Protection.NONE,
                false,
                Optional.empty(),
                Optional.empty(),
                Optional.empty());
    }

    private static Optional<Base> base(long snapshot, long since) {
        return Optional.of(new Base(snapshot, new LayerId(since)));
    }

    @Test
    void whatRestedOnADeletedSnapshotRestsOnItsBase() {
        // 1 <- 2 <- 3; a rollback to 1; 4 <- head.
        SnapshotTree tree =
                new SnapshotTree(
                        List.of(
                                snapshot(1, Optional.empty()),
                                snapshot(2, Optional.empty()),
                                snapshot(3, Optional.empty()),
                                snapshot(4, base(1, 4))),
                        Optional.empty());
        assertThat(tree.restingOn(1)).isEqualTo(2);
        assertThat(tree.under(4)).contains(1L);
        assertThat(tree.without(s -> s.id() == 1)).as("two rest on it").isEqualTo(tree);
        SnapshotTree without4 = tree.without(s -> s.id() == 4);
        assertThat(without4.headBase()).as("as before the snapshot").isEqualTo(base(1, 4));
        SnapshotTree line = tree.without(s -> s.id() <= 3);
        assertThat(line.snapshots()).containsExactly(snapshot(4, base(1, 4)));
        assertThat(line.under(4)).as("it is the oldest").isEmpty();
        assertThat(line.underHead()).contains(4L);
    }

    /** Against a tree that simply knows what each rests on. */
    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void aTreeOfAnyHistoryKnowsWhatRestsOnWhat(long seed) {
        Random random = new Random(seed);
        SnapshotTree tree = new SnapshotTree(List.of(), Optional.empty());
        Map<Long, Long> parents = new HashMap<>();
        long head = 1;
        for (int step = 0; step < 400; step++) {
            List<Snapshot> snapshots = new ArrayList<>(tree.snapshots());
            if (snapshots.isEmpty() || random.nextInt(3) == 0) {
                snapshots.add(snapshot(head, tree.headBase()));
                tree = new SnapshotTree(snapshots, Optional.empty());
                parents.put(head + 1, head);
                head++;
            } else if (random.nextInt(2) == 0) {
                long target = snapshots.get(random.nextInt(snapshots.size())).id();
                snapshots.add(snapshot(head, tree.headBase()));
                tree = new SnapshotTree(snapshots, base(target, head + 1));
                parents.put(head + 1, target);
                head++;
            } else {
                long victim = snapshots.get(random.nextInt(snapshots.size())).id();
                tree = tree.without(s -> s.id() == victim);
                assertThat(tree.snapshots().stream().noneMatch(s -> s.id() == victim))
                        .isEqualTo(removed(parents, victim));
            }
            for (Snapshot snapshot : tree.snapshots()) {
                assertThat(tree.under(snapshot.id()))
                        .isEqualTo(Optional.ofNullable(parents.get(snapshot.id())));
            }
            assertThat(tree.underHead()).isEqualTo(Optional.ofNullable(parents.get(head)));
        }
    }

    static LongStream seeds() {
        return LongStream.rangeClosed(1, Rounds.of(8, 1));
    }

    private static boolean removed(Map<Long, Long> parents, long victim) {
        List<Long> children =
                parents.keySet().stream().filter(child -> parents.get(child) == victim).toList();
        if (children.size() > 1) {
            return false;
        }
        Long below = parents.remove(victim);
        for (long child : children) {
            if (below == null) {
                parents.remove(child);
            } else {
                parents.put(child, below);
            }
        }
        return true;
    }
}
