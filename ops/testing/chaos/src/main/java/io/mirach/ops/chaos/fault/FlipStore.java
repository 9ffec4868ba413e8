package io.mirach.ops.chaos.fault;

import io.mirach.ops.chaos.workload.Workload;
import io.mirach.ops.chaos.workload.registers.RegistersWorkload;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;

/**
 * Bits of a stopped node's store flip. Then it leads, so that clients ask it for what is damaged:
 * nothing of that may be served. It must be repaired, or the replica made anew.
 */
final class FlipStore implements Fault {
    private static final int BLOCKS = 3;
    private static final int FLIPS_ANYWHERE = 5;

    @Override
    public String name() {
        return "flip-store";
    }

    @Override
    public String description() {
        return "bits of a stopped node's store flip; to be repaired, and never served";
    }

    @Override
    public boolean suitsDisks(int count) {
        return count == 1;
    }

    @Override
    public boolean touchesDisk() {
        return true;
    }

    @Override
    public boolean mayLoseReplicas() {
        return true;
    }

    @Override
    public Class<? extends Workload> needs() {
        return RegistersWorkload.class;
    }

    @Override
    public String strike(Scene scene) throws InterruptedException {
        return new DamagedStore(scene, scene.someNode()).strike(new Flips(scene));
    }

    private static final class Flips implements DamagedStore.Damage {
        private final Scene scene;
        private Optional<StoreFlips> flips = Optional.empty();

        Flips(Scene scene) {
            this.scene = scene;
        }

        @Override
        public Set<Long> strike(Path store) {
            StoreFlips its = new StoreFlips(store, scene.random());
            flips = Optional.of(its);
            Set<Long> blocks =
                    its.flipBlocks(scene.needed(RegistersWorkload.class).coldBlocks(), BLOCKS);
            // Many of these have the replica rebuilt before anybody reads. So the other half of the
            // strikes has none: only those prove that what is damaged is not served.
            if (scene.random().nextBoolean()) {
                its.flipAnywhere(FLIPS_ANYWHERE);
            }
            return blocks;
        }

        @Override
        public void undo() {
            flips.ifPresent(StoreFlips::undo);
        }

        @Override
        public String toString() {
            return "flipped " + flips.orElseThrow();
        }
    }
}
