package io.mirach.admin.move;

import io.mirach.model.Pool;
import java.util.Objects;

/**
 * Moves a volume to another pool, with its snapshots, while it stays in use.
 *
 * @param flatten whether a clone may be made independent of its parent first; may be left out
 * @param withClones whether its clones may move with it; may be left out
 */
public record MoveVolumeRequest(String pool, Boolean flatten, Boolean withClones) {
    public MoveVolumeRequest {
        Pool.checkName("pool", pool);
        flatten = Objects.requireNonNullElse(flatten, false);
        withClones = Objects.requireNonNullElse(withClones, false);
    }
}
