package io.mirach.admin.access;

/**
 * The space for the caller's volumes, in bytes as volumes use them: each counts once, however many
 * replicas it has.
 *
 * @param totalBytes at most the project's quota
 * @param freeBytes at most what the sizes of the project's volumes leave of its quota
 * @param provisionedBytes the sum of the sizes of the caller's volumes
 */
public record CapacityView(long totalBytes, long freeBytes, long provisionedBytes) {}
