package io.mirach.admin.backup;

import io.mirach.model.backup.Backup;
import io.mirach.model.backup.ChainRecord;
import io.mirach.model.backup.Problem;
import java.util.Optional;
import java.util.UUID;

/**
 * A chain as a worker finds it in a store, whichever cluster wrote it.
 *
 * @param newest the newest backup that can be read, with its volume's tags
 * @param problem why the chain, its record or its newest backup cannot be read
 * @param record empty for a chain that was written below level 5. Its status is not {@code named}
 *     once the volume is deleted
 */
public record StoredChainView(
        UUID id,
        int backups,
        Optional<Backup> newest,
        Optional<Problem> problem,
        Optional<ChainRecord> record) {

    /** The volume's last name, if it can be read. */
    public Optional<String> volumeName() {
        return record.map(own -> own.status().name())
                .or(() -> newest.map(backup -> backup.volume().name()));
    }
}
