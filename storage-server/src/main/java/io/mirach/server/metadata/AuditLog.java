package io.mirach.server.metadata;

import io.mirach.model.trust.AuditEvent;
import io.mirach.model.trust.AuditHead;
import io.mirach.model.trust.AuditRecord;
import java.util.Optional;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.pcollections.TreePMap;

/**
 * The newest records of the audit log. Immutable; versions share their records.
 *
 * @param records by number
 * @param delivered the number of the last record that syslog has taken
 */
public record AuditLog(TreePMap<Long, AuditRecord> records, long delivered) {
    /** Members keep them on the heap, 30 MB at most. Syslog is the archive. */
    public static final int KEPT = 50_000;

    public static final AuditLog EMPTY = new AuditLog(TreePMap.empty(), 0);

    /** 0 without records. */
    public long newest() {
        return records.isEmpty() ? 0 : records.lastKey();
    }

    public AuditHead head() {
        return new AuditHead(newest(), records.isEmpty() ? "" : records.get(newest()).hash());
    }

    long oldest() {
        return records.isEmpty() ? 1 : records.firstKey();
    }

    public Stream<AuditRecord> after(long number) {
        return LongStream.rangeClosed(Math.max(oldest(), Math.min(number, newest()) + 1), newest())
                .mapToObj(records::get);
    }

    /**
     * @param kept how many stay; the oldest go
     */
    AuditLog with(AuditEvent event, int kept) {
        AuditRecord record = AuditRecord.after(Optional.ofNullable(records.get(newest())), event);
        TreePMap<Long, AuditRecord> next = records.plus(record.number(), record);
        while (next.size() > Math.max(1, kept)) {
            next = next.minusFirstEntry();
        }
        return new AuditLog(next, delivered);
    }

    /** A record says all about those before it, so this compares none. */
    @Override
    public boolean equals(Object other) {
        return other instanceof AuditLog log
                && delivered == log.delivered
                && oldest() == log.oldest()
                && head().equals(log.head());
    }

    @Override
    public int hashCode() {
        return Long.hashCode(newest());
    }
}
