package io.mirach.server.chunk;

import io.mirach.model.LayerId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.store.failure.DamagedBlockException;
import java.util.UUID;

/** Told when a replica meets something of its own that is not intact. Must not block. */
public interface DamageListener {
    /** This replica's copy is damaged and is not served; another one may have a good copy. */
    void damaged(UUID groupId, LayerId layer, long block, String how);

    /** Records of this replica cannot be read: which blocks it has is not certain any more. */
    void recordsDamaged(UUID groupId, String how);

    /**
     * For its damage, this replica may hold something else than the others, and go on to differ
     * even once the damage is repaired: it is to be rebuilt.
     */
    void mayDiffer(UUID groupId, String why);

    /**
     * Whether this replica is to be rebuilt for one of the last two reasons, or for its many
     * damaged blocks.
     */
    default boolean isBeyondRepair(UUID groupId) {
        return false;
    }

    /** Whether this replica is known to have blocks that no other can repair. */
    default boolean hasLostBlocks(UUID groupId) {
        return false;
    }

    /** Whether a block is one of those. */
    default boolean isLost(UUID groupId, LayerId layer, long block) {
        return false;
    }

    /** Reports a block that a client's read has met; returns the answer to that read. */
    default MirachException refusal(UUID groupId, DamagedBlockException e) {
        damaged(groupId, e.layer(), e.block(), e.getMessage());
        boolean lost = isLost(groupId, e.layer(), e.block());
        return new MirachException(
                lost ? ErrorCode.BLOCK_LOST : ErrorCode.DAMAGED_BLOCK, e.getMessage(), e);
    }
}
