package io.mirach.cli.access;

import io.mirach.model.trust.AuditHead;
import io.mirach.model.trust.AuditRecord;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * What comes of checking an audit log.
 *
 * @param faults empty if it is sound
 */
record AuditVerdict(int records, AuditHead newest, List<String> faults) {
    /**
     * @param heads what others say of one record each, by who they are; empty for one that is
     *     silent
     */
    static AuditVerdict of(List<AuditRecord> log, Map<String, Optional<AuditHead>> heads) {
        List<String> faults = new ArrayList<>();
        Map<Long, String> hashes = new HashMap<>(Map.of(0L, ""));
        AuditHead last =
                log.isEmpty()
                        ? new AuditHead(0, "")
                        : new AuditHead(log.get(0).number() - 1, log.get(0).previous());
        for (AuditRecord record : log) {
            if (!record.isIntact()) {
                faults.add("record " + record.number() + " is not what its hash says");
            }
            if (record.number() != last.number() + 1 || !record.previous().equals(last.hash())) {
                faults.add(
                        "record " + record.number() + " does not follow record " + last.number());
            }
            last = new AuditHead(record.number(), record.hash());
            hashes.put(last.number(), last.hash());
        }
        heads.forEach(
                (who, head) -> {
                    if (head.isEmpty()) {
                        faults.add(who + " does not answer");
                    } else if (!hashes.containsKey(head.get().number())) {
                        faults.add(
                                who
                                        + " has record "
                                        + head.get().number()
                                        + ", which the log does not hold");
                    } else if (!hashes.get(head.get().number()).equals(head.get().hash())) {
                        faults.add(who + " has another record " + head.get().number());
                    }
                });
        return new AuditVerdict(log.size(), last, faults);
    }
}
