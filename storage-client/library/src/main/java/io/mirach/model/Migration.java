package io.mirach.model;

import java.util.Objects;

/**
 * A live migration: a second user holds an exclusive volume. Its first write fences the first user.
 * The migration also ends when one of them leaves, and never by time.
 *
 * @param id of this migration, never used again
 * @param from the gateway that holds the volume; between hosts, that host's NQN
 * @param to the gateway or host that takes it over
 * @param windowMs after which a meta leader of 0.6.0 or older ends it; others ignore it
 */
public record Migration(long id, String from, String to, long windowMs) {
    public Migration {
        Objects.requireNonNull(from, "from");
        Objects.requireNonNull(to, "to");
        if (windowMs <= 0) {
            throw new IllegalArgumentException("a migration window must be positive: " + windowMs);
        }
    }

    /** Whether the two gateways are the two of this migration. */
    public boolean joins(String one, String other) {
        return from.equals(one) && to.equals(other) || from.equals(other) && to.equals(one);
    }
}
