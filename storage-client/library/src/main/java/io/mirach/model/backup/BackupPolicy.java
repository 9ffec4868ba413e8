package io.mirach.model.backup;

import io.mirach.model.VolumeLabels;
import io.mirach.model.VolumeName;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Gives each matching volume, present or future, a backup schedule. A volume must meet all
 * conditions that are given. At least a project or a tag is needed.
 *
 * @param project the volume's project
 * @param tag KEY or KEY=VALUE, which the volume has
 * @param exceptTag KEY or KEY=VALUE, which the volume does not have
 */
public record BackupPolicy(
        String name,
        Optional<String> project,
        Optional<String> tag,
        Optional<String> exceptTag,
        String store,
        List<BackupRule> rules) {
    public BackupPolicy {
        VolumeName.check(name);
        VolumeName.check(store);
        project.ifPresent(VolumeName::check);
        tag.ifPresent(BackupPolicy::checkTag);
        exceptTag.ifPresent(BackupPolicy::checkTag);
        rules = BackupRule.check(rules);
    }

    private static void checkTag(String tag) {
        String[] parts = tag.split("=", 2);
        new VolumeLabels(
                VolumeLabels.DEFAULT_PROJECT, Map.of(parts[0], parts.length > 1 ? parts[1] : ""));
    }

    public boolean matches(VolumeLabels labels) {
        return project.map(labels.project()::equals).orElse(true)
                && tag.map(labels::has).orElse(true)
                && exceptTag.filter(labels::has).isEmpty();
    }

    /** False if the two can never share a volume's schedule. */
    public boolean mayOverlap(BackupPolicy other) {
        String[] own = tag.orElse("").split("=", 2);
        String[] its = other.tag.orElse("").split("=", 2);
        return store.equals(other.store)
                && (project.isEmpty() || other.project.isEmpty() || project.equals(other.project))
                && !(own.length > 1
                        && its.length > 1
                        && own[0].equals(its[0])
                        && !own[1].equals(its[1]));
    }
}
