package io.mirach.admin.backup;

import io.mirach.model.backup.BackupId;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * The backup that a name or a chain's id stands for.
 *
 * @param volume the last name of the volume that was backed up
 * @param identity of that volume, in all its chains; empty if it is not recorded
 * @param together the backups of the same instant, of the consistency group's other volumes
 * @param complete false if the store lacks a member's backup of the requested instant
 * @param warnings why this may not be the data that was meant
 */
public record ChoiceView(
        BackupId backup,
        long takenAtMs,
        String volume,
        Optional<UUID> identity,
        List<BackupId> together,
        boolean complete,
        List<String> warnings) {

    public ChoiceView with(String name, List<String> moreWarnings) {
        return new ChoiceView(
                backup,
                takenAtMs,
                name,
                identity,
                together,
                complete,
                Stream.concat(warnings.stream(), moreWarnings.stream()).distinct().toList());
    }
}
