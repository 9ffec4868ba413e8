package io.mirach.server.metadata.backup;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.mirach.admin.backup.work.JobStep;
import io.mirach.model.ClusterLevel;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeKey;
import io.mirach.model.backup.Backup;
import io.mirach.model.backup.BackupId;
import io.mirach.model.backup.BackupPolicy;
import io.mirach.model.backup.BackupRule;
import io.mirach.model.backup.BackupStore;
import io.mirach.model.backup.WrappedKey;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/** A change of backups, as it is logged. The ids of new chains follow from a random seed in it. */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "kind")
@JsonSubTypes({
    @JsonSubTypes.Type(value = BackupChange.AddStore.class, name = "add-store"),
    @JsonSubTypes.Type(value = BackupChange.RemoveStore.class, name = "remove-store"),
    @JsonSubTypes.Type(value = BackupChange.SetSchedule.class, name = "set-schedule"),
    @JsonSubTypes.Type(value = BackupChange.Unschedule.class, name = "unschedule"),
    @JsonSubTypes.Type(value = BackupChange.Reschedule.class, name = "reschedule"),
    @JsonSubTypes.Type(value = BackupChange.SetPolicy.class, name = "set-policy"),
    @JsonSubTypes.Type(value = BackupChange.RemovePolicy.class, name = "remove-policy"),
    @JsonSubTypes.Type(value = BackupChange.ApplyPolicies.class, name = "apply-policies"),
    @JsonSubTypes.Type(value = BackupChange.Retaining.class, name = "retaining"),
    @JsonSubTypes.Type(value = BackupChange.ExpireDeleted.class, name = "expire-deleted"),
    @JsonSubTypes.Type(value = BackupChange.EndLapses.class, name = "end-lapses"),
    @JsonSubTypes.Type(value = BackupChange.OrderBackup.class, name = "order-backup"),
    @JsonSubTypes.Type(value = BackupChange.Demote.class, name = "demote"),
    @JsonSubTypes.Type(value = BackupChange.Begin.class, name = "begin"),
    @JsonSubTypes.Type(value = BackupChange.Attempt.class, name = "attempt"),
    @JsonSubTypes.Type(value = BackupChange.RemoveChain.class, name = "remove-chain"),
    @JsonSubTypes.Type(value = BackupChange.RemoveBackup.class, name = "remove-backup"),
    @JsonSubTypes.Type(value = BackupChange.OrderVerification.class, name = "order-verification"),
    @JsonSubTypes.Type(value = BackupChange.VerifyFrozen.class, name = "verify-frozen"),
    @JsonSubTypes.Type(value = BackupChange.OrderSweep.class, name = "order-sweep"),
    @JsonSubTypes.Type(value = BackupChange.Follow.class, name = "follow"),
    @JsonSubTypes.Type(value = BackupChange.RestoreInStep.class, name = "restore-in-step"),
    @JsonSubTypes.Type(value = BackupChange.Promote.class, name = "promote"),
    @JsonSubTypes.Type(value = BackupChange.Reopen.class, name = "reopen"),
    @JsonSubTypes.Type(value = BackupChange.DismissSuccessor.class, name = "dismiss-successor"),
    @JsonSubTypes.Type(
            value = BackupChange.PromoteAwaitingKeys.class,
            name = "promote-awaiting-keys"),
    @JsonSubTypes.Type(value = BackupChange.TrackStandby.class, name = "track-standby"),
    @JsonSubTypes.Type(value = BackupChange.StopStandby.class, name = "stop-standby"),
    @JsonSubTypes.Type(value = BackupChange.StopFollowing.class, name = "stop-following"),
    @JsonSubTypes.Type(value = BackupChange.AddKey.class, name = "add-key"),
    @JsonSubTypes.Type(value = BackupChange.CheckKey.class, name = "check-key"),
    @JsonSubTypes.Type(value = BackupChange.RotateKey.class, name = "rotate-key"),
    @JsonSubTypes.Type(value = BackupChange.AddKeyVersion.class, name = "add-key-version"),
    @JsonSubTypes.Type(value = BackupChange.OrderErasure.class, name = "order-erasure"),
    @JsonSubTypes.Type(value = BackupChange.ConfirmErasure.class, name = "confirm-erasure"),
    @JsonSubTypes.Type(value = BackupChange.Reported.class, name = "reported")
})
public sealed interface BackupChange {
    /** Returns the reply's id, or 0. */
    long applyTo(Edit edit);

    /** The lowest feature level that can log it; 0 if every serving cluster can. */
    default int level() {
        return 0;
    }

    /**
     * A volume that is to get a backup's content.
     *
     * @param existing empty for a new one, which gets the name, project, slots and key
     */
    record Target(
            Backup backup,
            Optional<VolumeId> existing,
            String name,
            String project,
            List<PlacementGroupId> slots,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<VolumeKey> key) {}

    record AddStore(BackupStore store) implements BackupChange {
        @Override
        public long applyTo(Edit edit) {
            ChainChanges.addStore(edit, store);
            return 0;
        }
    }

    record RemoveStore(String name) implements BackupChange {
        @Override
        public long applyTo(Edit edit) {
            ChainChanges.removeStore(edit, name);
            return 0;
        }
    }

    /** Reply: the schedule's id. */
    record SetSchedule(
            List<VolumeId> volumes,
            String store,
            List<BackupRule> rules,
            boolean newChain,
            long atMs,
            UUID seed)
            implements BackupChange {
        @Override
        public long applyTo(Edit edit) {
            return ScheduleChanges.set(edit, this);
        }
    }

    /** The changes that came with policies and grace periods. */
    sealed interface OfPolicies extends BackupChange {
        long atMs();

        long applyTo(Edit edit, Replacing replacing);

        @Override
        default long applyTo(Edit edit) {
            return applyTo(edit, new Replacing.AtLevel5(atMs()));
        }
    }

    /** Sets a schedule with a grace period. Reply: the schedule's id. */
    record Reschedule(SetSchedule schedule, Optional<Long> graceMs) implements OfPolicies {
        @Override
        public long atMs() {
            return schedule.atMs();
        }

        @Override
        public long applyTo(Edit edit, Replacing replacing) {
            return ScheduleChanges.reschedule(edit, schedule, graceMs, replacing);
        }
    }

    record SetPolicy(BackupPolicy policy, Optional<Long> graceMs, long atMs, UUID seed)
            implements OfPolicies {

        @Override
        public long applyTo(Edit edit, Replacing replacing) {
            new PolicyChanges(edit, atMs, seed, replacing).set(policy, graceMs);
            return 0;
        }
    }

    record RemovePolicy(String name, long atMs, UUID seed) implements OfPolicies {
        @Override
        public long applyTo(Edit edit, Replacing replacing) {
            new PolicyChanges(edit, atMs, seed, replacing).remove(name);
            return 0;
        }
    }

    /** Gives these volumes the schedules that the policies ask for when the entry applies. */
    record ApplyPolicies(List<VolumeId> volumes, long atMs, UUID seed) implements OfPolicies {
        @Override
        public long applyTo(Edit edit, Replacing replacing) {
            new PolicyChanges(edit, atMs, seed, replacing).applyTo(volumes);
            return 0;
        }
    }

    /** One of those, which keeps all that earlier changes have promised. Reply: the same. */
    record Retaining(OfPolicies change, RuleChange time) implements BackupChange {

        @Override
        public long applyTo(Edit edit) {
            return change.applyTo(edit, time);
        }
    }

    /** Tells these chains of deleted volumes a time on which the clocks agree. */
    record ExpireDeleted(List<UUID> chains, long atMs) implements BackupChange {

        @Override
        public long applyTo(Edit edit) {
            DeletedVolumes.expire(edit, chains, atMs);
            return 0;
        }
    }

    /** Gives volumes the schedules that these lapses owe them, and forgets the lapses. */
    record EndLapses(List<String> lapses, long atMs, UUID seed, RuleChange time)
            implements BackupChange {
        @Override
        public int level() {
            return ClusterLevel.SAFE_DEFAULTS;
        }

        @Override
        public long applyTo(Edit edit) {
            EndedSchedules.end(edit, this);
            return 0;
        }
    }

    record Unschedule(UUID chain) implements BackupChange {
        @Override
        public long applyTo(Edit edit) {
            ScheduleChanges.unschedule(edit, chain);
            return 0;
        }
    }

    /** Reply: the chain's last number. */
    record OrderBackup(UUID chain) implements BackupChange {
        @Override
        public long applyTo(Edit edit) {
            return ScheduleChanges.wish(edit, chain);
        }
    }

    record Demote(VolumeId volume, boolean demoted) implements BackupChange {
        @Override
        public long applyTo(Edit edit) {
            ScheduleChanges.demote(edit, volume, demoted);
            return 0;
        }
    }

    /** Takes the snapshots of a backup, if one is due. */
    record Begin(long schedule, long atMs, UUID seed) implements BackupChange {
        @Override
        public long applyTo(Edit edit) {
            RunChanges.begin(edit, schedule, atMs, seed);
            return 0;
        }
    }

    /** Reply: the attempt after the last one. */
    record Attempt(long schedule, long last, String worker) implements BackupChange {
        @Override
        public long applyTo(Edit edit) {
            return RunChanges.attempt(edit, schedule, last, worker);
        }
    }

    record RemoveChain(UUID chain, long atMs) implements BackupChange {
        @Override
        public long applyTo(Edit edit) {
            ChainChanges.removeChain(edit, chain, atMs);
            return 0;
        }
    }

    record RemoveBackup(BackupId backup, long atMs) implements BackupChange {
        @Override
        public long applyTo(Edit edit) {
            ChainChanges.removeBackup(edit, backup, atMs);
            return 0;
        }
    }

    record OrderVerification(BackupId backup) implements BackupChange {
        @Override
        public long applyTo(Edit edit) {
            ChainChanges.verify(edit, backup);
            return 0;
        }
    }

    /**
     * Prepares a frozen chain's verification.
     *
     * @param stored the backups that its store lists
     * @param number of a backup that somebody wants verified
     */
    record VerifyFrozen(UUID chain, List<Chain.Kept> stored, Optional<Long> number)
            implements BackupChange {

        @Override
        public long applyTo(Edit edit) {
            ChainChanges.verifyFrozen(edit, this);
            return 0;
        }
    }

    record OrderSweep(UUID chain) implements BackupChange {
        @Override
        public long applyTo(Edit edit) {
            ChainChanges.sweep(edit, chain);
            return 0;
        }
    }

    /** Reply: the follower's id. */
    record Follow(String store, boolean standby, List<Target> targets, long atMs)
            implements BackupChange {
        @Override
        public long applyTo(Edit edit) {
            return FollowerChanges.begin(edit, this);
        }
    }

    /** A restore that the {@link GroupInstant} may refuse. Reply: the follower's id. */
    record RestoreInStep(Follow restore, Optional<String> tenant) implements BackupChange {
        @Override
        public int level() {
            return ClusterLevel.SAFE_DEFAULTS;
        }

        @Override
        public long applyTo(Edit edit) {
            new GroupInstant(edit.backups(), edit.image(), tenant)
                    .require(restore.targets().get(0).backup());
            return restore.applyTo(edit);
        }
    }

    /** Refused unless the standby holds the backups of these numbers. */
    record Promote(long id, List<Long> numbers, long atMs, UUID seed) implements BackupChange {
        @Override
        public long applyTo(Edit edit) {
            FollowerChanges.promote(edit, this, false);
            return 0;
        }
    }

    /** A promotion after which a volume without a key gets a schedule that waits for one. */
    record PromoteAwaitingKeys(Promote order) implements BackupChange {
        @Override
        public long applyTo(Edit edit) {
            FollowerChanges.promote(edit, order, true);
            return 0;
        }
    }

    /** Undoes a demotion. Refused with FENCED if a backup after the marked ones may be final. */
    record Reopen(VolumeId volume, List<BackupId> marked) implements BackupChange {
        @Override
        public long applyTo(Edit edit) {
            Reopening.apply(edit, this);
            return 0;
        }
    }

    /** Ends a split brain in favour of this cluster. */
    record DismissSuccessor(VolumeId volume, UUID successor) implements BackupChange {
        @Override
        public long applyTo(Edit edit) {
            SplitBrains.dismiss(edit, volume, successor);
            return 0;
        }
    }

    /** Stops a standby, and remembers what its volumes were copies of. */
    record StopStandby(long id) implements BackupChange {
        @Override
        public long applyTo(Edit edit) {
            FollowerChanges.stopAndRemember(edit, id);
            return 0;
        }
    }

    /** Makes a standby {@link Follower#tracked}. */
    record TrackStandby(long id) implements BackupChange {

        @Override
        public long applyTo(Edit edit) {
            Opening.track(edit, edit.backups().follower(id));
            return 0;
        }
    }

    record StopFollowing(long id) implements BackupChange {
        @Override
        public long applyTo(Edit edit) {
            FollowerChanges.stop(edit, id);
            return 0;
        }
    }

    record AddKey(String project, Optional<VolumeId> volume, WrappedKey sample)
            implements BackupChange {
        @Override
        public long applyTo(Edit edit) {
            KeyChanges.add(edit, this);
            return 0;
        }
    }

    record CheckKey(String name, String check) implements BackupChange {
        @Override
        public long applyTo(Edit edit) {
            KeyChanges.check(edit, name, check);
            return 0;
        }
    }

    /** The checked version stays in use. */
    record AddKeyVersion(WrappedKey sample) implements BackupChange {

        @Override
        public long applyTo(Edit edit) {
            edit.set(edit.backups().with(edit.backups().key(sample.key()).withCandidate(sample)));
            return 0;
        }
    }

    /** Only in logs from before level 5. */
    record RotateKey(WrappedKey sample) implements BackupChange {
        @Override
        public long applyTo(Edit edit) {
            edit.set(edit.backups().with(edit.backups().key(sample.key()).rotated(sample)));
            return 0;
        }
    }

    /** Of a volume with that name, or else of the project. Reply: the erasure's id. */
    record OrderErasure(
            String project,
            Optional<VolumeId> volume,
            Optional<String> name,
            String actor,
            long atMs)
            implements BackupChange {
        @Override
        public long applyTo(Edit edit) {
            return applyTo(edit, List.of());
        }

        /**
         * @param masterKeys are destroyed too
         */
        public long applyTo(Edit edit, List<String> masterKeys) {
            return KeyChanges.orderErasure(edit, this, masterKeys);
        }
    }

    /** These keys are gone. With the last of them the erasure is done. */
    record ConfirmErasure(
            long id, Map<String, Map<String, String>> answers, String actor, long atMs)
            implements BackupChange {
        @Override
        public long applyTo(Edit edit) {
            KeyChanges.confirmErasure(edit, this);
            return 0;
        }
    }

    /** A worker's step. Backups expire only if the clocks can be trusted. */
    record Reported(String worker, JobStep step, long atMs, boolean expires)
            implements BackupChange {

        @Override
        public long applyTo(Edit edit) {
            if (step instanceof JobStep.Wrapped done) {
                KeyChanges.wrapped(edit, done);
            } else if (step instanceof JobStep.Described done) {
                Descriptions.apply(edit, done);
            } else if (step instanceof JobStep.Uploaded done) {
                RunChanges.uploaded(edit, done);
            } else if (step instanceof JobStep.Complete done) {
                RunChanges.complete(edit, done);
            } else if (step instanceof JobStep.Decided done) {
                Reversion.decided(edit, done);
            } else if (step instanceof JobStep.Unexpected found) {
                Reversion.unexpected(edit, found, atMs);
            } else if (step instanceof JobStep.Published done) {
                RunChanges.published(edit, done, expires);
            } else if (step instanceof JobStep.Abandoned done) {
                RunChanges.abandoned(edit, done);
            } else if (step instanceof JobStep.ChoreDone done) {
                ChainChanges.done(edit, done, atMs);
            } else if (step instanceof JobStep.SuccessorFound found) {
                SplitBrains.found(edit, found);
            } else if (step instanceof JobStep.Claimed done) {
                FollowerChanges.claim(edit, done, worker);
            } else if (step instanceof JobStep.Applied done) {
                FollowerChanges.applied(edit, done, atMs);
            } else {
                FollowerChanges.unrestorable(edit, (JobStep.Unrestorable) step);
            }
            return 0;
        }
    }
}
