package io.mirach.server.admin.watch;

import io.mirach.admin.watch.FoundRecords;
import io.mirach.model.trust.AuditEvent;
import io.mirach.model.trust.AuditRecord;
import io.mirach.protocol.ErrorCode;
import io.mirach.server.admin.http.Parameter;
import io.mirach.server.admin.http.Query;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;

/** Which records of the audit log a search is for. Immutable. */
public final class AuditQuery {
    private final Words words;
    private final Optional<String> actor;
    private final Optional<String> project;
    private final boolean refused;
    private final long sinceMs;
    private final long before;
    private final int count;

    public AuditQuery(Query query) {
        words = Words.of(query.text(Parameter.Q).orElse(""));
        actor = query.filled(Parameter.ACTOR).findFirst();
        project = query.filled(Parameter.PROJECT).findFirst();
        refused = query.isSet(Parameter.REFUSED);
        sinceMs = query.filledNumber(Parameter.SINCE).orElse(-1L);
        before = query.filledNumber(Parameter.BEFORE).orElse(Long.MAX_VALUE);
        count = query.count();
    }

    /** A record that the log has copied keeps the place of its event. */
    public FoundRecords in(Stream<AuditRecord> log) {
        List<AuditRecord> found =
                log.filter(record -> record.firstNumber() < before)
                        .sorted(Comparator.comparingLong(AuditRecord::firstNumber).reversed())
                        .filter(record -> matches(record.event()))
                        .limit(count + 1L)
                        .toList();
        return found.size() > count
                ? new FoundRecords(
                        found.subList(0, count),
                        OptionalLong.of(found.get(count - 1).firstNumber()))
                : new FoundRecords(found, OptionalLong.empty());
    }

    private boolean matches(AuditEvent event) {
        return event.timeMs() > sinceMs
                && actor.map(event.actor()::equals).orElse(true)
                && project.map(event.project()::equals).orElse(true)
                && !(refused && event.outcome().equals(ErrorCode.OK.name()))
                && words.areIn(() -> text(event));
    }

    private static String text(AuditEvent event) {
        return String.join(
                " ",
                event.actor(),
                event.role().word(),
                event.address(),
                event.action(),
                event.detail(),
                event.target(),
                event.project(),
                event.outcome());
    }
}
