package io.mirach.server.chunk;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.server.Seeds;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Volumes and clones of them are written to, sealed and partly forgotten, while their layers are
 * merged in every direction, by leaders that come and go and may be behind, with copies of their
 * commands coming late, and readers that use chains long after they took them; replicas crash, lag,
 * and are brought up by import. After each step every version that can be read is what a plain copy
 * of it says, and the replicas are the same. The seed is the test's parameter; run one again with
 * {@code -Dmirach.seed=N}.
 */
@Tag("slow")
class LayerModelTest {
    private static final int STEPS = 400;

    @TempDir Path dir;

    static List<Long> seeds() {
        return Seeds.upTo(3, 2017);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void everyVersionIsWhatWasWrittenWhateverIsMerged(long seed) {
        try (LayerRun run = new LayerRun(dir, seed)) {
            for (int step = 0; step < STEPS; step++) {
                switch (run.random.nextInt(40)) {
                    case 0, 1, 2 -> run.seal(run.any(run.guests));
                    case 3 -> run.forget(run.any(run.guests));
                    case 4 -> run.cloneOne();
                    case 5 -> run.flatten(run.any(run.guests));
                    case 6 -> run.crash();
                    case 7, 8, 9 -> run.follow();
                    case 10, 11, 12 -> run.importSome();
                    case 13 -> {
                        if (run.random.nextInt(4) == 0) {
                            run.drop(run.any(run.guests));
                        }
                    }
                    case 14, 15, 16, 17, 18, 19, 20, 21, 22, 23, 24 -> run.merge();
                    case 25, 26 -> run.mergeLate();
                    default -> run.write();
                }
                run.readSlowly();
                run.requireModels(run.first);
            }
            run.settle();
            run.requireModels(run.first);
            run.lagging.follow(run.first);
            run.requireSame(run.lagging);
            run.pages.finish();
            run.imported.follow(run.first);
            run.requireSame(run.imported);
            run.requireModels(run.imported);
            for (Replica replica : run.replicas()) {
                assertThat(replica.damage.blocks).isEmpty();
            }
            // Else it shows nothing.
            assertThat(run.merged).isGreaterThan(10);
            assertThat(run.imports).isPositive();
        }
    }

    /** Among all steps, few flatten a clone while a layer of its own is merged. Here all do. */
    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void aFlattenedCloneShowsNothingOfItsFormerParent(long seed) {
        try (LayerRun run = new LayerRun(dir, seed)) {
            run.writeMuch(run.guests.get(0));
            run.seal(run.guests.get(0));
            for (int round = 0; round < 15; round++) {
                run.cloneOne();
                LayerRun.Guest clone = run.guests.get(1);
                run.writeMuch(clone);
                run.seal(clone);
                run.writeMuch(clone);
                while (!clone.snapshots.isEmpty()) {
                    run.forget(clone);
                }
                for (int i = 0; i < 6; i++) {
                    run.anyMerge().ifPresent(run.delayed::add);
                }
                run.flatten(clone);
                for (int step = 0; step < 30; step++) {
                    if (run.random.nextInt(4) == 0) {
                        run.mergeLate();
                    } else if (run.first.machine.tables().tiedLayer(clone.volume).isPresent()) {
                        run.anyMerge().ifPresent(run::logMerge);
                    } else {
                        run.write(clone, true);
                    }
                    run.readSlowly();
                    run.requireModels(run.first);
                }
                run.drop(clone);
            }
        }
    }
}
