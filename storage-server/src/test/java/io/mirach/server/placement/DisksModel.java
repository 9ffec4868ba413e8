package io.mirach.server.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.ClusterImage;
import io.mirach.model.DataDir;
import io.mirach.model.Pool;
import io.mirach.model.StorageNode;
import io.mirach.server.metadata.DiskCommand;
import io.mirach.server.metadata.MetaCommand;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** The disks of {@link PlacementModelTest}: they fail, return, come, are drained and go. */
final class DisksModel {
    final Set<UUID> failed = new HashSet<>();
    private final Supplier<ClusterImage> image;
    private final Consumer<MetaCommand> log;
    private int added;

    DisksModel(Supplier<ClusterImage> image, Consumer<MetaCommand> log) {
        this.image = image;
        this.log = log;
    }

    void happen(StorageNode node, Random random, boolean mayFail) {
        UUID dir = node.dataDirs().get(random.nextInt(node.dataDirs().size())).id();
        switch (random.nextInt(6)) {
            case 0, 1 -> {
                if (mayFail) {
                    failed.add(dir);
                }
            }
            case 2 -> failed.remove(dir);
            case 3 -> add(node);
            case 4 ->
                    log.accept(
                            new DiskCommand.DrainDisk(node.name(), dir, !node.duty().drains(dir)));
            default -> log.accept(new DiskCommand.RemoveDisk(node.name(), dir));
        }
    }

    void add(StorageNode node) {
        added++;
        log.accept(
                new DiskCommand.AddDisk(
                        node.name(), new DataDir(new UUID(5, added), "new:" + added), "/new"));
    }

    /** Failed and drained disks are empty, and the others of a node hold about the same. */
    void assertSettled() {
        for (StorageNode node : image.get().nodes().values()) {
            List<Long> counts = new ArrayList<>();
            for (DataDir dir : node.dataDirs()) {
                if (failed.contains(dir.id()) || node.duty().drains(dir.id())) {
                    log.accept(new DiskCommand.RemoveDisk(node.name(), dir.id()));
                    assertThat(image.get().nodeOfDataDir(dir.id()))
                            .as("%s can be removed", dir)
                            .isEmpty();
                } else {
                    counts.add(
                            image.get().placementGroups().values().stream()
                                    .filter(
                                            group ->
                                                    group.replicaSet()
                                                            .ofDataDir(dir.id())
                                                            .isPresent())
                                    .count());
                }
            }
            assertThat(Collections.max(counts) - Collections.min(counts))
                    .as("%s has %s", node.name(), counts)
                    .isLessThan(2);
        }
    }

    static ClusterSight.Room emptyRoom(UUID dir) {
        return new ClusterSight.Room(1, 100, 100, false, dir.toString(), Pool.DEFAULT_CLASS);
    }
}
