package io.mirach.model.backup;

/**
 * What one backup stored of one region.
 *
 * @param number of that backup
 * @param attempt of the upload
 * @param parts how many objects it has
 * @param dataBytes of its blocks that are not zero
 * @param storedBytes of its objects
 * @param lockedUntilMs since 1970; 0 if it was never locked
 */
public record Piece(
        long number,
        long attempt,
        int parts,
        long dataBytes,
        long storedBytes,
        long lockedUntilMs) {}
