package io.mirach.server.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.backup.work.BackupJob;
import io.mirach.admin.backup.work.JobId;
import io.mirach.model.backup.Problem;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class WorkersTest {
    private final AtomicLong nowMs = new AtomicLong();
    private final Workers workers = new Workers(nowMs::get).in(1);

    private static BackupPlan.Due due(String subject, BackupPlan.Lane lane, String store) {
        return BackupPlan.Due.of(subject, lane, store, () -> new BackupJob.MissKey(""));
    }

    private List<BackupPlan.Due> ask(String worker, BackupPlan.Due... due) {
        workers.heard(worker, List.of());
        return workers.pick(worker, List.of(due), any -> true);
    }

    private JobId take(String worker, BackupPlan.Due due) {
        List<BackupPlan.Due> given = ask(worker, due);
        assertThat(given).extracting(job -> job.id().subject()).containsExactly(due.id().subject());
        return given.get(0).id();
    }

    @Test
    void aJobGoesToAnotherWorkerAfterThirtySecondsOfSilence() {
        BackupPlan.Due job = due("schedule/1", BackupPlan.Lane.WHOLE, "paris");
        take("one", job);
        nowMs.set(30_000);
        assertThat(ask("two", job)).isEmpty();
        nowMs.set(30_001);
        take("two", job);
    }

    @Test
    void firstBackupsHoldUpNeitherIncrementsNorOtherStores() {
        assertThat(
                        ask(
                                "one",
                                due("a", BackupPlan.Lane.WHOLE, "paris"),
                                due("b", BackupPlan.Lane.WHOLE, "paris"),
                                due("c", BackupPlan.Lane.WHOLE, "paris"),
                                due("d", BackupPlan.Lane.INCREMENT, "paris"),
                                due("e", BackupPlan.Lane.WHOLE, "lyon")))
                .extracting(job -> job.id().subject())
                .containsExactly("a", "b", "d", "e");
    }

    @Test
    void aPromotionDoesNotGoByAPollThatBeganBeforeIt() {
        BackupPlan.Due poll = due("follower/1", BackupPlan.Lane.STANDBY, "paris");
        JobId earlier = take("one", poll);
        CompletableFuture<String> next = workers.nextJob("follower/1");
        workers.ended("one", earlier, Optional.empty(), "");
        assertThat(next).isNotDone();
        workers.ended("one", take("one", poll), Optional.empty(), "");
        assertThat(next).isCompleted();
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2})
    void aPausedWorkersReportAnswersNoOtherJobInAnyTerm(long term) {
        BackupPlan.Due poll = due("follower/1", BackupPlan.Lane.STANDBY, "paris");
        JobId paused = take("one", poll);
        nowMs.set(30_001);
        CompletableFuture<String> next = workers.in(term).nextJob("follower/1");
        JobId present = take("two", poll);

        workers.ended("one", paused, Optional.empty(), "old");
        assertThat(next).isNotDone();
        workers.ended("two", present, Optional.empty(), "new");
        assertThat(next).isCompletedWithValue("new");
        workers.ended("one", paused, Optional.empty(), "old");
        assertThat(workers.answer("follower/1", 1000)).contains("new");
    }

    @Test
    void aJobFailsForAMissingKeyOnlyWhenEachWorkerHasTriedIt() {
        BackupPlan.Due poll = due("follower/1", BackupPlan.Lane.STANDBY, "paris");
        Optional<Problem> noKey = Optional.of(new Problem("NO_SUCH_KEY", "no such file", ""));
        CompletableFuture<String> next = workers.nextJob("follower/1");
        ask("two");
        workers.ended("one", take("one", poll), noKey, "");
        assertThat(next).isNotDone();
        assertThat(ask("one", poll)).isEmpty();

        workers.ended("two", take("two", poll), noKey, "");
        assertThat(next).isCompletedExceptionally();
        assertThat(workers.problem("follower/1").orElseThrow().message()).contains("worker two");
    }

    @Test
    void onlyAnImmediateRetryGoesByTheJobOfTheRequestBefore() {
        CompletableFuture<String> first = workers.nextJob("follower/1");
        workers.keep("follower/1", first);
        assertThat(workers.nextJob("follower/1")).isSameAs(first);

        workers.keep("follower/1", first);
        nowMs.addAndGet(10_000);
        assertThat(workers.nextJob("follower/1")).isNotSameAs(first);
    }

    @Test
    void theLanesOfManyStoresDoNotAddUp() {
        BackupPlan.Due[] all =
                IntStream.range(0, 200)
                        .mapToObj(i -> due("schedule/" + i, BackupPlan.Lane.INCREMENT, "s" + i / 4))
                        .toArray(BackupPlan.Due[]::new);
        assertThat(ask("one", all)).hasSize(Workers.MAX_JOBS);
    }

    @Test
    void questionsToAStalledStoreWaitAndDelayNoOtherStore() {
        for (int i = 0; i <= 200; i++) {
            var question =
                    new BackupJob.TryStore(
                            i < 200 ? "stalled" : "sound", "/store", Optional.empty());
            assertThat(workers.ask(question, Optional.empty())).isNotDone();
        }
        assertThat(ask("one"))
                .map(job -> BackupPlan.storeOf(job.id()))
                .hasSize(5)
                .contains("sound");
    }
}
