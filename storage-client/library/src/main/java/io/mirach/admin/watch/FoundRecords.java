package io.mirach.admin.watch;

import io.mirach.model.trust.AuditRecord;
import java.util.List;
import java.util.OptionalLong;

/**
 * A page of a search in the audit log.
 *
 * @param records the newest event first
 * @param next the value of {@code before} for the next page; empty on the last
 */
public record FoundRecords(List<AuditRecord> records, OptionalLong next) {}
