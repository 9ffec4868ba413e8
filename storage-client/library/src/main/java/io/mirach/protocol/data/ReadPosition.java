package io.mirach.protocol.data;

import java.util.UUID;
import org.jspecify.annotations.NullMarked;

/**
 * Lets one replica answer the holder of a {@link Permit} without asking a quorum, if it has an
 * entry.
 *
 * @param index the permit's floor, or the holder's newest write to these blocks
 * @param ofFollower whether that replica refuses otherwise. If not, the read is for the leader,
 *     which then answers strictly
 */
@NullMarked
public record ReadPosition(UUID raftGroup, UUID dataDir, long index, boolean ofFollower) {}
