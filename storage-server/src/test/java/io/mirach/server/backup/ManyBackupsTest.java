package io.mirach.server.backup;

import static io.mirach.server.TestRecords.backupStoreOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.backup.work.JobStep;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.VolumeId;
import io.mirach.model.backup.BackupPolicy;
import io.mirach.model.backup.BackupRule;
import io.mirach.model.backup.Problem;
import io.mirach.model.backup.WrappedKey;
import io.mirach.server.metadata.BackupCommand;
import io.mirach.server.metadata.GroupCommand;
import io.mirach.server.metadata.MetaCommand;
import io.mirach.server.metadata.MetaFixtures;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.MetaTransition;
import io.mirach.server.metadata.RecoveryHold;
import io.mirach.server.metadata.SnapshotCommand;
import io.mirach.server.metadata.VolumeCommand;
import io.mirach.server.metadata.backup.BackupChange;
import io.mirach.server.metadata.backup.Schedule;
import io.mirach.server.time.AgreedTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** One worker cannot keep up with a policy for 1,000 volumes, of which some never succeed. */
@Tag("slow")
class ManyBackupsTest {
    private static final int VOLUMES = 1000;
    private static final int UNSEALED = 5;
    private static final int BROKEN = 25;
    private static final UUID SEED = new UUID(1, 1);

    private MetaState state = MetaFixtures.after(MetaFixtures.form());
    private long nowMs = 1_000_000_000;
    private final Workers workers = new Workers(() -> nowMs).in(1);
    private final List<VolumeId> volumes = new ArrayList<>();

    private long log(MetaCommand command) {
        MetaTransition made = MetaTransition.apply(state, command);
        state = made.next();
        return made.reply().orThrow().id();
    }

    private long change(BackupChange change) {
        return log(new BackupCommand(change));
    }

    @BeforeEach
    void coverAll() {
        log(new GroupCommand.ActivateGroup(new PlacementGroupId(1)));
        for (int i = 0; i < VOLUMES; i++) {
            volumes.add(new VolumeId(log(MetaFixtures.create("v" + (VOLUMES + i)))));
            log(new VolumeCommand.VolumeOpened(volumes.get(i)));
        }
        String key = "file-" + "0".repeat(32);
        change(new BackupChange.AddStore(backupStoreOf("paris", "/paris", SEED, true, true)));
        change(
                new BackupChange.AddKey(
                        "default", Optional.empty(), new WrappedKey(key, "sample", "check")));
        change(new BackupChange.CheckKey(key, "check"));
        var policy =
                new BackupPolicy(
                        "all",
                        Optional.of("default"),
                        Optional.empty(),
                        Optional.empty(),
                        "paris",
                        List.of(new BackupRule(10_000, 3_600_000, false)),
                        Optional.empty());
        change(new BackupChange.SetPolicy(policy, Optional.empty(), nowMs, SEED));
    }

    @Test
    void everySoundVolumeGetsItsTurnAndAPollPlansOnlyAFew() {
        Shortlist shortlist = new Shortlist();
        for (int poll = 0; poll < 2500; poll++) {
            nowMs += 100;
            var time = new AgreedTime(AgreedTime.State.AGREED, nowMs, nowMs, nowMs, 0);
            var plan =
                    new BackupPlan(
                            state.backups(), state.image().orElseThrow(), time, RecoveryHold.NONE);
            // New leaders remember nothing.
            workers.in(poll / 400).heard("worker", List.of());
            List<BackupPlan.Due> due =
                    shortlist.due(plan, workers).stream()
                            .filter(each -> each.schedule().isPresent())
                            .toList();
            assertThat(due.size()).isLessThanOrEqualTo(VOLUMES / 3);
            workers.pick("worker", due, each -> plan.isSealed(each.schedule().orElseThrow()))
                    .forEach(this::run);
        }
        assertThat(
                        volumes.subList(BROKEN, VOLUMES).stream()
                                .mapToInt(id -> state.backups().chainsOf(id).get(0).kept().size())
                                .min()
                                .orElseThrow())
                .isGreaterThanOrEqualTo(3);
    }

    private void run(BackupPlan.Due due) {
        Schedule schedule = due.schedule().orElseThrow();
        VolumeId volume = state.backups().chainsOf(schedule).get(0).volume();
        int index = volumes.indexOf(volume);
        if (schedule.run().isEmpty()) {
            change(new BackupChange.Begin(schedule.id(), nowMs, SEED));
            if (index >= UNSEALED) {
                log(
                        new SnapshotCommand.LayerSealed(
                                volume,
                                state.backups()
                                        .schedulesOf(volume)
                                        .get(0)
                                        .uploads()
                                        .get(0)
                                        .snapshot()));
            }
            return;
        }
        long attempt =
                change(
                        new BackupChange.Attempt(
                                schedule.id(), schedule.run().get().attempt(), "worker"));
        if (index < BROKEN) {
            workers.ended(
                    "worker", due.id(), Optional.of(new Problem("TIMEOUT", "no answer", "")), "");
            return;
        }
        var written = new JobStep.Written("digest", 1, 1, Optional.empty());
        for (JobStep step :
                List.of(
                        new JobStep.Complete(schedule.id(), attempt),
                        new JobStep.Published(schedule.id(), attempt, List.of(written)))) {
            change(new BackupChange.Reported("worker", step, nowMs, true));
        }
        workers.forget(due.id().subject());
    }
}
