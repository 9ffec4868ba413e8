package io.mirach.server.admin.health;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.mirach.admin.StatusView.BackupAge;
import io.mirach.admin.StatusView.Reason;
import io.mirach.admin.backup.BackupPolicyView;
import io.mirach.admin.backup.BackupSummaryView;
import io.mirach.admin.backup.BackupView;
import io.mirach.admin.backup.ChainView;
import io.mirach.admin.backup.ChainView.State;
import io.mirach.admin.backup.KeyView;
import io.mirach.admin.backup.RestoreView;
import io.mirach.admin.backup.StandbyView;
import io.mirach.model.backup.BackupId;
import io.mirach.model.backup.BackupPolicy;
import io.mirach.model.backup.BackupRule;
import io.mirach.model.backup.Problem;
import io.mirach.protocol.Json;
import io.mirach.server.telemetry.NodeMetrics;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class BackupHealthTest {
    private static final long NOW_MS = 1_000_000_000;
    private static final UUID ID = new UUID(1, 1);
    private static final Problem FULL = new Problem("STORE_FAILED", "it is full", "free space");

    private enum Fault {
        LATE,
        DAMAGED,
        FAILING,
        SUCCEEDED
    }

    private final List<String> workers = new ArrayList<>(List.of("worker"));
    private final List<ChainView> chains = new ArrayList<>();
    private final List<RestoreView> restores = new ArrayList<>();
    private final List<StandbyView> standbys = new ArrayList<>();

    private final List<KeyView> keys = new ArrayList<>();
    private final List<BackupPolicyView> policies = new ArrayList<>();
    private Set<UUID> paused = Set.of();
    private Set<UUID> reverted = Set.of();

    private BackupHealth health() {
        return new BackupHealth(
                new BackupSummaryView(workers, 1, 2, 7, standbys.size()),
                chains,
                paused,
                policies,
                List.of(),
                reverted,
                restores,
                standbys,
                keys,
                workers.isEmpty(),
                NOW_MS);
    }

    private List<String> codes() {
        return health().reasons().stream().map(Reason::code).toList();
    }

    private void chain(String volume, String store, State state, long ageMs, Fault... faults) {
        Set<Fault> has = Set.of(faults);
        var newest = new BackupView(3, NOW_MS - ageMs, 0, 0, 0, 0, 0, has.contains(Fault.DAMAGED));
        chains.add(
                new ChainView(
                        ID,
                        store,
                        volume,
                        1,
                        "default",
                        "key",
                        state,
                        0,
                        List.of(),
                        List.of(),
                        1,
                        Optional.of(newest),
                        3,
                        false,
                        has.contains(Fault.LATE),
                        Optional.of(ID).filter(id -> has.contains(Fault.SUCCEEDED)),
                        false,
                        Optional.empty(),
                        Optional.empty(),
                        Optional.of(FULL).filter(full -> has.contains(Fault.FAILING)),
                        Optional.empty(),
                        List.of(),
                        Optional.empty(),
                        Optional.empty(),
                        has.contains(Fault.DAMAGED) ? List.of(3L) : List.of(),
                        Optional.empty(),
                        Optional.empty()));
    }

    private void lateStandby(StandbyView.State state) {
        var held = new StandbyView.Held(1, NOW_MS - 90_000, "held", false);
        var member = new StandbyView.Member("far", "default", ID, Optional.of(held));
        standbys.add(
                new StandbyView(
                        1,
                        "paris",
                        state,
                        List.of(member),
                        true,
                        Optional.empty(),
                        Optional.empty(),
                        List.of()));
    }

    private void restore(RestoreView.State state) {
        restores.add(
                new RestoreView(
                        1,
                        "db",
                        "default",
                        "paris",
                        new BackupId(ID, 1),
                        0,
                        state,
                        Optional.empty(),
                        Optional.of(FULL),
                        Optional.empty()));
    }

    @Test
    void anUncheckedVersionIsReportedIfChainsUseItsKey() {
        keys.add(
                new KeyView(
                        "new",
                        "default",
                        Optional.empty(),
                        KeyView.State.UNCHECKED,
                        Optional.empty(),
                        0,
                        0,
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty()));
        assertThat(codes()).isEmpty();
        keys.add(
                new KeyView(
                        "rotated",
                        "default",
                        Optional.empty(),
                        KeyView.State.UNCHECKED,
                        Optional.empty(),
                        1,
                        1,
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty()));
        assertThat(codes()).containsExactly("KEY_ROTATION_PENDING");
    }

    @Test
    void aPausedChainIsNeitherLateNorFailing() {
        chain("db", "paris", State.SCHEDULED, 90_000, Fault.LATE, Fault.FAILING);
        paused = Set.of(ID);

        assertThat(codes()).containsExactly("BACKUPS_PAUSED");
        assertThat(health().reasons().get(0).remedy()).isEqualTo(FULL.remedy());
    }

    @Test
    void whatHasEndedIsNoProblem() {
        chain("old", "paris", State.ENDED, 0);
        restore(RestoreView.State.FAILED);
        assertThat(codes()).isEmpty();
        restore(RestoreView.State.RUNNING);
        assertThat(codes()).containsExactly("BACKUP_FAILING");
    }

    @Test
    void aPlannedMoveIsNoSplitBrain() {
        chain("moved", "paris", State.DEMOTED, 0, Fault.SUCCEEDED);
        chain("gone", "paris", State.REMOVING, 0, Fault.SUCCEEDED, Fault.DAMAGED);
        assertThat(codes()).isEmpty();
    }

    @Test
    void theRemedyOfTheCauseComesFirst() {
        chain("db", "paris", State.SCHEDULED, 600_000, Fault.LATE, Fault.FAILING);
        assertThat(health().reasons())
                .extracting(Reason::detail)
                .containsExactly(
                        "the backup of db failed in store paris: it is full",
                        "db has no backup newer than 10 min in store paris");
        assertThat(health().reasons().get(0).remedy()).isEqualTo(FULL.remedy());
    }

    @Test
    void everyProblemHasAnAlertAndALineInTheManual() throws IOException {
        workers.clear();
        chain("db", "paris", State.SCHEDULED, 0, Fault.values());
        lateStandby(StandbyView.State.FOLLOWING);
        lateStandby(StandbyView.State.SUSPENDED);
        assertThat(codes()).hasSize(7).doesNotHaveDuplicates();
        assertThat(Files.readString(Path.of("../docs/health.md"))).contains(codes());
        assertThat(Files.readString(Path.of("../ops/conf/prometheus/alerts.yml")))
                .contains(codes());
    }

    @Test
    void tenThousandFaultyChainsGiveAShortStatus() {
        for (int i = 0; i < 10_000; i++) {
            chain("v" + i, "s" + i % 100, State.SCHEDULED, 0, Fault.values());
        }
        List<Reason> reasons = health().reasons();
        assertThat(reasons.get(0).detail()).endsWith("(and 9999 more)");
        assertThat(reasons.toString()).hasSizeLessThan(16_000);
    }

    @Test
    void damageIsReportedWhileAnOlderBackupHasIt() {
        chain("db", "paris", State.SCHEDULED, 0);
        ObjectNode view = Json.mapper().valueToTree(chains.remove(0));
        view.put("backups", 3).putArray("damaged").add(1).add(2);
        chains.add(Json.mapper().convertValue(view, ChainView.class));
        assertThat(codes()).containsExactly("BACKUP_DAMAGED");
        assertThat(health().reasons().get(0).detail()).startsWith("2 of the 3 backups of db");
        assertThat(health().ages().damagedBackups()).isEqualTo(2);
    }

    @Test
    void agesAreOfScheduledChainsAndStandbys() {
        chain("db", "paris", State.SCHEDULED, 10_000);
        chain("db", "tape", State.SCHEDULED, 70_000);
        chain("web", "paris", State.SCHEDULED, 20_000);
        chain("web", "paris", State.ENDED, 80_000);
        lateStandby(StandbyView.State.FOLLOWING);
        assertThat(health().counts().oldest()).contains(new BackupAge("web", "paris", 20_000));
        try (NodeMetrics metrics = new NodeMetrics()) {
            metrics.showBackups(() -> Optional.of(health().ages()));
            assertThat(new String(metrics.page("").text(), StandardCharsets.UTF_8))
                    .contains(
                            "mirach_backup_age_seconds{store=\"tape\",volume=\"db\"} 70",
                            "mirach_backup_age_seconds{store=\"paris\",volume=\"web\"} 20",
                            "mirach_standby_age_seconds{store=\"paris\",volume=\"far\"} 90",
                            "mirach_volumes_without_backups 7");
        }
    }

    @Test
    void aReversionNamesTheChainWithTheLostWrites() {
        chain("db", "paris", State.ENDED, 90_000);
        reverted = Set.of(ID);

        assertThat(codes()).containsExactly("CLUSTER_REVERTED");
        assertThat(health().reasons().get(0).remedy()).contains("restore paris/" + ID);
    }

    @Test
    void aVolumeThatAPolicyCannotScheduleIsReportedUnlessThatIsNormal() {
        var policy =
                new BackupPolicy(
                        "gold",
                        Optional.of("shop"),
                        Optional.empty(),
                        Optional.empty(),
                        "paris",
                        List.of(new BackupRule(60_000, 60_000, false)),
                        Optional.empty());
        for (boolean unscheduled : List.of(false, true)) {
            assertThat(codes()).isEmpty();
            policies.add(
                    new BackupPolicyView(
                            policy,
                            1,
                            0,
                            0,
                            1,
                            List.of(new BackupPolicyView.Blocked("db", FULL, unscheduled))));
        }
        assertThat(codes()).containsExactly("BACKUP_FAILING");
    }
}
