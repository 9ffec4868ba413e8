package io.mirach.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.SchedulePreview;
import io.mirach.admin.backup.BackupPaths;
import io.mirach.admin.backup.BackupSummaryView;
import io.mirach.admin.backup.BackupView;
import io.mirach.admin.backup.ChainView;
import io.mirach.admin.backup.JobProgress;
import io.mirach.cli.CliOnFakeServer;
import io.mirach.cli.CliRun;
import io.mirach.command.CommandProvider;
import io.mirach.command.ExitCode;
import io.mirach.model.backup.BackupRule;
import io.mirach.model.backup.BackupStore;
import io.mirach.model.backup.Problem;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class BackupCommandsTest extends CliOnFakeServer {
    private static final UUID ID = new UUID(1, 1);
    private static final String CHAINS = "/v1/backup-chains";
    private static final String CHAIN = CHAINS + "/" + ID;
    private static final String KEY = "file-" + "0".repeat(32);
    private static final List<BackupRule> RULES = List.of(new BackupRule(60_000, 60_000, false));
    private static final Optional<Problem> FULL =
            Optional.of(new Problem("STORE_FAILED", "the store is full", "free space"));

    @Override
    protected List<CommandProvider> commands() {
        return List.of(new BackupCommandProvider());
    }

    private CliRun mirach(String line) {
        return run(line.split(" "));
    }

    private static BackupView backup(long number, long verifiedAtMs, boolean damaged) {
        return new BackupView(number, 1000, 4096, 4096, 4096, 0, verifiedAtMs, damaged);
    }

    private static ChainView chain(
            UUID id,
            ChainView.State state,
            long newest,
            Optional<JobProgress> progress,
            Optional<Problem> problem) {
        return new ChainView(
                id,
                "paris",
                "vm",
                1,
                "default",
                KEY,
                state,
                0,
                RULES,
                List.of(),
                1,
                Optional.of(backup(newest, 0, false)),
                2,
                false,
                false,
                Optional.empty(),
                false,
                progress,
                Optional.empty(),
                problem,
                Optional.empty(),
                List.of(),
                Optional.empty(),
                Optional.empty(),
                List.of(),
                Optional.empty(),
                Optional.empty());
    }

    private static ChainView scheduled(long newest, Optional<Problem> problem) {
        return chain(ID, ChainView.State.SCHEDULED, newest, Optional.empty(), problem);
    }

    private static ChainView ended(UUID id) {
        return chain(id, ChainView.State.ENDED, 1, Optional.empty(), Optional.empty());
    }

    private void layOut(String... workers) {
        server.on("GET " + CHAINS, List.of(scheduled(1, Optional.empty())))
                .on("POST " + CHAIN + "/backups", scheduled(1, Optional.empty()))
                .on("GET /v1/backup-summary", new BackupSummaryView(List.of(workers), 1, 1, 0, 0));
    }

    @Test
    void aRequestedBackupIsAwaitedInTheChainThatReplacesItsOwn() {
        layOut("worker");
        ChainView next =
                chain(
                        new UUID(2, 2),
                        ChainView.State.SCHEDULED,
                        1,
                        Optional.empty(),
                        Optional.empty());
        server.on("GET " + CHAIN, ended(ID))
                .on("GET " + CHAINS, List.of(ended(ID), next))
                .on("GET " + CHAINS, List.of(scheduled(1, Optional.empty())))
                .on("GET " + CHAINS, List.of(ended(ID)));

        assertThat(mirach("backup create vm").out()).contains("has backup 1");
        assertThat(mirach("backup create vm").err()).contains("ended before its backup was done");
    }

    @Test
    void aScheduleWithoutAStoreTakesTheOnlyWritableOne() {
        BackupStore paris = new BackupStore("paris", "/paris", ID, true, false, Optional.empty());
        BackupStore rome = new BackupStore("rome", "/rome", ID, true, false, Optional.empty());
        BackupStore old = new BackupStore("old", "/old", ID, false, false, Optional.empty());
        String stores = "GET " + BackupPaths.STORES;
        server.on(stores, List.of(old))
                .on(stores, List.of(paris, rome))
                .on(stores, List.of(old, paris))
                .on(
                        "POST " + BackupPaths.SCHEDULE_PREVIEW,
                        new SchedulePreview(
                                List.of(), Optional.empty(), List.of(), List.of(), List.of()))
                .on("POST " + BackupPaths.SCHEDULES, List.of(scheduled(1, Optional.empty())));
        String line = "backup schedule vm --every 1h --keep 7d";

        assertThat(mirach(line).err()).contains("mirach backup setup");
        assertThat(mirach(line).err()).contains("paris, rome", "--to");
        assertThat(mirach(line).out()).contains("vm to paris");
    }

    @ParameterizedTest
    @CsvSource({
        "--every 1m --keep 1h --lock --every 1d --keep 30d, true, false",
        "--every 1m --keep 1h --every 1d --keep 30d --lock, false, true",
        "--every 1m --keep 1h --lock --every 1d --keep 30d --lock, true, true"
    })
    void aLockBelongsToTheRuleBeforeIt(String rules, boolean first, boolean second) {
        assertThat(mirach("backup schedule a b --each --to paris --curl " + rules).out().lines())
                .hasSize(2)
                .allSatisfy(
                        call ->
                                assertThat(call)
                                        .contains(
                                                "3600000,\"lock\":" + first,
                                                "2592000000,\"lock\":" + second));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "backup schedule vm --to paris",
                "backup schedule vm --every 1m --keep 1h --curl",
                "backup schedule vm --every 1s --keep 1m",
                "backup schedule vm --to paris --every 1s --keep 1m",
                "backup schedule vm --off --new-chain",
                "backup restore",
                "backup restore vm",
                "backup restore paris/vm --at 1h --number 1",
                "backup restore paris/vm --all",
                "backup restore paris/vm --from rome",
                "backup restore /mnt/backups/vm",
                "backup restore paris/vm --file .",
                "backup ls --keys keys",
                "backup ls paris/",
                "backup rm vm",
                "backup-store rm a/b",
                "standby create vm",
                "standby demote VM"
            })
    void wrongArgumentsReachNoCluster(String line) {
        assertThat(mirach(line).exitCode()).isEqualTo(ExitCode.USAGE.number());
        assertThat(server.calls()).isEmpty();
    }

    @Test
    void nowOutlastsAnOldProblemAndABackupThatWasUnderWay() {
        layOut("worker");
        server.on(
                        "GET " + CHAIN,
                        chain(
                                ID,
                                ChainView.State.SCHEDULED,
                                1,
                                Optional.of(
                                        new JobProgress(
                                                "worker", 1 << 20, 4 << 20, Optional.of(30_000L))),
                                FULL))
                .on("GET " + CHAIN, scheduled(2, Optional.empty()))
                .on("GET " + CHAIN, scheduled(3, Optional.empty()));

        CliRun now = mirach("backup create vm");

        assertThat(now.err()).contains("30 s left");
        assertThat(now.out()).startsWith("paris/vm has backup 3");
    }

    @Test
    void aProblemThatLastsEndsTheWait() {
        layOut("worker");
        server.on("GET " + CHAIN, scheduled(1, FULL));
        assertThat(mirach("backup create vm").err())
                .contains("STORE_FAILED", "keeps trying: the store is full", "remedy: free space");
    }

    @Test
    void nobodyWaitsForEverWithoutAWorker() {
        layOut();
        server.on("GET " + CHAIN, scheduled(1, Optional.empty()));
        assertThat(mirach("backup create vm").err()).contains("NO_BACKUP_WORKER");
    }

    @Test
    void aVerificationFailsAtDamage() {
        layOut("worker");
        server.on("POST " + CHAIN + "/backups/1/verify", scheduled(1, Optional.empty()))
                .on("GET " + CHAIN, scheduled(1, Optional.empty()))
                .on("GET " + CHAIN + "/backups", List.of(backup(1, 0, false)))
                .on("GET " + CHAIN + "/backups", List.of(backup(1, 5, true)));
        assertThat(mirach("backup verify vm").err())
                .contains("BACKUP_DAMAGED", "mirach backup create paris/vm");
    }

    @Test
    void offAlsoReachesAChainThatHasEndedByItself() {
        server.on("GET " + CHAINS, List.of(ended(ID))).on("DELETE " + CHAIN + "/schedule", "");

        assertThat(mirach("backup schedule other --off").err()).contains("has no schedule");
        assertThat(mirach("backup schedule vm --off").exitCode()).isZero();
        assertThat(server.calls()).contains("DELETE " + CHAIN + "/schedule");
    }

    @Test
    void removalNeitherGuessesAChainNorGoesUnconfirmed() {
        server.on("GET " + CHAINS, List.of(ended(ID), ended(new UUID(2, 2))))
                .on("DELETE " + CHAIN, "");

        assertThat(mirach("backup rm vm --all --yes").err()).contains("CONFLICT", "paris/" + ID);
        assertThat(mirach("backup rm --all " + ID).err()).contains("not confirmed");
        assertThat(server.calls()).allMatch(call -> call.startsWith("GET "));

        mirach("backup rm --all --yes " + ID);
        assertThat(server.calls()).contains("DELETE " + CHAIN);
    }
}
