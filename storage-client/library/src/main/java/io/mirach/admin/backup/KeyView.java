package io.mirach.admin.backup;

import io.mirach.model.backup.WrappedKey;
import java.util.Optional;

/**
 * A wrapping key. The cluster knows only its name.
 *
 * @param volume empty if it is for the whole project
 * @param sample protects nothing; empty if the key came with a promotion
 * @param chains how many of this cluster's use it
 * @param chainsBehind how many of those still need a version from before the last rotation
 */
public record KeyView(
        String name,
        String project,
        Optional<String> volume,
        State state,
        Optional<WrappedKey> sample,
        int chains,
        int chainsBehind) {
    /** Where a key is in its life. */
    public enum State {
        /** No copy of its newest version is known to work, so no chain begins with it. */
        UNCHECKED,
        CHECKED,
        /** Its erasure is ordered. */
        SHREDDING,
        SHREDDED
    }
}
