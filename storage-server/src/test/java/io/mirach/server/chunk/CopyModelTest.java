package io.mirach.server.chunk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.mirach.model.Block;
import io.mirach.raft.LogPosition;
import io.mirach.server.Seeds;
import io.mirach.server.store.StoreDump;
import io.mirach.server.store.copy.ChangeJournal;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A replica catches up in place while volumes are written, cut, sealed, cloned, merged and deleted.
 * Rounds break off, processes die, journals are short or begin late, and new leaders are behind.
 * Whenever the replica is not mixed, it holds exactly the state of its position. Run one seed again
 * with {@code -Dmirach.seed=N}.
 */
@Tag("slow")
class CopyModelTest {
    private static final int COPIES = 10;

    @TempDir Path dir;

    private LayerRun run;
    private Random random;
    private Replica away;
    private int rounds;
    private final Map<LogPosition, String> digests = new HashMap<>();

    static List<Long> seeds() {
        return Seeds.upTo(3);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void aReplicaIsMixedOrHoldsTheStateOfItsPosition(long seed) {
        try (LayerRun opened = new LayerRun(dir, seed)) {
            run = opened;
            random = run.random;
            away = run.imported;
            run.first.journalBytes.set(seed % 2 == 0 ? 600 : ChangeJournal.MAX_BYTES);
            for (int copy = 0; copy < COPIES; copy++) {
                if (copy == 2) {
                    run.lagging.journalBytes.set(seed % 4 == 1 ? 600 : ChangeJournal.MAX_BYTES);
                }
                remember(away);
                change(5 + random.nextInt(20));
                if (copy >= COPIES - 2) {
                    // As after a migration. The first round meets no journal, or a late one.
                    run.replicas().forEach(Replica::loseJournal);
                    change(copy % 2 * 5);
                }
                do {
                    round();
                } while (away.machine.isMixed());
                away.follow(run.first);
                run.requireSame(away);
                // It also fills the caches that the next copy has to keep right.
                run.requireModels(away);
                if (copy % 4 == 3) {
                    giveToLagging();
                }
            }
            for (Replica replica : run.replicas()) {
                replica.follow(run.first);
                replica.machine.checkpoint();
                assertThat(replica.damage.blocks).isEmpty();
            }
        }
        assertThat(StoreDump.of(away.dir, Replica.GROUP))
                .isEqualTo(StoreDump.of(run.first.dir, Replica.GROUP));
    }

    /** Among all rounds, few bring older values over newer ones and then break off. Here all do. */
    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void aLeaderThatIsBehindLeavesNoValueOfAnotherMoment(long seed) {
        try (LayerRun layers = new LayerRun(dir, seed)) {
            Replica mixed = layers.imported;
            for (int copy = 0; copy < COPIES; copy++) {
                layers.writeMuch(layers.guests.get(0));
                layers.lagging.follow(layers.first);
                layers.writeMuch(layers.guests.get(0));
                try (CopyRound round =
                        new CopyRound(layers.first, mixed, false, 1 << 20, Runnable::run)) {
                    round.finish();
                }
                try (CopyRound round =
                        new CopyRound(layers.lagging, mixed, true, Block.BYTES, Runnable::run)) {
                    for (int pages = 9 + layers.random.nextInt(10);
                            pages > 0 && !round.receiver.isDone();
                            pages--) {
                        round.step(2);
                    }
                }
                Replica leader = copy % 2 == 0 ? layers.first : layers.lagging;
                CopyRound.untilInstalled(leader, mixed);
                assertThat(LayerRun.digest(mixed)).isEqualTo(LayerRun.digest(leader));
            }
        }
    }

    private void change(int steps) {
        for (int i = 0; i < steps; i++) {
            LayerRun.Guest guest = run.any(run.guests);
            switch (random.nextInt(30)) {
                case 0, 1 -> run.seal(guest);
                case 2 -> run.forget(guest);
                case 3 -> run.cloneOne();
                case 4 -> run.flatten(guest);
                case 5 -> run.drop(guest);
                case 6 -> run.cut(guest);
                case 7, 8, 9, 10 -> run.merge();
                default -> run.write();
            }
        }
    }

    private void round() {
        Replica leader = elect();
        remember(leader);
        LogPosition before = away.machine.appliedPosition();
        int pageBytes = Block.BYTES << random.nextInt(2);
        int pages = random.nextInt(3) == 0 ? random.nextInt(30) : Integer.MAX_VALUE;
        Executor syncs = random.nextInt(4) == 0 ? late -> {} : Runnable::run;
        try (CopyRound round =
                new CopyRound(leader, away, random.nextInt(3) == 0, pageBytes, syncs)) {
            if (++rounds % 2 == 0) {
                round.receiver.pruneFirst();
            }
            for (int i = 0; i < pages && !round.receiver.isDone(); i++) {
                round.step(1 + random.nextInt(4));
                if (random.nextInt(8) == 0) {
                    change(2);
                    run.lagging.follow(run.first, random.nextInt(2));
                }
            }
        }
        if (random.nextInt(4) == 0) {
            if (random.nextBoolean()) {
                away.machine.checkpoint();
            }
            away.restart();
        } else if (away.machine.imported().isPresent() && random.nextInt(6) > 0) {
            away.machine.install();
        }
        if (!away.machine.isMixed()) {
            LogPosition position = away.machine.appliedPosition();
            assertThatCode(() -> LayerRun.digest(away))
                    .as("blocks fit the tables")
                    .doesNotThrowAnyException();
            assertThat(LayerRun.digest(away))
                    .as("state at %s", position)
                    .isEqualTo(digests.get(position));
            assertThat(away.machine.durablePosition()).isEqualTo(position);
            if (!position.equals(before)) {
                assertThat(away.machine.logBase()).isEqualTo(position);
            }
        }
    }

    /** A leader has applied what the replica has, but perhaps not what it was given since. */
    private Replica elect() {
        Replica leader = random.nextBoolean() ? run.first : run.lagging;
        if (random.nextInt(12) == 0) {
            leader.machine.checkpoint();
            change(3);
            leader.restart();
        }
        long needed = Math.max(0, away.machine.appliedPosition().index());
        leader.follow(run.first, (int) (needed - leader.machine.appliedPosition().index()));
        return leader;
    }

    /** The journal of a replica that was copied to must not seem to reach over the copy. */
    private void giveToLagging() {
        CopyRound.untilInstalled(away, run.lagging);
        run.requireSame(run.lagging);
    }

    private void remember(Replica replica) {
        digests.put(replica.machine.appliedPosition(), LayerRun.digest(replica));
    }
}
