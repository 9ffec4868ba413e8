package io.mirach.admin.backup.work;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.mirach.model.Epoch;
import io.mirach.model.backup.Backup;
import io.mirach.model.backup.BackupId;
import io.mirach.model.backup.ChainRecord;
import io.mirach.model.backup.Problem;
import io.mirach.model.backup.Region;
import io.mirach.model.backup.Successor;
import io.mirach.model.backup.WrappedChainKey;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * What a worker has done, as the meta group logs it. One of an older attempt is refused with
 * FENCED.
 */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "step")
@JsonSubTypes({
    @JsonSubTypes.Type(value = JobStep.Wrapped.class, name = "wrapped"),
    @JsonSubTypes.Type(value = JobStep.Described.class, name = "described"),
    @JsonSubTypes.Type(value = JobStep.Uploaded.class, name = "uploaded"),
    @JsonSubTypes.Type(value = JobStep.Complete.class, name = "complete"),
    @JsonSubTypes.Type(value = JobStep.Decided.class, name = "decided"),
    @JsonSubTypes.Type(value = JobStep.Unexpected.class, name = "unexpected"),
    @JsonSubTypes.Type(value = JobStep.Published.class, name = "published"),
    @JsonSubTypes.Type(value = JobStep.Abandoned.class, name = "abandoned"),
    @JsonSubTypes.Type(value = JobStep.ChoreDone.class, name = "chore-done"),
    @JsonSubTypes.Type(value = JobStep.SuccessorFound.class, name = "successor-found"),
    @JsonSubTypes.Type(value = JobStep.Claimed.class, name = "claimed"),
    @JsonSubTypes.Type(value = JobStep.Applied.class, name = "applied"),
    @JsonSubTypes.Type(value = JobStep.Unrestorable.class, name = "unrestorable")
})
public sealed interface JobStep {

    /** A chain's first key is logged before it is stored, and only one is ever accepted. */
    record Wrapped(UUID chain, WrappedChainKey key) implements JobStep {}

    /**
     * A chain's record is logged before it is stored, and again afterwards.
     *
     * @param previousAtMs of the record that it follows; 0 for the first
     */
    record Described(UUID chain, long previousAtMs, ChainRecord record, boolean stored)
            implements JobStep {}

    record Uploaded(long schedule, long attempt, UUID chain, List<Region> regions)
            implements JobStep {}

    /** From here on the manifests are decided. */
    record Complete(long schedule, long attempt) implements JobStep {}

    /** What the leader logs for {@link Complete}. */
    record Decided(long schedule, long attempt) implements JobStep {}

    /**
     * The store has a backup that the job does not know. Refused with FENCED if the cluster knows
     * it.
     *
     * @param differs whether the job knows the number, but other content
     * @param seed for the ids of new chains
     */
    record Unexpected(BackupId backup, boolean differs, UUID seed) implements JobStep {}

    /**
     * @param manifests in the order of the job's sources
     */
    record Published(long schedule, long attempt, List<Written> manifests) implements JobStep {}

    record Written(String digest, long dataBytes, long addedBytes, Optional<Successor> successor) {}

    /** A standby of the chain's volume was promoted. */
    record SuccessorFound(UUID chain, Successor successor) implements JobStep {}

    /**
     * @param unsound the chain whose previous backup cannot be built on
     */
    record Abandoned(long schedule, long attempt, Optional<UUID> unsound, Problem problem)
            implements JobStep {}

    /**
     * @param number as in the job; of a removal, 1 if nothing is left
     * @param backups those that were unpublished, or found damaged
     * @param regions those that are damaged in the newest backup
     * @param settled as in the job
     */
    record ChoreDone(
            UUID chain,
            BackupJob.Chore chore,
            long number,
            List<Long> backups,
            List<Integer> regions,
            long settled)
            implements JobStep {
        /**
         * Damage that other work has found. It applies as the verification of a backup 0, which
         * does not exist.
         */
        public static ChoreDone damage(UUID chain, Set<Long> backups, Set<Integer> regions) {
            return new ChoreDone(
                    chain,
                    BackupJob.Chore.VERIFY,
                    0,
                    backups.stream().sorted().toList(),
                    regions.stream().sorted().toList(),
                    backups.stream().reduce(0L, Math::max));
        }
    }

    /**
     * Begins the next attempt: the volumes grow to these sizes, and only this owner may attach
     * them.
     */
    record Claimed(long follower, long attempt, String ownerProofSha256, List<Long> sizesBytes)
            implements JobStep {
        /** Ends the host's name in a worker's attachments. Those are granted only under a claim. */
        public static final String HOST_MARK = " (backup worker)";
    }

    /**
     * @param copies in the order of the job's targets
     */
    record Applied(long follower, long attempt, List<Copy> copies) implements JobStep {}

    /** Under this epoch, a volume was brought to a backup and checked. */
    record Copy(Backup backup, String digest, Epoch epoch) {}

    record Unrestorable(long follower, long attempt, Problem problem) implements JobStep {}
}
