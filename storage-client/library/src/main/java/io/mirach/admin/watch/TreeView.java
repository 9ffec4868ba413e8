package io.mirach.admin.watch;

import io.mirach.model.Protection;
import java.util.List;
import java.util.Optional;

/**
 * A volume's snapshots and clones, and the space of each before replication.
 *
 * @param complete whether all bytes are counted; else ask again
 * @param totalBytes all of the volume's own blocks
 * @param sharedBytes of these, read by several snapshots and not by the head
 * @param cloneBytes of these, read by clones
 * @param moreClones how many are left out
 * @param entries each comes after its parent
 */
public record TreeView(
        boolean complete,
        long totalBytes,
        long sharedBytes,
        long cloneBytes,
        int moreClones,
        List<Entry> entries) {
    /** HEAD is the volume as it is now. */
    public enum Kind {
        SNAPSHOT,
        HEAD,
        CLONE
    }

    /**
     * @param id of the snapshot or the volume
     * @param parent the key of the snapshot that it rests on
     * @param bytes of a snapshot: what its deletion frees. Of the head: the volume's own blocks
     *     that it reads and no clone does. Of a clone: all its own blocks
     */
    public record Entry(
            String key,
            Optional<String> parent,
            Kind kind,
            long id,
            String name,
            long createdAtMs,
            long sizeBytes,
            Optional<Long> bytes,
            boolean trashed,
            boolean scheduled,
            Protection protection) {}
}
