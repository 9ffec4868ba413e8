package io.mirach.server.metadata.backup;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.mirach.model.SnapshotSchedule;
import io.mirach.model.VolumeId;
import io.mirach.model.backup.Backup;
import io.mirach.model.backup.HeldBackup;
import io.mirach.model.backup.Problem;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Volumes that a worker fills from backups: once for a restore, again and again for a standby.
 * Nobody else can use them meanwhile.
 *
 * @param claim who may attach them
 * @param promotion present if they get chains of their own when they open
 * @param problem why a restore has failed
 */
public record Follower(
        long id,
        String store,
        boolean standby,
        Phase phase,
        long attempt,
        Optional<Claim> claim,
        List<Member> members,
        Optional<Promotion> promotion,
        Optional<Problem> problem) {

    public enum Phase {
        FOLLOWING,
        FENCING,
        ROLLING_BACK,
        SHRINKING,
        /** Restores and stopped standbys are remembered. */
        OVER,
        /** The meta group was recovered: the volumes may have been opened and written since. */
        SUSPENDED
    }

    public record Claim(String worker, String ownerProofSha256) {}

    /**
     * @param seed of the chains' ids
     * @param awaitsKeys present if volumes without a key get chains too; from level 5 on
     */
    public record Promotion(
            long atMs,
            UUID seed,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Boolean> awaitsKeys) {}

    /**
     * @param name and project of the volume when it began to follow
     * @param snapshots its schedule of them, which rests meanwhile
     * @param coming what was checked, while its snapshot is being taken
     * @param inherited the tags that it had from its source when it was tracked; from level 6 on
     */
    public record Member(
            VolumeId volume,
            String name,
            String project,
            Optional<SnapshotSchedule> snapshots,
            Content content,
            Optional<Content> coming,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Map<String, String>> inherited) {
        Member with(Content next, Optional<Content> nextComing) {
            return new Member(volume, name, project, snapshots, next, nextComing, inherited);
        }

        Member inheriting(Map<String, String> tags) {
            return new Member(volume, name, project, snapshots, content, coming, Optional.of(tags));
        }

        Stream<Long> held() {
            return Stream.concat(content.held(), coming.stream().flatMap(Content::held));
        }
    }

    /**
     * @param backup the one that it holds, if checked; else the first to apply
     * @param base what later backups can be applied to
     * @param fallback a snapshot to go back to while nothing is checked
     */
    public record Content(
            Backup backup, boolean checked, Optional<HeldBackup> base, Optional<Long> fallback) {
        /** The snapshot that the volume opens with; empty if it holds nothing whole. */
        public Optional<Long> whole() {
            return checked ? base.map(HeldBackup::snapshot) : fallback;
        }

        private Stream<Long> held() {
            return Stream.concat(base.map(HeldBackup::snapshot).stream(), fallback.stream());
        }
    }

    public List<VolumeId> volumes() {
        return members.stream().map(Member::volume).toList();
    }

    public boolean checked() {
        return members.stream().allMatch(member -> member.content().checked());
    }

    /**
     * Whether a recovery withdraws its promotion, and its volumes keep their own tags. Entries
     * about other standbys keep the effect that they have below level 6.
     */
    public boolean tracked() {
        return members.stream().allMatch(member -> member.inherited().isPresent());
    }

    public boolean opening() {
        return switch (phase) {
            case FOLLOWING, OVER, SUSPENDED -> false;
            case FENCING, ROLLING_BACK, SHRINKING -> true;
        };
    }

    public boolean sealing() {
        return members.stream().anyMatch(member -> member.coming().isPresent());
    }

    public List<Backup> backups() {
        return members.stream().map(member -> member.content().backup()).toList();
    }

    public List<Long> numbers() {
        return members.stream().map(member -> member.content().backup().id().number()).toList();
    }

    Follower rememberedAs(long other) {
        return new Follower(
                other,
                store,
                standby,
                Phase.OVER,
                attempt,
                Optional.empty(),
                members,
                promotion,
                problem);
    }

    Follower with(List<Member> next) {
        return new Follower(id, store, standby, phase, attempt, claim, next, promotion, problem);
    }

    /** Jobs that were given before are refused from now on. */
    Follower claimed(Optional<Claim> next) {
        return new Follower(
                id, store, standby, phase, attempt + 1, next, members, promotion, problem);
    }

    Follower in(Phase next) {
        return new Follower(
                id, store, standby, next, attempt, Optional.empty(), members, promotion, problem);
    }

    /** As before it was told to end. */
    Follower resumed() {
        return ending(Optional.empty(), Optional.empty()).in(Phase.FOLLOWING);
    }

    Follower ending(Optional<Promotion> promoted, Optional<Problem> failure) {
        return new Follower(
                id,
                store,
                standby,
                Phase.FENCING,
                attempt,
                Optional.empty(),
                members,
                promoted,
                failure);
    }
}
