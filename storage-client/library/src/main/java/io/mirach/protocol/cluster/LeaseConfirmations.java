package io.mirach.protocol.cluster;

import java.util.Set;
import java.util.UUID;

/**
 * Answers {@link LeaseClaims}.
 *
 * @param groups that were confirmed
 * @param gate of the data dir that was asked, for all its groups
 */
public record LeaseConfirmations(Set<UUID> groups, WriteGate gate) {
    public LeaseConfirmations {
        groups = Set.copyOf(groups);
    }
}
