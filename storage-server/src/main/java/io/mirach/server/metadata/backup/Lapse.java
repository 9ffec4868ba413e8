package io.mirach.server.metadata.backup;

import io.mirach.model.VolumeId;
import io.mirach.model.backup.BackupRule;
import java.util.List;

/**
 * A schedule that a volume is owed in a store, since no person has ended it. From level 7 on.
 *
 * @param together the other volumes of its consistency group
 */
public record Lapse(
        VolumeId volume, String store, List<BackupRule> rules, List<VolumeId> together) {
    String key() {
        return keyOf(volume, store);
    }

    static String keyOf(VolumeId volume, String store) {
        return volume.value() + "-" + store;
    }
}
