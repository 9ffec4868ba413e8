package io.mirach.server.metadata.backup;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * The destruction of the wrapping keys of a volume or project.
 *
 * @param volume its name
 * @param answers by key, then by who was told: what the key's holder said
 */
public record Erasure(
        long id,
        String project,
        Optional<String> volume,
        List<String> keys,
        List<Erased> chains,
        Act ordered,
        Optional<Act> confirmed,
        Map<String, Map<String, String>> answers) {

    /**
     * @param store its address
     */
    public record Erased(UUID chain, String volume, String store, String key, int backups) {}

    /**
     * @param auditRecord its number; empty in a cluster without an audit log
     */
    public record Act(long atMs, String actor, Optional<Long> auditRecord) {}
}
