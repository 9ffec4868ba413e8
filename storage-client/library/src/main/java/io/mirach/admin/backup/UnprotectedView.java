package io.mirach.admin.backup;

/**
 * A volume that has no schedule of backups, or no backup yet.
 *
 * @param scheduled whether its first backup is to come
 */
public record UnprotectedView(String volume, String project, long sizeBytes, boolean scheduled) {}
