package io.mirach.model.trust;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.Optional;

/**
 * One link of the audit log's chain.
 *
 * @param number from 1, without gaps
 * @param previous the hash of the record before; empty for the first
 * @param hash of the fields before it; see {@link #isIntact}
 * @param copy present if this repeats a record that left the log, to keep its event
 */
public record AuditRecord(
        long number,
        AuditEvent event,
        String previous,
        String hash,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Copy> copy) {
    /**
     * @param of the number of the event's first record
     * @param projectRemoved whether the event's project is gone, so that its name may be another's
     */
    public record Copy(long of, boolean projectRemoved) {}

    /** The number of the event's first record: the order in which things happened. */
    public long firstNumber() {
        return copy.map(Copy::of).orElse(number);
    }

    public AuditRecord as(Copy repeated) {
        return new AuditRecord(number, event, previous, hash, Optional.of(repeated));
    }

    public static AuditRecord after(Optional<AuditRecord> last, AuditEvent event) {
        long number = last.map(AuditRecord::number).orElse(0L) + 1;
        String previous = last.map(AuditRecord::hash).orElse("");
        return new AuditRecord(
                number, event, previous, hash(number, event, previous), Optional.empty());
    }

    /** Whether the hash is that of the fields. */
    public boolean isIntact() {
        return hash.equals(hash(number, event, previous));
    }

    /** No field has a line break, so the lines tell them apart. */
    private static String hash(long number, AuditEvent event, String previous) {
        return Sha256.ofText(
                String.join(
                        "\n",
                        Long.toString(number),
                        Long.toString(event.timeMs()),
                        event.actor(),
                        event.role().word(),
                        event.address(),
                        event.action(),
                        event.detail(),
                        event.target(),
                        event.project(),
                        event.outcome(),
                        previous));
    }
}
