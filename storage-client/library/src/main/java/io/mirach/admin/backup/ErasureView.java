package io.mirach.admin.backup;

import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * The erasure of backups by the destruction of their keys.
 *
 * @param volume empty if it is of the whole project
 * @param done whether it has a certificate
 */
public record ErasureView(
        long id,
        String project,
        Optional<String> volume,
        List<String> keys,
        List<UUID> chains,
        long orderedAtMs,
        boolean done) {}
