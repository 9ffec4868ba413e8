package io.mirach.server.alert;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.OutageView;
import io.mirach.admin.StatusView.Health;
import io.mirach.admin.StatusView.Reason;
import io.mirach.admin.watch.ClusterEvent.Kind;
import io.mirach.admin.watch.ClusterEvent.Severity;
import io.mirach.model.alert.AlertTarget;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.admin.alert.AlertReports;
import io.mirach.server.metadata.AlertCommand;
import io.mirach.server.metadata.MetaCommand;
import io.mirach.server.metadata.MetaFixtures;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.MetaTransition;
import io.mirach.server.metadata.RecordEvents;
import io.mirach.server.metadata.event.EventLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The rules of sending, on a clock of their own. */
class AlertFeedTest {
    private static final long SECOND = 1000;
    private static final long MINUTE = 60 * SECOND;
    private static final long HOUR = 60 * MINUTE;
    private static final long STEP = 5 * SECOND;
    private static final long START = 1_800_000_000_000L;
    private static final AlertTarget TARGET =
            new AlertTarget(
                    "hook",
                    Optional.empty(),
                    Optional.of("https://hook.test/secret"),
                    Optional.of("https://monitor.test/secret"),
                    Optional.empty());

    private final List<AlertMessage> attempts = new ArrayList<>();
    private final List<Long> beats = new ArrayList<>();
    private MetaState state = MetaFixtures.after(MetaFixtures.form());
    private List<Reason> problems = List.of();
    private Courier.Outcome outcome = Courier.Outcome.DONE;
    private Runnable whileSending = () -> {};
    private long uptimeMs;
    private long clockStepMs;
    private boolean leads = true;
    private boolean unanswered;
    private boolean logFails;
    private int changes;
    private AlertFeed feed;
    @TempDir Path stateDir;

    private final class Node implements Member, Courier {
        @Override
        public String name() {
            return "node-1";
        }

        @Override
        public UUID clusterId() {
            return MetaFixtures.CLUSTER;
        }

        @Override
        public MetaState state() {
            return state;
        }

        @Override
        public boolean isInMetaGroup() {
            return true;
        }

        @Override
        public boolean leads() {
            return leads;
        }

        @Override
        public boolean isUnanswered() {
            return unanswered;
        }

        @Override
        public Optional<List<Reason>> problems() {
            return Optional.of(problems).filter(any -> leads);
        }

        @Override
        public Optional<OutageView> outage() {
            return Optional.of(new OutageView(-1, "no quorum", "bring back node-2"));
        }

        @Override
        public void log(AlertCommand command) {
            if (logFails) {
                throw new MirachException(ErrorCode.UNKNOWN_OUTCOME, "lost");
            }
            apply(command);
        }

        @Override
        public long nowMs() {
            return now();
        }

        @Override
        public long uptimeMs() {
            return uptimeMs;
        }

        @Override
        public Outcome send(AlertTarget target, AlertMessage message) {
            attempts.add(message);
            whileSending.run();
            return outcome;
        }

        @Override
        public Outcome beat(AlertTarget target) {
            beats.add(uptimeMs / MINUTE);
            return Outcome.DONE;
        }
    }

    @BeforeEach
    void addTarget() {
        record(Severity.WARN, "NODE_DOWN", "before");
        apply(new AlertCommand.Add(TARGET, false));
        restart(List.of(TARGET));
    }

    /** Also stands for a new leader: nothing in memory survives. */
    private void restart(List<AlertTarget> inReplica) {
        Node node = new Node();
        feed = new AlertFeed("hook", node, new KeptTargets(Optional.of(stateDir), inReplica), node);
    }

    private long now() {
        return START + uptimeMs + clockStepMs;
    }

    private void apply(MetaCommand command) {
        state = MetaTransition.apply(state, command).next();
    }

    private void record(Severity severity, String code, String subject) {
        var notice = new EventLog.Notice(severity, Kind.NODE, code, subject, subject);
        var change = new EventLog.Change("k", "v" + changes++, "", Optional.of(notice));
        apply(new RecordEvents(List.of(change), now()));
    }

    private void pass(long ms) {
        for (long end = uptimeMs + ms; uptimeMs < end; uptimeMs += STEP) {
            feed.tick();
        }
    }

    private void flap(long ms) {
        for (long end = uptimeMs + ms; uptimeMs < end; ) {
            record(Severity.WARN, "NODE_DOWN", "node-2");
            pass(2 * STEP);
            record(Severity.INFO, "NODE_UP", "node-2");
            pass(2 * STEP);
        }
    }

    private List<Long> minutesBetweenAttempts() {
        return IntStream.range(1, attempts.size())
                .mapToObj(i -> (attempts.get(i).timeMs() - attempts.get(i - 1).timeMs()) / MINUTE)
                .toList();
    }

    private AlertMessage last() {
        return attempts.get(attempts.size() - 1);
    }

    @Test
    void aMinutesWarningsAndClearingsShareOneMessageWithTheCurrentProblems() {
        record(Severity.INFO, "NODE_UP", "added");
        record(Severity.INFO, "METADATA_LEADER", "node-1");
        pass(HOUR);
        assertThat(attempts).isEmpty();

        record(Severity.WARN, "DISK_FAILED", "disk");
        pass(30 * SECOND);
        record(Severity.INFO, "NODE_UP", "before");
        record(Severity.INFO, "CHECK_CLEARED", "NEAR_FULL");
        problems = List.of(new Reason(Health.WARN, "DISK_FAILED", "it failed", "replace it", null));
        pass(30 * SECOND);
        assertThat(attempts).isEmpty();
        pass(HOUR);

        assertThat(attempts).hasSize(1);
        assertThat(last().timeMs() - START).isEqualTo(HOUR + MINUTE);
        assertThat(last().events())
                .map(AlertMessage.Event::code)
                .containsExactly("DISK_FAILED", "NODE_UP", "CHECK_CLEARED");
        assertThat(last().text()).contains("WARN DISK_FAILED: it failed\n  remedy: replace it\n");
    }

    @Test
    void pausesDoubleUpToSixHoursAndSurviveElections() {
        while (uptimeMs < 23 * HOUR) {
            flap(40 * SECOND);
            restart(List.of(TARGET));
        }
        assertThat(minutesBetweenAttempts())
                .containsExactly(5L, 10L, 20L, 40L, 80L, 160L, 320L, 360L, 360L);
        assertThat(last().events()).hasSize(2);
        assertThat(last().text()).contains(" times since ");
    }

    @Test
    void anUnreportedProblemSkipsThePauseAndQuietEndsIt() {
        flap(3 * HOUR);
        int before = attempts.size();
        record(Severity.ERROR, "FULL", "FULL");
        pass(MINUTE + 2 * STEP);
        assertThat(attempts).hasSize(before + 1);
        record(Severity.INFO, "CHECK_CLEARED", "FULL");
        record(Severity.ERROR, "FULL", "FULL");
        pass(HOUR);
        assertThat(attempts).as("a known problem waits").hasSize(before + 1);

        pass(20 * HOUR);
        attempts.clear();
        flap(20 * MINUTE);
        assertThat(minutesBetweenAttempts()).containsExactly(5L, 10L);
    }

    @Test
    void aProblemIsNewAgainAfterADay() {
        record(Severity.ERROR, "FULL", "FULL");
        flap(25 * HOUR);
        int before = attempts.size();
        record(Severity.ERROR, "FULL", "FULL");
        pass(MINUTE + 2 * STEP);
        assertThat(attempts).hasSize(before + 1);
    }

    @Test
    void aClockThatWasSetBackSilencesNobody() {
        flap(3 * HOUR);
        int before = attempts.size();
        clockStepMs = -1000 * HOUR;
        pass(MINUTE);
        assertThat(attempts).hasSize(before + 1);
    }

    @Test
    void aNewLeaderRepeatsAMessageUnderItsIdAndSendsLaterEventsUnderAnother() {
        record(Severity.WARN, "DISK_FAILED", "disk");
        whileSending = () -> logFails = true;
        pass(10 * MINUTE);
        assertThat(attempts).as("an unlogged outcome causes no duplicate").hasSize(1);

        whileSending = () -> {};
        logFails = false;
        record(Severity.WARN, "NODE_DOWN", "old-leader");
        restart(List.of(TARGET));
        pass(10 * MINUTE);

        assertThat(attempts).hasSize(3);
        assertThat(attempts.get(1).id()).isEqualTo(attempts.get(0).id()).isNotEqualTo(last().id());
        assertThat(attempts.get(1).events()).isEqualTo(attempts.get(0).events());
        assertThat(last().events()).map(AlertMessage.Event::message).containsExactly("old-leader");
    }

    @Test
    void aFailedMessageIsRetriedAndShowsInTheHealth() {
        outcome = Courier.Outcome.failed("no answer within 30 s");
        record(Severity.WARN, "DISK_FAILED", "disk");
        pass(50 * MINUTE);
        assertThat(minutesBetweenAttempts()).containsExactly(1L, 2L, 4L, 8L, 15L, 15L);
        assertThat(new AlertReports(state).reasons())
                .map(reason -> reason.code() + " " + reason.detail())
                .containsExactly("ALERT_FAILING alert target hook: no answer within 30 s");

        outcome = Courier.Outcome.DONE;
        pass(HOUR);
        assertThat(attempts).hasSize(8).map(AlertMessage::id).containsOnly(last().id());
        assertThat(last().events()).map(AlertMessage.Event::code).containsExactly("DISK_FAILED");
        assertThat(new AlertReports(state).reasons()).isEmpty();
    }

    @Test
    void onlyTheLeaderSendsChangesAndHeartbeatsButEveryMemberItsTest() {
        leads = false;
        record(Severity.WARN, "DISK_FAILED", "disk");
        apply(new AlertCommand.Test("hook", new UUID(1, 1)));
        pass(10 * MINUTE);
        restart(List.of(TARGET));
        pass(10 * MINUTE);
        assertThat(attempts).map(AlertMessage::kind).containsExactly(AlertMessage.Kind.TEST);
        assertThat(beats).as("the test's").containsExactly(0L);

        leads = true;
        pass(12 * MINUTE);
        unanswered = true;
        pass(12 * MINUTE);
        assertThat(beats).containsExactly(0L, 20L, 25L, 30L);
    }

    @Test
    void aMemberWithoutALeaderReportsAfterAMinuteAndThenHourlyAlsoIfItRestarts()
            throws IOException {
        for (int i = 0; i < 3; i++) {
            unanswered = true;
            pass(55 * SECOND);
            unanswered = false;
            pass(STEP);
        }
        assertThat(attempts).isEmpty();

        unanswered = true;
        for (int i = 0; i < 30; i++) {
            // Its replica has lost the target.
            restart(List.of());
            pass(5 * MINUTE);
        }
        assertThat(attempts.get(0).timeMs() - START).isEqualTo(4 * MINUTE);
        assertThat(minutesBetweenAttempts()).containsExactly(60L, 60L);
        assertThat(last().title()).endsWith(" ERROR: METADATA_UNREACHABLE");
        assertThat(last().text()).contains("no quorum", "bring back node-2");
        assertThat(Files.getPosixFilePermissions(stateDir.resolve(KeptTargets.FILE)))
                .isEqualTo(PosixFilePermissions.fromString("rw-------"));
    }

    @Test
    void aCrashWhileSendingCountsAsSentButAFailureDoesNot() {
        unanswered = true;
        outcome = Courier.Outcome.failed("refused");
        pass(5 * MINUTE);
        assertThat(attempts).hasSize(3).map(AlertMessage::id).containsOnly(last().id());

        whileSending = () -> restart(List.of());
        pass(30 * MINUTE);
        assertThat(attempts).hasSize(4);
    }

    @Test
    void aDamagedCopyIsReplacedByTheReplicasTargets() throws IOException {
        Files.writeString(stateDir.resolve(KeptTargets.FILE), "{}");
        restart(List.of(TARGET));
        assertThat(new KeptTargets(Optional.of(stateDir), List.of()).targets())
                .containsExactly(TARGET);
    }

    @Test
    void aMessageIsCappedAndItsTitleHasOnlyCodes() {
        String name = "tenant\t\r\n\u202e" + "x".repeat(5000);
        problems =
                IntStream.range(0, 100)
                        .mapToObj(i -> new Reason(Health.ERROR, "FULL", name, name, null))
                        .toList();
        IntStream.range(0, 100).forEach(i -> record(Severity.WARN, "tenant " + i, name));
        pass(2 * MINUTE);

        assertThat(last().title()).isEqualTo("Mirach 00000000 ERROR: FULL");
        assertThat(last().omitted()).isEqualTo(80 + 60);
        assertThat(last().text()).hasSizeLessThan(48 << 10).doesNotContain("\t", "\r", "\u202e");
    }
}
