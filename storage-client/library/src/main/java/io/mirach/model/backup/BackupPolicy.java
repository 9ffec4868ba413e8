package io.mirach.model.backup;

import com.fasterxml.jackson.annotation.JsonInclude;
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
 * @param keepDeletedMs how long all backups of a deleted volume stay once it has left the trash;
 *     then they expire by their rules. If absent, they stay until they are removed
 */
public record BackupPolicy(
        String name,
        Optional<String> project,
        Optional<String> tag,
        Optional<String> exceptTag,
        String store,
        List<BackupRule> rules,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Long> keepDeletedMs) {
    public BackupPolicy {
        VolumeName.check(name);
        VolumeName.check(store);
        project.ifPresent(VolumeName::check);
        tag.ifPresent(BackupPolicy::checkTag);
        exceptTag.ifPresent(BackupPolicy::checkTag);
        rules = BackupRule.check(rules);
        if (keepDeletedMs
                .filter(ms -> ms < BackupRule.MIN_EVERY_MS || ms > BackupRule.MAX_KEEP_MS)
                .isPresent()) {
            throw new IllegalArgumentException(
                    "a policy keeps the backups of deleted volumes for 10 s to ten years");
        }
    }

    /** Fails with IllegalArgumentException unless it is KEY or KEY=VALUE. */
    public static String checkTag(String tag) {
        String[] parts = tag.split("=", 2);
        new VolumeLabels(
                VolumeLabels.DEFAULT_PROJECT, Map.of(parts[0], parts.length > 1 ? parts[1] : ""));
        return tag;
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
