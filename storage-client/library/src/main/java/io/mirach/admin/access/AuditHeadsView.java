package io.mirach.admin.access;

import io.mirach.model.trust.AuditHead;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * How far the audit log is on each member of the meta group.
 *
 * @param heads by node; empty for one that does not answer
 */
public record AuditHeadsView(Map<String, Optional<AuditHead>> heads) {
    public AuditHeadsView {
        heads = Collections.unmodifiableMap(new TreeMap<>(heads));
    }
}
