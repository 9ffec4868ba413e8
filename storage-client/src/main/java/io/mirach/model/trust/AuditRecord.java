package io.mirach.model.trust;

import java.util.Optional;

/**
 * One link of the audit log's chain.
 *
 * @param number from 1, without gaps
 * @param previous the hash of the record before; empty for the first
 * @param hash of all other fields; see {@link #isIntact}
 */
public record AuditRecord(long number, AuditEvent event, String previous, String hash) {
    public static AuditRecord after(Optional<AuditRecord> last, AuditEvent event) {
        long number = last.map(AuditRecord::number).orElse(0L) + 1;
        String previous = last.map(AuditRecord::hash).orElse("");
        return new AuditRecord(number, event, previous, hash(number, event, previous));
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
