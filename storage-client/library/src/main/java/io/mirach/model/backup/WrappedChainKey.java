package io.mirach.model.backup;

/**
 * A chain's random key.
 *
 * @param number how often it has been wrapped
 * @param rotation how often the wrapping key had been rotated when it wrapped this
 */
public record WrappedChainKey(int number, int rotation, WrappedKey wrapped) {}
