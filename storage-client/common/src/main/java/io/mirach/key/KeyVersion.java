package io.mirach.key;

import java.util.List;

/**
 * One version of a wrapping key.
 *
 * @param id the same in every copy of the key, and no secret
 * @param rank a later version has a higher one, within one copy of the key
 * @param earlier the ids of the lines above it in a key file
 */
public record KeyVersion(String id, int rank, List<String> earlier) {
    /** For a worker that cannot unwrap the cluster's sample. */
    public static String remedyIfLacking(String key) {
        return "give every worker the newest copy of the key; if the checked version was retired, run 'mirach key rotate "
                + key
                + " --existing', then 'mirach key check'";
    }
}
