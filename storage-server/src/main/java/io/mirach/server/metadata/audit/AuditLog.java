package io.mirach.server.metadata.audit;

import io.mirach.model.VolumeLabels;
import io.mirach.model.trust.AuditEvent;
import io.mirach.model.trust.AuditHead;
import io.mirach.model.trust.AuditRecord;
import io.mirach.protocol.ErrorCode;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.pcollections.TreePMap;

/** The newest records of the audit log. Immutable; versions share their records. */
public final class AuditLog {
    /** Members keep them on the heap, about 40 MB. The nodes' journals are the archive. */
    public static final int KEPT = 50_000;

    public static final AuditLog EMPTY =
            new AuditLog(TreePMap.empty(), 0, AuditShares.NONE, TreePMap.empty());

    // For each new event. While a long run of records is copied, the log is up to a tenth longer.
    private static final int MAX_STEPS = 8;
    // Read from the detail, since records of level 3 have nothing else.
    private static final Pattern REMOVAL =
            Pattern.compile("\\{\"command\":\"remove-project\",\"name\":\"([^\"]+)\".*");
    private static final Pattern LOGIN = Pattern.compile("\\w+ /v1/session(/links)?");

    private final TreePMap<Long, AuditRecord> records;
    private final long delivered;
    private final AuditShares shares;
    // The newest of the records that removed a project, by its name.
    private final TreePMap<String, AuditRecord> removals;

    private AuditLog(
            TreePMap<Long, AuditRecord> records,
            long delivered,
            AuditShares shares,
            TreePMap<String, AuditRecord> removals) {
        this.records = records;
        this.delivered = delivered;
        this.shares = shares;
        this.removals = removals;
    }

    /** Of stored records, by number. */
    public static AuditLog of(TreePMap<Long, AuditRecord> records, long delivered) {
        AuditLog log = EMPTY.deliveredUpTo(delivered);
        for (AuditRecord record : records.values()) {
            log = log.plus(record);
        }
        return log;
    }

    public TreePMap<Long, AuditRecord> records() {
        return records;
    }

    /** The number of the last record that syslog has taken. */
    public long delivered() {
        return delivered;
    }

    public AuditLog deliveredUpTo(long number) {
        return new AuditLog(records, number, shares, removals);
    }

    /** 0 without records. */
    public long newest() {
        return records.isEmpty() ? 0 : records.lastKey();
    }

    public AuditHead head() {
        return new AuditHead(newest(), records.isEmpty() ? "" : numbered(newest()).hash());
    }

    public long oldest() {
        return records.isEmpty() ? 1 : records.firstKey();
    }

    public Stream<AuditRecord> after(long number) {
        return LongStream.rangeClosed(Math.max(oldest(), Math.min(number, newest()) + 1), newest())
                .mapToObj(records::get);
    }

    /** Those of the project that has this name now. */
    public Stream<AuditRecord> ofProject(String project) {
        return after(0).filter(
                        record ->
                                record.event().project().equals(project)
                                        && !isOfRemovedProject(record));
    }

    private boolean isOfRemovedProject(AuditRecord record) {
        AuditRecord removal = removals.get(record.event().project());
        return record.copy().filter(AuditRecord.Copy::projectRemoved).isPresent()
                || (removal != null && record.number() < removal.number())
                || isLate(record.event());
    }

    /**
     * A refusal or login is logged a while after it happened. Its project may have been removed
     * since.
     */
    boolean isLate(AuditEvent event) {
        AuditRecord removal = removals.get(event.project());
        return removal != null
                && (isRefusal(event) || LOGIN.matcher(event.action()).matches())
                && event.timeMs() <= removal.event().timeMs();
    }

    static boolean isRefusal(AuditEvent event) {
        return !event.outcome().equals(ErrorCode.OK.name());
    }

    /**
     * As level 3 appends.
     *
     * @param kept how many stay; the oldest go
     */
    public AuditLog with(AuditEvent event, int kept) {
        AuditLog log = plus(next(event));
        while (log.records.size() > Math.max(1, kept)) {
            log = log.withoutOldest();
        }
        return log;
    }

    /**
     * As level 4 appends. The oldest records go too, but one that its caller's {@link AuditShares
     * share} covers is appended again. Dropping records from the middle instead would leave gaps,
     * which nobody could tell from a forger's.
     */
    public AuditLog withinShares(AuditEvent event, int kept) {
        AuditLog log = plus(next(event));
        for (int step = 0; step < MAX_STEPS && log.records.size() > Math.max(1, kept); step++) {
            AuditRecord oldest = log.numbered(log.oldest());
            AuditLog rest = log.withoutOldest();
            log = log.shares.covers(oldest, kept) ? rest.plus(log.copyOf(oldest)) : rest;
        }
        return log;
    }

    private AuditRecord numbered(long number) {
        return Objects.requireNonNull(records.get(number));
    }

    private AuditRecord copyOf(AuditRecord record) {
        return next(record.event())
                .as(new AuditRecord.Copy(record.firstNumber(), isOfRemovedProject(record)));
    }

    private AuditRecord next(AuditEvent event) {
        return AuditRecord.after(Optional.ofNullable(records.get(newest())), event);
    }

    private AuditLog plus(AuditRecord record) {
        return new AuditLog(
                records.plus(record.number(), record),
                delivered,
                shares.with(record),
                removedBy(record).map(project -> removals.plus(project, record)).orElse(removals));
    }

    private AuditLog withoutOldest() {
        AuditRecord record = numbered(oldest());
        return new AuditLog(
                records.minusFirstEntry(),
                delivered,
                shares.without(record),
                removedBy(record)
                        .filter(project -> record.equals(removals.get(project)))
                        .map(removals::minus)
                        .orElse(removals));
    }

    /** Removing the default project only lifts its quota. */
    private static Optional<String> removedBy(AuditRecord record) {
        Matcher detail = REMOVAL.matcher(record.event().detail());
        return record.copy().isEmpty() && !isRefusal(record.event()) && detail.matches()
                ? Optional.of(detail.group(1))
                        .filter(name -> !name.equals(VolumeLabels.DEFAULT_PROJECT))
                : Optional.empty();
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
