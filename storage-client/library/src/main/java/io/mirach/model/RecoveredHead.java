package io.mirach.model;

import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Which snapshots of a volume predate its last recovery. They may have gone back in time, so a copy
 * that somebody has made of one is no base for changes. The number of the head at that recovery is
 * stored with the volume's options, and stays when the volume is accepted.
 */
@NullMarked
public final class RecoveredHead {
    static final String FIELD = "recoveredHead";

    private RecoveredHead() {}

    /** The volume, as recovered now. */
    public static Volume noted(Volume volume) {
        return volume.withOptions(
                volume.options().withRecoveredHead(Optional.of(volume.head().value())));
    }

    /** For what leaves the cluster map. */
    public static VolumeOptions without(VolumeOptions options) {
        return options.withRecoveredHead(Optional.empty());
    }

    /** A snapshot has the number of the head that it sealed, and those numbers grow. */
    public static boolean isAfter(Volume volume, long snapshotId) {
        return volume.options().recoveredHead().filter(head -> snapshotId < head).isPresent();
    }
}
