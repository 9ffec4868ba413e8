package io.mirach.model.backup;

/**
 * A chain's random key.
 *
 * @param number of its object in the store
 * @param rotation how often the wrapping key had been rotated when it wrapped this
 */
public record WrappedChainKey(int number, int rotation, WrappedKey wrapped) {}
