package io.mirach.ops.chaos.fault;

import io.mirach.ops.chaos.cluster.ClusterNode;
import io.mirach.ops.chaos.fault.StoreFlips.Sector;
import io.mirach.ops.chaos.workload.Workload;
import io.mirach.ops.chaos.workload.registers.RegistersWorkload;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;

/**
 * A sector of a block in a leader's store cannot be read. The node must go on, and the block be
 * repaired from the other replicas. {@link FlipStore} hits the files of keys, too.
 */
final class BadSector implements UnreadableSector {
    @Override
    public String name() {
        return "bad-sector";
    }

    @Override
    public String description() {
        return "a sector of a block in a leader's store cannot be read; to be repaired, served on";
    }

    @Override
    public Class<? extends Workload> needs() {
        return RegistersWorkload.class;
    }

    @Override
    public String strike(Scene scene) throws InterruptedException {
        ClusterNode leader = scene.cluster().someLeader(scene.random());
        try {
            return new DamagedStore(scene, leader).strike(new Spoilt(scene, leader));
        } finally {
            leader.healDisk();
        }
    }

    private static final class Spoilt implements DamagedStore.Damage {
        private final Scene scene;
        private final ClusterNode node;
        private Optional<Sector> sector = Optional.empty();

        Spoilt(Scene scene, ClusterNode node) {
            this.scene = scene;
            this.node = node;
        }

        @Override
        public Set<Long> strike(Path store) {
            sector =
                    new StoreFlips(store, scene.random())
                            .someSector(scene.needed(RegistersWorkload.class).coldBlocks());
            sector.ifPresent(its -> node.spoilSector(its.file(), its.offset()));
            return sector.map(its -> Set.of(its.block())).orElse(Set.of());
        }

        @Override
        public void undo() {
            node.healDisk();
        }

        @Override
        public String toString() {
            return sector.map(
                            its ->
                                    "spoilt byte %d of %s"
                                            .formatted(its.offset(), its.file().getFileName()))
                    .orElse("found no block in a file");
        }
    }
}
