package io.mirach.server.placement;

import io.mirach.model.Pool;
import io.mirach.model.StorageNode;
import java.util.List;
import java.util.Set;

/** The rules for which nodes may hold a group's replicas together. Pure. */
final class FailureDomains {
    /** The cost of a place that the pool forbids. */
    static final int FORBIDDEN = 1_000_000;

    // Each weighs more than any number of the next.
    private static final int META_BREAKS_RULE = 1_000;
    private static final int SHARED_ZONE = 100;
    private static final int NONE_IN_LEADING_ZONE = 10;
    private static final int SHARED_RACK = 1;

    private FailureDomains() {}

    /** How bad a node's zone and rack are for a replica beside the others of its group. */
    static int cost(Pool pool, StorageNode node, List<StorageNode> others) {
        int zones = 0;
        int racks = 0;
        boolean led = mayLead(pool, node);
        for (StorageNode other : others) {
            zones += share(Pool.Domain.ZONE, node, other) ? 1 : 0;
            racks += share(Pool.Domain.RACK, node, other) ? 1 : 0;
            led |= mayLead(pool, other);
        }
        return breaks(pool.domain(), pool.mostPerDomain(), node, others)
                ? FORBIDDEN
                : zones * SHARED_ZONE + racks * SHARED_RACK + (led ? 0 : NONE_IN_LEADING_ZONE);
    }

    /**
     * The same for a meta group of that size. It prefers the pools' domains, but a bad place is
     * better than a missing member.
     */
    static int metaCost(
            Set<Pool.Domain> required, int size, StorageNode node, List<StorageNode> others) {
        int cost = cost(GroupInSight.META_RULES, node, others);
        for (Pool.Domain domain : required) {
            cost += breaks(domain, size / 2, node, others) ? META_BREAKS_RULE : 0;
        }
        return cost;
    }

    /**
     * A replica on a node that names no domain has to leave, so it rules out no place for the
     * others.
     */
    private static boolean breaks(
            Pool.Domain domain, int most, StorageNode node, List<StorageNode> others) {
        if (domain == Pool.Domain.NODE) {
            return false;
        }
        int sharing = 0;
        for (StorageNode other : others) {
            sharing += names(domain, other) && share(domain, node, other) ? 1 : 0;
        }
        return !names(domain, node) || sharing >= most;
    }

    static boolean names(Pool.Domain domain, StorageNode node) {
        return switch (domain) {
            case NODE -> true;
            case RACK -> !node.rack().isEmpty();
            case ZONE -> !node.zone().isEmpty();
        };
    }

    /**
     * If not, any node of a zone tells whether a replica with that cost would be better off there.
     */
    static boolean dependsOnRack(Pool pool, int cost) {
        return pool.domain() == Pool.Domain.RACK || cost % NONE_IN_LEADING_ZONE != 0;
    }

    static boolean mayLead(Pool pool, StorageNode node) {
        return pool.leadingZone().isEmpty() || pool.leadingZone().get().equals(node.zone());
    }

    /**
     * What is not known counts as shared: a node that does not say where it stands is no reason to
     * move.
     */
    static boolean share(Pool.Domain domain, StorageNode one, StorageNode other) {
        return switch (domain) {
            case NODE -> one.name().equals(other.name());
            case RACK -> mayBeSame(one.zone(), other.zone()) && mayBeSame(one.rack(), other.rack());
            case ZONE -> mayBeSame(one.zone(), other.zone());
        };
    }

    // Hashes are cached, and a plan compares a million names.
    private static boolean mayBeSame(String one, String other) {
        return one.isEmpty()
                || other.isEmpty()
                || (one.hashCode() == other.hashCode() && one.equals(other));
    }
}
