package io.mirach.server.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.backup.work.BackupJob;
import io.mirach.model.backup.Problem;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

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

    @Test
    void aJobGoesToAnotherWorkerAfterThirtySecondsOfSilence() {
        BackupPlan.Due job = due("schedule/1", BackupPlan.Lane.WHOLE, "paris");
        assertThat(ask("one", job)).containsExactly(job);
        nowMs.set(30_000);
        assertThat(ask("two", job)).isEmpty();
        nowMs.set(30_001);
        assertThat(ask("two", job)).containsExactly(job);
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
        ask("one", poll);
        CompletableFuture<String> next = workers.nextJob("follower/1");
        workers.ended("one", poll.id(), Optional.empty(), "");
        assertThat(next).isNotDone();
        ask("one", poll);
        workers.ended("one", poll.id(), Optional.empty(), "");
        assertThat(next).isCompleted();
    }

    @Test
    void aJobFailsForAMissingKeyOnlyWhenEachWorkerHasTriedIt() {
        BackupPlan.Due poll = due("follower/1", BackupPlan.Lane.STANDBY, "paris");
        Optional<Problem> noKey = Optional.of(new Problem("NO_SUCH_KEY", "no such file", ""));
        CompletableFuture<String> next = workers.nextJob("follower/1");
        ask("two");
        ask("one", poll);
        workers.ended("one", poll.id(), noKey, "");
        assertThat(next).isNotDone();
        assertThat(ask("one", poll)).isEmpty();

        assertThat(ask("two", poll)).containsExactly(poll);
        workers.ended("two", poll.id(), noKey, "");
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
