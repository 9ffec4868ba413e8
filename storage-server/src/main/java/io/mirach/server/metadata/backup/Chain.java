package io.mirach.server.metadata.backup;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.mirach.model.RetentionGrace;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.model.backup.BackupRule;
import io.mirach.model.backup.ChainRecord;
import io.mirach.model.backup.ChainTerms;
import io.mirach.model.backup.HeldBackup;
import io.mirach.model.backup.WrappedChainKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The backups of one volume in one store.
 *
 * @param name of the volume, now or at last
 * @param described its newest record; from level 5 on
 * @param lastNumber that a backup was begun with
 * @param decided the highest number whose manifest the cluster may have written; from level 5 on
 * @param revertedAtMs when the store was found to have backups that the cluster does not remember
 * @param kept the oldest first
 * @param base what the next backup builds on
 * @param rewrite regions that the next backup writes whole
 * @param dismissed successors against which a person has kept this volume's data
 * @param expired backups whose manifests are still to be deleted
 * @param verifying the backup that somebody wants verified
 * @param owed by policies that no longer match; from level 6 on
 * @param deleted if it ended with its volume's deletion, and policies expire it; from level 6 on
 * @param unmatchedAtMs when it ended since no policy matched any more, unless a person has agreed;
 *     from level 7 on
 */
public record Chain(
        UUID id,
        String store,
        VolumeId volume,
        String name,
        String project,
        ChainTerms terms,
        Phase phase,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Described> described,
        Optional<WrappedChainKey> key,
        long lastNumber,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Long> decided,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Long> revertedAtMs,
        List<Kept> kept,
        Optional<HeldBackup> base,
        List<Integer> rewrite,
        Optional<Split> split,
        @JsonInclude(JsonInclude.Include.NON_EMPTY) List<UUID> dismissed,
        List<Long> expired,
        Optional<Long> verifying,
        Daily shares,
        Daily sweeps,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Owed> owed,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Deleted> deleted,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Long> unmatchedAtMs) {

    public Chain {
        dismissed = Objects.requireNonNullElse(dismissed, List.of());
    }

    public enum Phase {
        SCHEDULED,
        ENDED,
        /**
         * The meta group was recovered or reverted, so {@code kept} may be out of date: no
         * deletions.
         */
        FROZEN,
        REMOVING
    }

    /**
     * @param ordered whether a person asked for it
     */
    public record Kept(
            long number,
            long takenAtMs,
            long sizeBytes,
            long dataBytes,
            long addedBytes,
            long lockedUntilMs,
            boolean ordered,
            long verifiedAtMs,
            boolean damaged) {
        Kept found(long atMs, boolean unsound) {
            return new Kept(
                    number,
                    takenAtMs,
                    sizeBytes,
                    dataBytes,
                    addedBytes,
                    lockedUntilMs,
                    ordered,
                    atMs,
                    unsound);
        }
    }

    /**
     * A standby of this chain was promoted.
     *
     * @param common what it held then, which makes failing back cheap
     */
    public record Split(UUID successor, Optional<HeldBackup> common) {}

    /**
     * How often a chore was done, and when last.
     *
     * @param atMs 0 if it is ordered
     */
    public record Daily(long count, long atMs) {
        private static final long DAY_MS = 24 * 3600 * 1000;

        public boolean dueAt(long nowMs) {
            return Math.abs(nowMs - atMs) >= DAY_MS;
        }

        Daily ordered() {
            return new Daily(count, 0);
        }
    }

    /**
     * @param stored whether the store has it
     */
    public record Described(ChainRecord record, boolean stored) {}

    /**
     * How long the backups up to that number must stay if their volume is deleted.
     *
     * @param keepMs empty for ever
     */
    public record Owed(long number, Optional<Long> keepMs) {}

    /**
     * What retains the backups of a deleted volume, in place of its schedule.
     *
     * @param keepMs the longest that its policies have promised since the deletion
     * @param goneAtMs when the leader found that the volume had left the trash
     */
    public record Deleted(
            List<String> policies,
            List<BackupRule> rules,
            Optional<RetentionGrace> grace,
            long keepMs,
            Optional<Long> goneAtMs) {
        public Optional<Long> expiresFromMs() {
            return goneAtMs.map(atMs -> atMs + keepMs);
        }

        Deleted keptAtLeast(long ms) {
            return new Deleted(policies, rules, grace, Math.max(keepMs, ms), goneAtMs);
        }

        Deleted goneAt(long atMs) {
            return new Deleted(policies, rules, grace, keepMs, Optional.of(atMs));
        }
    }

    static Chain begun(UUID id, String store, Volume volume, ChainTerms terms) {
        Daily never = new Daily(0, terms.begunAtMs());
        return new Chain(
                id,
                store,
                volume.id(),
                volume.name(),
                volume.project(),
                terms,
                Phase.SCHEDULED,
                Optional.empty(),
                Optional.empty(),
                0,
                Optional.empty(),
                Optional.empty(),
                List.of(),
                Optional.empty(),
                List.of(),
                Optional.empty(),
                List.of(),
                List.of(),
                Optional.empty(),
                never,
                never,
                Optional.empty(),
                Optional.empty(),
                Optional.empty());
    }

    /**
     * A frozen chain has none: its volume may have come back in a part of the log that was lost.
     */
    public Optional<Deleted> expiry() {
        return deleted.filter(any -> phase == Phase.ENDED);
    }

    /** The numbers of the kept backups that are marked as damaged, ascending. */
    public List<Long> damaged() {
        return kept.stream().filter(Kept::damaged).map(Kept::number).toList();
    }

    public Optional<Kept> newest() {
        return kept.isEmpty() ? Optional.empty() : Optional.of(kept.get(kept.size() - 1));
    }

    /**
     * Whether its removal may have been ordered. A recovery of the meta group freezes such a chain
     * too, and then only the missing key shows it.
     */
    public boolean mayBeRemoving() {
        return phase == Phase.REMOVING
                || (phase == Phase.FROZEN && key.isEmpty() && kept.isEmpty() && lastNumber > 0);
    }

    /** Fails with NO_SUCH_BACKUP. */
    public Kept backup(long number) {
        return kept.stream()
                .filter(each -> each.number() == number)
                .findFirst()
                .orElseThrow(
                        () ->
                                Backups.missing(
                                        "backup " + number + " of " + name, "mirach backup ls"));
    }

    /** The snapshots that it needs between its backups. */
    Stream<HeldBackup> held() {
        return Stream.concat(base.stream(), split.flatMap(Split::common).stream());
    }

    /** All of a chain that can change. */
    static final class Draft {
        String name;
        Phase phase;
        Optional<Described> described;
        Optional<WrappedChainKey> key;
        long lastNumber;
        Optional<Long> decided;
        Optional<Long> revertedAtMs;
        final List<Kept> kept;
        Optional<HeldBackup> base;
        final Set<Integer> rewrite;
        Optional<Split> split;
        final Set<UUID> dismissed;
        final List<Long> expired;
        Optional<Long> verifying;
        Daily shares;
        Daily sweeps;
        Optional<Owed> owed;
        Optional<Deleted> deleted;
        Optional<Long> unmatchedAtMs;

        private Draft(Chain chain) {
            name = chain.name;
            phase = chain.phase;
            described = chain.described;
            key = chain.key;
            lastNumber = chain.lastNumber;
            decided = chain.decided;
            revertedAtMs = chain.revertedAtMs;
            kept = new ArrayList<>(chain.kept);
            base = chain.base;
            rewrite = new TreeSet<>(chain.rewrite);
            split = chain.split;
            dismissed = new TreeSet<>(chain.dismissed);
            expired = new ArrayList<>(chain.expired);
            verifying = chain.verifying;
            shares = chain.shares;
            sweeps = chain.sweeps;
            owed = chain.owed;
            deleted = chain.deleted;
            unmatchedAtMs = chain.unmatchedAtMs;
        }

        /** What is left out of {@code expired} is found by a sweep. */
        void expire(Predicate<Kept> which) {
            kept.stream()
                    .filter(which)
                    .limit(BackupRule.MAX_BACKUPS - expired.size())
                    .forEach(each -> expired.add(each.number()));
            kept.removeIf(which);
        }

        void spoil(LongPredicate numbers) {
            kept.replaceAll(
                    each ->
                            numbers.test(each.number())
                                    ? each.found(each.verifiedAtMs(), true)
                                    : each);
        }

        void remove() {
            // A frozen chain goes as a whole, with the backups that the cluster does not remember.
            if (phase == Phase.FROZEN) {
                decided = Optional.empty();
            }
            phase = Phase.REMOVING;
            key = Optional.empty();
            kept.clear();
            expired.clear();
            verifying = Optional.empty();
            sweeps = sweeps.ordered();
        }
    }

    Chain edited(Consumer<Draft> change) {
        Draft d = new Draft(this);
        change.accept(d);
        return new Chain(
                id,
                store,
                volume,
                d.name,
                project,
                terms,
                d.phase,
                d.described,
                d.key,
                d.lastNumber,
                d.decided,
                d.revertedAtMs,
                List.copyOf(d.kept),
                d.base,
                List.copyOf(d.rewrite),
                d.split,
                List.copyOf(d.dismissed),
                List.copyOf(d.expired),
                d.verifying,
                d.shares,
                d.sweeps,
                d.owed,
                d.deleted,
                d.unmatchedAtMs);
    }
}
