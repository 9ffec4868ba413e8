package io.mirach.admin;

import java.util.Objects;
import java.util.Optional;

/**
 * An order to let a placement group without a majority go on from one replica, or from none.
 *
 * @param from the node that has it; empty: whichever is furthest of those that are heard
 * @param acceptDataLoss must be true: what only the others had is lost
 * @param empty no replica is left: the group begins anew with nothing
 */
public record RecoverRequest(Optional<String> from, boolean acceptDataLoss, Boolean empty) {
    public RecoverRequest {
        from = Objects.requireNonNullElse(from, Optional.empty());

        empty = Objects.requireNonNullElse(empty, false);
    }

    /** From a replica. */
    public RecoverRequest(Optional<String> from, boolean acceptDataLoss) {
        this(from, acceptDataLoss, false);
    }
}
