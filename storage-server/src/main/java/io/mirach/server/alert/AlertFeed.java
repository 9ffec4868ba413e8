package io.mirach.server.alert;

import io.mirach.admin.OutageView;
import io.mirach.admin.StatusView.Reason;
import io.mirach.admin.watch.ClusterEvent;
import io.mirach.model.alert.AlertTarget;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.alert.Courier.Outcome;
import io.mirach.server.metadata.AlertCommand;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.alert.AlertState;
import io.mirach.server.metadata.event.EventLog;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What one member of the meta group sends to one target: tests, its own report when it has no
 * leader, and as the leader, changes of health and heartbeats. Confined to the target's thread, on
 * which it blocks: a server that hangs holds up nothing else.
 */
final class AlertFeed {
    static final long OUTAGE_AFTER_MS = 60_000;
    static final long OUTAGE_EVERY_MS = 3_600_000;
    static final long HEARTBEAT_MS = 5 * 60_000;
    static final long FIRST_RETRY_MS = 60_000;
    static final long LONGEST_RETRY_MS = 15 * 60_000;

    private static final Logger LOG = LoggerFactory.getLogger(AlertFeed.class);

    private final String name;
    private final Member member;
    private final KeptTargets kept;
    private final Courier courier;

    // An outcome is logged before anything else is sent, so that a lost answer causes no duplicate.
    private Optional<AlertCommand> unlogged = Optional.empty();
    private Optional<UUID> lastTest = Optional.empty();
    private Optional<UUID> outageId = Optional.empty();
    private OptionalLong silentSinceMs = OptionalLong.empty();
    private OptionalLong beatAtMs = OptionalLong.empty();
    private long failedAtMs;
    // 0 unless the last attempt has failed.
    private long retryMs;

    AlertFeed(String name, Member member, KeptTargets kept, Courier courier) {
        this.name = name;
        this.member = member;
        this.kept = kept;
        this.courier = courier;
    }

    /** About once per second. Never throws. */
    void tick() {
        try {
            if (member.isUnanswered()) {
                kept.named(name).ifPresent(this::reportOutage);
            } else {
                withLeader();
            }
        } catch (MirachException e) {
            LOG.debug("alerts to {} wait for a metadata leader: {}", name, e.toString());
        } catch (RuntimeException e) {
            LOG.warn("could not send alerts to {}", name, e);
        }
    }

    private void withLeader() {
        silentSinceMs = OptionalLong.empty();
        outageId = Optional.empty();
        logOutcome();
        MetaState state = member.state();
        AlertState alert = state.alerts().get(name);
        if (alert == null) {
            return;
        }
        Optional<UUID> test =
                alert.test()
                        .filter(newest -> !newest.failures().containsKey(member.name()))
                        .map(AlertState.Test::id);
        if (test.isPresent() && !test.equals(lastTest)) {
            sendTest(alert.target(), test.get());
        } else if (member.leads()) {
            if (alert.sending().isEmpty()) {
                beginIfDue(alert, state.events());
            }
            sendChanges(member.state());
            beatIfDue(alert.target());
        }
        logOutcome();
    }

    private void logOutcome() {
        unlogged.ifPresent(member::log);
        unlogged = Optional.empty();
    }

    private void sendTest(AlertTarget target, UUID test) {
        UUID id = UUID.nameUUIDFromBytes((test + member.name()).getBytes(StandardCharsets.UTF_8));
        String failure =
                courier.send(target, origin(id).test(member.problems().orElse(List.of())))
                        .failure();
        if (failure.isEmpty() && target.heartbeatUrl().isPresent()) {
            Outcome beat = courier.beat(target);
            failure = beat.delivered() ? "" : "the heartbeat: " + beat.failure();
        }
        if (!failure.isEmpty()) {
            LOG.warn("the test of alert target {} failed: {}", name, failure);
        }
        lastTest = Optional.of(test);
        // Somebody tests after a repair, and then need not wait for the next retry.
        retryMs = 0;
        unlogged = Optional.of(new AlertCommand.Tested(name, test, member.name(), failure));
    }

    private void beginIfDue(AlertState alert, EventLog log) {
        long cursor = alert.delivery().cursor();
        List<ClusterEvent> news = FloodControl.news(log, cursor, log.newest());
        if (FloodControl.isDue(alert.delivery(), news, member.nowMs())) {
            member.log(
                    new AlertCommand.Begun(
                            name,
                            cursor,
                            new AlertState.Message(Scheduler.randomId(), log.newest())));
        }
    }

    private void sendChanges(MetaState state) {
        AlertState alert = state.alerts().get(name);
        if (alert == null || alert.sending().isEmpty() || awaitsRetry()) {
            return;
        }
        AlertState.Message owed = alert.sending().get();
        Optional<List<Reason>> problems = member.problems();
        if (problems.isEmpty()) {
            return;
        }
        // A repeat may have moved a merged event out of the range. The next message has it.
        List<ClusterEvent> news =
                FloodControl.news(state.events(), alert.delivery().cursor(), owed.through());
        Outcome outcome =
                attempt(
                        alert.target(),
                        origin(owed.id())
                                .change(problems.get(), FloodControl.withoutRepeats(news)));
        unlogged =
                Optional.of(
                        new AlertCommand.Attempted(
                                name,
                                owed.id(),
                                outcome.delivered()
                                        ? Optional.of(
                                                FloodControl.after(
                                                        alert.delivery(),
                                                        owed.through(),
                                                        news,
                                                        member.nowMs()))
                                        : Optional.empty(),
                                outcome.failure()));
    }

    private void beatIfDue(AlertTarget target) {
        long uptimeMs = member.uptimeMs();
        if (target.heartbeatUrl().isEmpty()
                || (beatAtMs.isPresent() && uptimeMs - beatAtMs.getAsLong() < HEARTBEAT_MS)) {
            return;
        }
        beatAtMs = OptionalLong.of(uptimeMs);
        // No health check: the monitor itself raises the alarm if calls stay away.
        Outcome outcome = courier.beat(target);
        if (!outcome.delivered()) {
            LOG.warn("the heartbeat of alert target {} failed: {}", name, outcome.failure());
        }
    }

    private void reportOutage(AlertTarget target) {
        long uptimeMs = member.uptimeMs();
        silentSinceMs = OptionalLong.of(silentSinceMs.orElse(uptimeMs));
        long lastMs = kept.outageSentAtMs(name);
        if (uptimeMs - silentSinceMs.getAsLong() < OUTAGE_AFTER_MS
                || Math.abs(member.nowMs() - lastMs) < OUTAGE_EVERY_MS
                || awaitsRetry()) {
            return;
        }
        Optional<OutageView> outage = member.outage();
        if (outage.isEmpty()) {
            return;
        }
        outageId = outageId.or(() -> Optional.of(Scheduler.randomId()));
        // First, because a node that restarts in a loop may crash before it learns the outcome.
        kept.noteOutageSent(name, member.nowMs());
        if (attempt(target, origin(outageId.orElseThrow()).outage(outage.get())).delivered()) {
            outageId = Optional.empty();
        } else {
            kept.noteOutageSent(name, lastMs);
        }
    }

    private boolean awaitsRetry() {
        return retryMs > 0 && member.uptimeMs() - failedAtMs < retryMs;
    }

    private Outcome attempt(AlertTarget target, AlertMessage message) {
        Outcome outcome = courier.send(target, message);
        if (outcome.failure().isEmpty()) {
            LOG.info("sent to alert target {}: {}", name, message.title());
        } else {
            LOG.warn("alert target {} failed: {}", name, outcome.failure());
        }
        failedAtMs = member.uptimeMs();
        retryMs =
                outcome.delivered()
                        ? 0
                        : Math.min(Math.max(FIRST_RETRY_MS, 2 * retryMs), LONGEST_RETRY_MS);
        return outcome;
    }

    private AlertMessage.Origin origin(UUID id) {
        return new AlertMessage.Origin(id, member.clusterId(), member.name(), member.nowMs());
    }
}
