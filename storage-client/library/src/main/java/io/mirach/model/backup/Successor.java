package io.mirach.model.backup;

import java.util.UUID;

/** The chain of a standby that was promoted while it held the backup of that number. */
public record Successor(UUID chain, long ofNumber) {}
