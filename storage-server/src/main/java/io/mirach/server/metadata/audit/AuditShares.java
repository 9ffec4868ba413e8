package io.mirach.server.metadata.audit;

import io.mirach.model.trust.AuditEvent;
import io.mirach.model.trust.AuditRecord;
import io.mirach.model.trust.Role;
import java.util.Objects;
import org.pcollections.HashTreePMap;
import org.pcollections.PMap;
import org.pcollections.TreePSet;

/**
 * Which events of the audit log stay, whatever other callers do. Administrators have a fifth of the
 * log in reserve, and all others two fifths. Each part is divided evenly; what a caller does not
 * use goes to the others. Immutable, and a function of the records alone.
 *
 * @param numbers the {@link AuditRecord#firstNumber first numbers} of each share's events
 */
record AuditShares(PMap<Share, TreePSet<Long>> numbers) {
    static final AuditShares NONE = new AuditShares(HashTreePMap.empty());

    /**
     * A tenant can make a gateway or a platform act for it, so those have a share in each project.
     * Refusals are apart, so that they displace no changes.
     */
    record Share(Role role, String actor, String project, boolean refused) {
        static Share of(AuditEvent event) {
            return new Share(
                    event.role(), event.actor(), event.project(), AuditLog.isRefusal(event));
        }

        boolean isReserved() {
            return role == Role.ADMIN || role == Role.LOCAL;
        }
    }

    AuditShares with(AuditRecord record) {
        Share share = Share.of(record.event());
        return new AuditShares(
                numbers.plus(
                        share,
                        numbers.getOrDefault(share, TreePSet.empty()).plus(record.firstNumber())));
    }

    AuditShares without(AuditRecord record) {
        Share share = Share.of(record.event());
        TreePSet<Long> left =
                Objects.requireNonNull(numbers.get(share)).minus(record.firstNumber());
        return new AuditShares(left.isEmpty() ? numbers.minus(share) : numbers.plus(share, left));
    }

    /** Whether there is space for it if every share keeps as many of its newest events. */
    boolean covers(AuditRecord record, int kept) {
        Share own = Share.of(record.event());
        int rank =
                Objects.requireNonNull(numbers.get(own)).tailSet(record.firstNumber(), true).size();
        int needed =
                numbers.entrySet().stream()
                        .filter(each -> each.getKey().isReserved() == own.isReserved())
                        .mapToInt(each -> Math.min(rank, each.getValue().size()))
                        .sum();
        return needed <= (own.isReserved() ? 1 : 2) * (kept / 5);
    }
}
