package io.mirach.model.backup;

/**
 * A snapshot that has the content of a backup.
 *
 * @param snapshot its id
 * @param number of the backup
 * @param digest of that content
 */
public record HeldBackup(long snapshot, long number, String digest) {}
