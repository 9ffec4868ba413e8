package io.mirach.backup.key;

import java.util.List;

/**
 * One version of a wrapping key.
 *
 * @param id the same in every copy of the key, and no secret
 * @param rank a later version has a higher one, within one copy of the key
 * @param earlier the ids of the lines above it in a key file
 */
public record KeyVersion(String id, int rank, List<String> earlier) {}
