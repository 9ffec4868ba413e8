package io.mirach.admin.backup;

import io.mirach.model.backup.Problem;
import java.util.Optional;
import java.util.UUID;

/**
 * The key version that the backups of a chain need, whichever cluster wrote them.
 *
 * @param volume empty if the chain cannot be read
 * @param backups how many it has
 * @param key the name of the wrapping key
 * @param version the latest one that opens the chain; if none does, one that the store names
 * @param behind false only if the key's newest version opens the chain
 * @param problem why the chain cannot be opened, or the newest version is unknown
 */
public record StoredKeyView(
        UUID chain,
        Optional<String> volume,
        int backups,
        Optional<String> key,
        Optional<String> version,
        boolean behind,
        Optional<Problem> problem) {}
