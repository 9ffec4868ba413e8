package io.mirach.ops.chaos.workload.snapshots;

import io.mirach.ops.chaos.history.History;
import io.mirach.ops.chaos.workload.NbdDisk;
import java.util.Optional;
import java.util.Random;

/**
 * A clone that has a writer of its own: it begins as the image that it was made of, and then only
 * its writer changes it. Confined to one thread.
 */
final class WrittenClone {
    private static final int MOST_WRITES = 20;

    private final String name;
    private final KeptImage origin;
    // While it reads from one.
    private Optional<KeptImage> parent;
    private final int number;
    private final History history;
    private final Random random;
    private Optional<VolumeWriter> writer = Optional.empty();

    /**
     * @param origin what it must begin as
     * @param parent the snapshot that it was made of; empty: the volume as it was then
     * @param number see {@link WrittenVolume}
     */
    WrittenClone(
            String name,
            KeptImage origin,
            Optional<KeptImage> parent,
            int number,
            History history,
            Random random) {
        this.name = name;
        this.origin = origin;
        this.parent = parent;
        this.number = number;
        this.history = history;
        this.random = random;
        parent.ifPresent(snapshot -> snapshot.addClones(1));
    }

    String name() {
        return name;
    }

    /** Compares all of it with what it must be, and writes some blocks. */
    void visit(NbdDisk disk, int blocks) throws InterruptedException {
        VolumeImage found = VolumeImage.read(disk, name, blocks);
        if (writer.isEmpty()) {
            origin.check(found);
            WrittenVolume written = new WrittenVolume(number, found);
            writer = Optional.of(new VolumeWriter(name, written, 0, 1, history, random));
        } else {
            writer.get().recover(found);
        }
        for (int i = random.nextInt(MOST_WRITES); i > 0; i--) {
            writer.get().write(disk);
        }
    }

    /** It reads from its parent no more. */
    void isFree() {
        parent.ifPresent(snapshot -> snapshot.addClones(-1));
        parent = Optional.empty();
    }
}
