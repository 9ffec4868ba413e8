package io.mirach.server.security;

import io.mirach.model.trust.AuditEvent;
import io.mirach.model.trust.Caller;
import io.mirach.protocol.ErrorCode;
import io.mirach.tls.Authenticator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * Gathers the requests that a node turns away, for the audit log. Those of one caller become one
 * record, and so do those of all strangers. While they go on, records come ever more seldom, down
 * to once a minute: nobody can wash the log out quickly. Thread-safe; never blocks.
 */
public final class RefusalLog implements Authenticator.Refusals {
    private static final int MAX_CALLERS = 16;
    private static final int MAX_PAUSE_TICKS = 60;

    private record Gathered(Caller caller, String action, ErrorCode code, long atMs, long count) {}

    private final LongSupplier clock;
    // By the digest of the credential; strangers have none.
    private final Map<String, Gathered> gathered = new LinkedHashMap<>();
    private int pauseTicks = 1;
    private int ticks;

    public RefusalLog(LongSupplier clock) {
        this.clock = clock;
    }

    @Override
    public synchronized void refused(Caller caller, String action, ErrorCode code) {
        String key =
                gathered.size() < MAX_CALLERS || gathered.containsKey(caller.digest())
                        ? caller.digest()
                        : "";
        gathered.merge(
                key,
                new Gathered(caller, action, code, clock.getAsLong(), 1),
                (first, next) ->
                        new Gathered(
                                first.caller(),
                                first.action(),
                                first.code(),
                                first.atMs(),
                                first.count() + 1));
    }

    /** To be called each second. Returns what is to be logged now; mostly nothing. */
    public synchronized List<AuditEvent> tick() {
        if (++ticks < pauseTicks) {
            return List.of();
        }
        ticks = 0;
        pauseTicks =
                gathered.isEmpty()
                        ? Math.max(1, pauseTicks / 2)
                        : Math.min(MAX_PAUSE_TICKS, 2 * pauseTicks);
        List<AuditEvent> events =
                gathered.values().stream()
                        .map(
                                each ->
                                        AuditEvent.of(
                                                each.caller(),
                                                each.action(),
                                                each.count() == 1
                                                        ? ""
                                                        : "the first of "
                                                                + each.count()
                                                                + " refusals",
                                                each.code().name(),
                                                each.atMs()))
                        .toList();
        gathered.clear();
        return events;
    }
}
