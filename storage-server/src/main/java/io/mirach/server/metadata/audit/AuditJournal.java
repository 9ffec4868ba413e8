package io.mirach.server.metadata.audit;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.mirach.model.trust.AuditRecord;
import io.mirach.protocol.Json;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes audit records to this node's own log, where they outlast the {@link AuditLog}'s limit.
 * Confined to the apply thread.
 */
@NullMarked
public final class AuditJournal {
    private static final Logger LOG = LoggerFactory.getLogger("audit");

    private final long inherited;

    /**
     * @param first what the replica has without applying it. An older release or another node may
     *     have appended these records, so each is written when it leaves the log.
     */
    public AuditJournal(AuditLog first) {
        this.inherited = first.newest();
    }

    /** One command has made {@code after} of {@code before}. */
    public void write(AuditLog before, AuditLog after) {
        long lastLeaving = Math.min(inherited, after.oldest() - 1);
        before.records().headMap(lastLeaving, true).values().forEach(AuditJournal::write);
        after.after(before.newest()).forEach(AuditJournal::write);
    }

    private static void write(AuditRecord record) {
        try {
            LOG.info("{}", Json.mapper().writeValueAsString(record));
        } catch (JsonProcessingException e) {
            throw new IllegalStateException("cannot write audit record " + record.number(), e);
        }
    }
}
