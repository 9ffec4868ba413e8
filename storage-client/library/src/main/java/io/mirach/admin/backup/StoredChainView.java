package io.mirach.admin.backup;

import io.mirach.model.backup.Backup;
import io.mirach.model.backup.Problem;
import java.util.Optional;
import java.util.UUID;

/**
 * A chain as a worker finds it in a store, whichever cluster wrote it.
 *
 * @param newest empty if it cannot be read
 * @param problem why not
 */
public record StoredChainView(
        UUID id, int backups, Optional<Backup> newest, Optional<Problem> problem) {}
