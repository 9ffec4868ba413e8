package io.mirach.server.admin.backup;

import io.mirach.admin.backup.PromoteRequest;
import io.mirach.admin.backup.PromotionView;
import io.mirach.admin.backup.StandbyView;
import io.mirach.admin.backup.work.BackupJob;
import io.mirach.admin.backup.work.Problems;
import io.mirach.admin.backup.work.SourceState;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.model.backup.Backup;
import io.mirach.model.backup.BackupStore;
import io.mirach.model.backup.Problem;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.backup.BackupPlan;
import io.mirach.server.metadata.backup.BackupChange;
import io.mirach.server.metadata.backup.Backups;
import io.mirach.server.metadata.backup.Chain;
import io.mirach.server.metadata.backup.Follower;
import io.mirach.server.metadata.backup.FollowerChanges;
import io.mirach.server.metadata.backup.SplitBrains;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;

/** Decides whether a standby may be promoted, and what the answer may claim. For one request. */
final class Promotions {
    private final BackupDesk desk;
    private final List<String> warnings = new ArrayList<>();

    Promotions(BackupDesk desk) {
        this.desk = desk;
    }

    /** Present if the source backs up more volumes together than these. */
    static Optional<Problem> missingVolumes(List<Backup> held) {
        Set<UUID> missing = new TreeSet<>();
        held.forEach(backup -> backup.others().forEach(other -> missing.add(other.chain())));
        held.forEach(backup -> missing.remove(backup.id().chain()));
        return missing.isEmpty()
                ? Optional.empty()
                : Optional.of(
                        Problems.stalled(
                                "the source's consistency group has gained volumes that the standby lacks, with the chains "
                                        + missing));
    }

    PromotionView promote(Follower begun, PromoteRequest request) {
        Optional<SourceState> seen = Optional.empty();
        if (request.now() || begun.phase() != Follower.Phase.FOLLOWING) {
            desk.workers()
                    .problem(BackupPlan.subjectOf(begun))
                    .ifPresent(last -> warnings.add(last.message()));
        } else {
            seen = catchUp(begun);
        }
        desk.leader()
                .settled(
                        image -> FollowerChanges.isSettled(image, begun.volumes()),
                        FollowerAdmin.SEAL_MS);
        Follower standby = desk.backups().follower(begun.id());
        if (begun.opening() && !standby.opening()) {
            // The promotion that this request repeats was withdrawn, so it has yet to catch up.
            throw CatchUp.notReady();
        }
        StandbyOpening opening = new StandbyOpening(desk, standby);

        List<Backup> held = seen.map(state -> confirmed(standby, state)).orElse(standby.backups());
        Optional<Problem> missing = missingVolumes(held);
        if (missing.isPresent() && !request.now()) {
            throw refused(Problems.thrown(missing.get()));
        }
        missing.ifPresent(problem -> warnings.add(problem.message()));

        boolean last = held.stream().allMatch(Backup::last);
        // Clients take final backups and a standby that has caught up for "nothing is lost".
        boolean caughtUp =
                seen.filter(state -> !state.incomplete()).isPresent()
                        && (!last || warnings.isEmpty());
        if (request.lossless() && !(caughtUp && last)) {
            throw notLossless(seen.isPresent());
        }
        List<StandbyView.Member> members = desk.reports().standby(standby).volumes();
        BackupChange.Promote order =
                new BackupChange.Promote(
                        standby.id(),
                        standby.numbers(),
                        desk.time().toSchedule(),
                        Scheduler.randomId());
        opening.order(new BackupChange.PromoteAwaitingKeys(order));
        warnOfMissingKeys(standby);
        announce(standby, seen.isPresent());
        opening.requireUnrecovered();
        return new PromotionView(members, caughtUp, warnings);
    }

    private Optional<SourceState> catchUp(Follower standby) {
        if (desk.leader().isDryRun()) {
            // Catching up would write to the volumes, so the last poll stands for it.
            Optional<MirachException> stall =
                    desk.workers()
                            .problem(BackupPlan.subjectOf(standby))
                            .map(Problems::thrown)
                            .filter(e -> e.code() == ErrorCode.CONFLICT);
            if (stall.isPresent()) {
                throw refused(stall.get());
            }
            return Optional.of(SourceState.UNEXAMINED);
        }
        CatchUp catchUp = new CatchUp(desk, standby);
        try {
            Optional<SourceState> seen = catchUp.run();
            warnings.addAll(
                    seen.map(SourceState::doubts)
                            .orElse(
                                    List.of(
                                            "the standby did not catch up, since store %s is unreachable: %s"
                                                    .formatted(
                                                            standby.store(), catchUp.outage()))));
            return seen;
        } catch (MirachException e) {
            throw refused(e);
        }
    }

    /** The standby's backups, if they are those in the store. For a dry run, the store's newest. */
    private List<Backup> confirmed(Follower standby, SourceState seen) {
        List<Backup> held = standby.backups();
        if (desk.leader().isDryRun()) {
            try {
                return held.stream().map(each -> newestInStore(standby, each)).toList();
            } catch (MirachException e) {
                if (e.code() != ErrorCode.STORE_FAILED) {
                    throw refused(e);
                }
                warnings.add(e.getMessage());
                return held;
            }
        }
        // The snapshot of what the worker applied may have been given up.
        if (!held.stream().map(Backup::id).toList().containsAll(seen.newest())) {
            throw CatchUp.notReady();
        }
        // A source that was reverted may have used the number again.
        Backup first = held.get(0);
        if (seen.takenAtMs().orElse(first.takenAtMs()) != first.takenAtMs()) {
            throw refused(
                    Problems.thrown(
                            Problems.stalled(
                                    "backup %d in the store is not the one that the standby holds"
                                            .formatted(first.id().number()))));
        }
        return held;
    }

    private Backup newestInStore(Follower standby, Backup held) {
        return desk.ask(
                new BackupJob.Find(
                        desk.backups().store(standby.store()),
                        held.id().chain().toString(),
                        Optional.empty(),
                        Optional.empty(),
                        Set.of(),
                        Optional.empty()),
                Backup.class);
    }

    private static MirachException refused(MirachException cause) {
        if (cause.code() == ErrorCode.VOLUME_NOT_READY || cause.code() == ErrorCode.NOT_LEADER) {
            return cause;
        }
        return new MirachException(
                        cause.code(), "the standby cannot catch up: " + cause.getMessage(), cause)
                .withRemedy(
                        (cause.remedy().isEmpty() ? "retry" : cause.remedy())
                                + "; or promote what it holds, with --now");
    }

    private MirachException notLossless(boolean looked) {
        String why =
                looked
                        ? "the standby does not hold the last backup of a demoted volume"
                        : "the standby could not catch up";
        return new MirachException(
                        ErrorCode.CONFLICT,
                        warnings.isEmpty()
                                ? why
                                : "writes may be lost: " + String.join("; ", warnings))
                .withRemedy(
                        "run 'mirach standby demote' at the other site, or 'mirach backup create' if the volumes are demoted; see 'mirach standby ls'");
    }

    private void warnOfMissingKeys(Follower promoted) {
        Backups backups = desk.backups();
        for (VolumeId id : promoted.volumes()) {
            Optional<Volume> keyless =
                    desk.leader()
                            .readyImage()
                            .volumes()
                            .find(id)
                            .filter(volume -> backups.keyFor(volume).isEmpty());
            if (keyless.isPresent()) {
                warnings.add(
                        "%s has no backups, since it has no key: run 'mirach key create --project %s' and 'mirach key check'%s"
                                .formatted(
                                        keyless.get().name(),
                                        keyless.get().project(),
                                        backups.schedulesOf(id).isEmpty()
                                                ? ", then 'mirach backup schedule'"
                                                : ""));
            }
        }
    }

    /**
     * Marks the promotion before it is answered, which also shows whether the store is writable.
     */
    private void announce(Follower promoted, boolean reachable) {
        Backups backups = desk.backups();
        BackupStore store = backups.store(promoted.store());
        String unwritable =
                "the volumes have no backups, and the other site cannot notice the promotion, until store "
                        + store.name()
                        + " can be written";
        if (reachable) {
            List<BackupJob.Watch> watches =
                    promoted.volumes().stream()
                            .flatMap(volume -> backups.chainsOf(volume).stream())
                            .filter(
                                    chain ->
                                            chain.phase() == Chain.Phase.SCHEDULED
                                                    && chain.store().equals(store.name()))
                            .map(chain -> SplitBrains.watch(backups, chain))
                            .toList();
            try {
                desk.ask(new BackupJob.ExchangeMarks(store, watches), Boolean.class);
            } catch (MirachException e) {
                warnings.add(unwritable + ": " + e.getMessage());
            }
        } else if (!store.writable()) {
            warnings.add(unwritable);
        }
    }
}
