package io.mirach.server.security;

import io.mirach.model.trust.AuditEvent;
import io.mirach.model.trust.Caller;
import io.mirach.model.trust.Role;
import io.mirach.protocol.ErrorCode;
import io.mirach.tls.Authenticator;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * Gathers the requests that a node turns away, and the console's logins, for the audit log.
 * Repetitions become one record. While a caller goes on, its records come ever more seldom, down to
 * once a minute. All strangers count as one caller. Thread-safe; never blocks.
 */
public final class RefusalLog implements Authenticator.Refusals {
    // Of one caller between two pauses. Beyond that, there is one record for each error code.
    private static final int MAX_ACTIONS = 8;
    // Logins have room beyond that, and go by address: a stolen token shows by where it is used.
    private static final int MAX_WITH_LOGINS = 32;
    private static final int MAX_PAUSE_TICKS = 60;
    private static final int BATCH = 128;

    private record Who(Role role, String name, List<String> projects) {}

    private record Kind(ErrorCode code, String action, String address) {}

    private record Gathered(Caller caller, String action, ErrorCode code, long atMs, long count) {
        Gathered andOne() {
            return new Gathered(caller, action, code, atMs, count + 1);
        }

        AuditEvent event() {
            return AuditEvent.of(
                    caller,
                    action,
                    count == 1
                            ? ""
                            : "the first of "
                                    + count
                                    + (code == ErrorCode.OK ? " requests" : " refusals"),
                    code.name(),
                    atMs);
        }
    }

    private static final class Pace {
        final Map<Kind, Gathered> gathered = new LinkedHashMap<>();
        int pauseTicks = 1;
        int ticks;
    }

    private final LongSupplier clock;
    // The trust bounds the number of names.
    private final Map<Who, Pace> callers = new LinkedHashMap<>();
    // Nothing is added while any are left.
    private final List<AuditEvent> unlogged = new ArrayList<>();
    private boolean sending;

    public RefusalLog(LongSupplier clock) {
        this.clock = clock;
    }

    @Override
    public synchronized void refused(Caller caller, String action, ErrorCode code) {
        Map<Kind, Gathered> gathered =
                callers.computeIfAbsent(
                                new Who(caller.role(), caller.name(), caller.projects()),
                                any -> new Pace())
                        .gathered;
        boolean login = code == ErrorCode.OK;
        Kind kind =
                new Kind(
                        code,
                        action.substring(0, Math.min(action.length(), AuditEvent.MAX_CHARS)),
                        login ? caller.address() : "");
        boolean apart =
                !caller.name().isEmpty()
                        && (gathered.size() < (login ? MAX_WITH_LOGINS : MAX_ACTIONS)
                                || gathered.containsKey(kind));
        gathered.merge(
                apart ? kind : new Kind(code, "", ""),
                new Gathered(caller, kind.action(), code, clock.getAsLong(), 1),
                (first, next) -> first.andOne());
    }

    /**
     * To be called each second. What the log fails to take is offered again, so it may come twice.
     */
    public void sendDue(Function<List<AuditEvent>, CompletableFuture<?>> log) {
        List<AuditEvent> batch = nextBatch();
        if (!batch.isEmpty()) {
            CompletableFuture.completedFuture(batch)
                    .thenCompose(log::apply)
                    .whenComplete((reply, failure) -> sent(failure == null ? batch.size() : 0));
        }
    }

    private synchronized List<AuditEvent> nextBatch() {
        if (sending) {
            return List.of();
        }
        if (unlogged.isEmpty()) {
            unlogged.addAll(tick());
        }
        sending = !unlogged.isEmpty();
        return unlogged.stream().limit(BATCH).toList();
    }

    private synchronized void sent(int logged) {
        unlogged.subList(0, logged).clear();
        sending = false;
    }

    /** What is due after another second; mostly nothing. */
    synchronized List<AuditEvent> tick() {
        List<AuditEvent> due = new ArrayList<>();
        for (Pace pace : callers.values()) {
            if (++pace.ticks >= pace.pauseTicks) {
                pace.ticks = 0;
                pace.pauseTicks =
                        pace.gathered.isEmpty()
                                ? pace.pauseTicks / 2
                                : Math.min(MAX_PAUSE_TICKS, 2 * pace.pauseTicks);
                pace.gathered.values().forEach(each -> due.add(each.event()));
                pace.gathered.clear();
            }
        }
        callers.values().removeIf(pace -> pace.pauseTicks == 0);
        return due;
    }
}
