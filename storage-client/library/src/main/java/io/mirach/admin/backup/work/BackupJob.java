package io.mirach.admin.backup.work;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.mirach.model.VolumeId;
import io.mirach.model.backup.Backup;
import io.mirach.model.backup.BackupId;
import io.mirach.model.backup.BackupStore;
import io.mirach.model.backup.ChainRecord;
import io.mirach.model.backup.HeldBackup;
import io.mirach.model.backup.Region;
import io.mirach.model.backup.WrappedChainKey;
import io.mirach.model.backup.WrappedKey;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/** Work for a backup worker. Each may be repeated, and may go on when another worker has it. */
@JsonTypeInfo(use = JsonTypeInfo.Id.SIMPLE_NAME, property = "kind")
@JsonSubTypes({
    @JsonSubTypes.Type(BackupJob.BackUp.class),
    @JsonSubTypes.Type(BackupJob.Describe.class),
    @JsonSubTypes.Type(BackupJob.Follow.class),
    @JsonSubTypes.Type(BackupJob.ExchangeMarks.class),
    @JsonSubTypes.Type(BackupJob.MarkReopened.class),
    @JsonSubTypes.Type(BackupJob.Upkeep.class),
    @JsonSubTypes.Type(BackupJob.TryStore.class),
    @JsonSubTypes.Type(BackupJob.ListChains.class),
    @JsonSubTypes.Type(BackupJob.ListBackups.class),
    @JsonSubTypes.Type(BackupJob.Find.class),
    @JsonSubTypes.Type(BackupJob.SurveyKeys.class),
    @JsonSubTypes.Type(BackupJob.ListKeys.class),
    @JsonSubTypes.Type(BackupJob.WrapSample.class),
    @JsonSubTypes.Type(BackupJob.HasKeyFile.class),
    @JsonSubTypes.Type(BackupJob.MissKey.class)
})
public sealed interface BackupJob {
    /**
     * @param complete whether only the manifests are left to write
     */
    record BackUp(
            BackupStore store,
            long schedule,
            long attempt,
            boolean complete,
            List<Source> sources,
            List<Watch> watches)
            implements BackupJob {}

    /**
     * Where to look for a promoted standby of a chain's volume.
     *
     * @param origin the backup at which the volume itself was promoted
     * @param earlier other chains that a standby may have followed
     * @param ignored successors that are the volume's own chains, or that a person has dismissed
     */
    record Watch(UUID chain, Optional<BackupId> origin, List<UUID> earlier, List<UUID> ignored) {}

    /** Marks the origins as promoted, and reports the promotions of other sites. */
    record ExchangeMarks(BackupStore store, List<Watch> watches) implements BackupJob {}

    /** Marks that no backup up to these is final any more. */
    record MarkReopened(BackupStore store, List<BackupId> backups) implements BackupJob {}

    /**
     * @param key empty until the chain has one
     * @param rotation of the wrapping key
     * @param base the previous backup; empty: all is written whole
     * @param rewrite regions to write whole
     * @param uploaded by earlier attempts
     * @param sample of the key version to wrap with
     */
    record Source(
            Backup backup,
            VolumeId volume,
            long snapshot,
            Description description,
            Optional<WrappedChainKey> key,
            int rotation,
            Optional<HeldBackup> base,
            List<Integer> rewrite,
            List<Region> uploaded,
            Optional<WrappedKey> sample) {}

    /** Writes a chain's record. */
    record Describe(BackupStore store, UUID chain, WrappedChainKey key, Description description)
            implements BackupJob {}

    /**
     * @param previousAtMs of the chain's last logged record; 0 if it has none
     * @param lockedUntilMs the latest lock of the chain's backups
     */
    record Description(ChainRecord record, long previousAtMs, long lockedUntilMs) {}

    /**
     * Restores volumes, or has a standby catch up. Answered with a {@link SourceState}.
     *
     * @param attempt the last one
     * @param promoting whether a promotion waits for it, so that it checks the source thoroughly
     */
    record Follow(
            BackupStore store,
            long follower,
            long attempt,
            boolean standby,
            List<Target> targets,
            Boolean promoting)
            implements BackupJob {
        public Follow {
            promoting = Objects.requireNonNullElse(promoting, false);
        }

        public Follow forPromotion() {
            return new Follow(store, follower, attempt, standby, targets, true);
        }
    }

    /**
     * @param backup the one to restore; for a standby, the oldest that will do
     * @param checked whether the volume holds that one
     */
    record Target(VolumeId volume, BackupId backup, boolean checked, Optional<HeldBackup> base) {}

    /** What is done for a chain beside its backups, the most urgent first. */
    enum Chore {
        REMOVE,
        /** The number is the wrapping key's rotation. */
        WRAP_AGAIN,
        /** The backups are those that have expired. */
        UNPUBLISH,
        /** The number is the backup's. */
        VERIFY,
        /** The number counts the days. */
        VERIFY_SHARE,
        /** The number counts the sweeps. */
        SWEEP
    }

    /**
     * @param backups those that are kept
     * @param settled up to this number, no backup is under way
     * @param lockedUntilMs the latest lock of the kept backups
     * @param sample of the key version to wrap with
     * @param damaged the kept backups that are marked so
     */
    record Upkeep(
            BackupStore store,
            UUID chain,
            Optional<WrappedChainKey> key,
            Chore chore,
            long number,
            List<Long> backups,
            long settled,
            long lockedUntilMs,
            Optional<WrappedKey> sample,
            List<Long> damaged)
            implements BackupJob {
        public Upkeep {
            damaged = Objects.requireNonNullElse(damaged, List.of());
        }
    }

    /**
     * Answered with a {@link BackupStore}.
     *
     * @param known the id that it must have
     */
    record TryStore(String name, String address, Optional<UUID> known) implements BackupJob {}

    /** Answered with {@link StoredChainView}s. */
    record ListChains(BackupStore store, Optional<UUID> after, int limit) implements BackupJob {}

    /** Answered with {@link BackupView}s. */
    record ListBackups(BackupStore store, UUID chain) implements BackupJob {}

    /**
     * Answered with a {@link Chosen}.
     *
     * @param own the cluster's own chain of that name
     */
    record Find(
            BackupStore store,
            String source,
            Optional<Long> atMs,
            Optional<Long> number,
            Set<UUID> excluded,
            Optional<Candidate> own)
            implements BackupJob {}

    /**
     * Answered with a {@link WrappedKey}.
     *
     * @param other another worker's answer, which this one must be able to unwrap
     */
    record WrapSample(String key, Optional<WrappedKey> other) implements BackupJob {}

    /**
     * Answered with a {@link KeySurvey}.
     *
     * @param samples the latest of each key
     * @param checked the keys whose samples are checked
     */
    record SurveyKeys(BackupStore store, List<WrappedKey> samples, Set<String> checked)
            implements BackupJob {}

    /** Answered with {@link io.mirach.admin.backup.StoredKeyView}s. */
    record ListKeys(BackupStore store, Optional<UUID> after, int limit) implements BackupJob {}

    /** Answered with whether that is the worker's own file of the key. From level 7 on. */
    record HasKeyFile(String key, String file) implements BackupJob {}

    /** Answered with what the key's holder says. Fails if that still has the key. */
    record MissKey(String key) implements BackupJob {}
}
