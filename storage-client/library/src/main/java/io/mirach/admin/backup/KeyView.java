package io.mirach.admin.backup;

import io.mirach.model.backup.Problem;
import io.mirach.model.backup.WrappedKey;
import java.util.Optional;

/**
 * A wrapping key. The cluster knows only its name.
 *
 * @param volume empty if it is for the whole project
 * @param sample protects nothing; empty if the key came with a promotion
 * @param chains how many of this cluster's use it
 * @param chainsBehind how many chains may still need an older version, whichever cluster wrote them
 *     to this cluster's stores
 * @param sampleVersion the version that wrapped the sample
 * @param newestVersion the newest version that a worker has
 * @param problem why older versions must stay, whatever the count
 */
public record KeyView(
        String name,
        String project,
        Optional<String> volume,
        State state,
        Optional<WrappedKey> sample,
        int chains,
        int chainsBehind,
        Optional<String> sampleVersion,
        Optional<String> newestVersion,
        Optional<Problem> problem) {

    /** Where a key is in its life. */
    public enum State {
        /** No copy of its newest version is known to work, so that version is not used. */
        UNCHECKED,
        CHECKED,
        /** Its erasure is ordered. */
        SHREDDING,
        SHREDDED
    }
}
