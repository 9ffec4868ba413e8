package io.mirach.model;

import java.util.Objects;

/**
 * What a state of a volume rests on after a rollback: another snapshot than the one before it.
 *
 * @param snapshot its id. It may be gone: what was on it is the oldest then, and this only tells a
 *     placement group that missed the rollback what to go on from.
 * @param since the first layer after the rollback. Layers of the volume between the snapshot's and
 *     this one are of the state that was given up, those from this one on are below what rests
 *     here.
 */
public record Base(long snapshot, LayerId since) {
    public Base {
        Objects.requireNonNull(since, "since");
    }
}
