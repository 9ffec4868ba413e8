package io.mirach.admin.backup.work;

import io.mirach.model.backup.ChainRecord;
import io.mirach.model.backup.ChainTerms;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A chain that a volume's name may stand for. The same rules choose among a cluster's own chains
 * and among those in a store.
 *
 * @param name the volume's last one
 * @param newestAtMs the time of its newest backup
 * @param record empty for a chain that was written below level 5
 */
public record Candidate(
        UUID chain,
        String name,
        String project,
        ChainTerms terms,
        long newestAtMs,
        Optional<ChainRecord> record) {
    // So many fit into a problem's message.
    private static final int MAX_LISTED = 6;

    /** With a backup at that time, unless it has a later one. */
    public Candidate lastingUntil(long atMs) {
        return new Candidate(chain, name, project, terms, Math.max(newestAtMs, atMs), record);
    }

    /**
     * The chains of the volume that had the name last, the current one first. Fails with CONFLICT
     * unless exactly one is current.
     *
     * @param all the chains with backups that began until that time; other names may be among them
     */
    public static List<Candidate> choose(String name, long untilMs, List<Candidate> all) {
        List<Candidate> named =
                all.stream()
                        .filter(each -> each.name.equals(name))
                        .sorted(Comparator.comparingLong(Candidate::begunAtMs).reversed())
                        .toList();
        if (named.isEmpty()) {
            return named;
        }
        List<Candidate> current =
                named.stream()
                        .filter(each -> named.stream().noneMatch(other -> other.supersedes(each)))
                        .toList();
        if (current.size() != 1) {
            throw ambiguous(name, current.isEmpty() ? named : current);
        }
        Candidate chosen = current.get(0);
        List<Candidate> namedThen =
                all.stream()
                        .filter(
                                other ->
                                        !chosen.mayBeSameVolume(other)
                                                && other.nameAt(untilMs).equals(name))
                        .filter(
                                other ->
                                        !other.name.equals(name)
                                                || !chosen.nameAt(untilMs).equals(name))
                        .toList();
        if (!namedThen.isEmpty()) {
            throw ambiguous(name, Stream.concat(Stream.of(chosen), namedThen.stream()).toList());
        }
        return Stream.concat(Stream.of(chosen), named.stream().filter(chosen::mayBeSameVolume))
                .distinct()
                .toList();
    }

    public long begunAtMs() {
        return terms.begunAtMs();
    }

    private String nameAt(long timeMs) {
        return record.map(own -> own.nameAt(timeMs)).orElse(name);
    }

    public boolean continues(UUID other) {
        return terms.origin().filter(origin -> origin.chain().equals(other)).isPresent()
                || record.filter(own -> own.lineage().predecessors().contains(other)).isPresent();
    }

    public boolean isSameVolume(Candidate other) {
        return chain.equals(other.chain)
                || continues(other.chain)
                || other.continues(chain)
                || shares(other, ChainRecord.Lineage::volume);
    }

    private boolean mayBeSameVolume(Candidate other) {
        return record.isEmpty() || other.record.isEmpty() || isSameVolume(other);
    }

    public boolean isSameCluster(Candidate other) {
        return shares(other, ChainRecord.Lineage::cluster);
    }

    private boolean shares(Candidate other, Function<ChainRecord.Lineage, UUID> id) {
        return record.isPresent()
                && record.map(ChainRecord::lineage)
                        .map(id)
                        .equals(other.record.map(ChainRecord::lineage).map(id));
    }

    /** Whether the other chain has had no backup since this one began. */
    public boolean beganAfter(Candidate other) {
        return begunAtMs() > other.begunAtMs() && begunAtMs() >= other.newestAtMs;
    }

    private boolean hasEnded() {
        return record.flatMap(own -> own.status().end()).isPresent();
    }

    /** A failback settles a split brain. */
    private boolean failedBackTo(Candidate other) {
        return record.flatMap(own -> own.status().follows())
                .filter(followed -> followed.equals(other.chain) || other.continues(followed))
                .isPresent();
    }

    private boolean supersedes(Candidate other) {
        if (chain.equals(other.chain) || other.continues(chain) || failedBackTo(other)) {
            return false;
        }
        if (other.failedBackTo(this)) {
            return true;
        }
        if (continues(other.chain)) {
            // A reverted or cloned cluster can continue the earlier chain.
            return beganAfter(other) || (isSameCluster(other) && other.hasEnded());
        }
        if (!project.equals(other.project) && !isSameVolume(other)) {
            return false;
        }
        if (record.isEmpty() || other.record.isEmpty()) {
            return beganAfter(other);
        }
        if (isSameVolume(other)) {
            return beganAfter(other) && (isSameCluster(other) || other.hasEnded());
        }
        return isSameCluster(other)
                ? tookNameFrom(other)
                : beganAfter(other)
                        && record.get().lineage().restoredFrom().equals(Optional.of(other.chain));
    }

    /** In one cluster, only one volume has a name at a time. */
    private boolean tookNameFrom(Candidate other) {
        ChainRecord own = record.orElseThrow();
        ChainRecord its = other.record.orElseThrow();
        if (own.status().named()) {
            return own.namedAtMs() > its.namedAtMs();
        }
        if (its.status().named()) {
            return false;
        }
        if (own.namedAtMs() > 0 && its.namedAtMs() > 0) {
            return own.namedAtMs() > its.namedAtMs();
        }
        return own.formerNames().isEmpty() && its.formerNames().isEmpty() && beganAfter(other);
    }

    /** For a user who got this chain by its name. */
    public List<String> warnings(List<Candidate> all) {
        List<String> warnings = new ArrayList<>();
        if (record.filter(own -> !own.status().named()).isPresent()) {
            warnings.add("this is a backup of a volume '" + name + "' that was deleted or moved");
        }
        List<Candidate> others =
                all.stream()
                        .filter(other -> !other.chain.equals(chain) && other.mentions(name))
                        .toList();
        if (!others.isEmpty()) {
            warnings.add(
                    "to restore another history of '"
                            + name
                            + "', name its chain: "
                            + listed(others));
        }
        return warnings;
    }

    public boolean mentions(String wanted) {
        return name.equals(wanted) || record.filter(own -> own.mentions(wanted)).isPresent();
    }

    public static MirachException ambiguous(String name, List<Candidate> candidates) {
        return new MirachException(
                        ErrorCode.CONFLICT,
                        "several chains have backups of '" + name + "': " + listed(candidates))
                .withRemedy("give the chain's id in place of the volume's name");
    }

    /** Adds the chains that have or had the name to the reason why no backup was found. */
    public static MirachException notFound(String reason, List<Candidate> candidates) {
        return candidates.isEmpty()
                ? new MirachException(ErrorCode.NO_SUCH_BACKUP, reason)
                        .withRemedy("mirach backup ls")
                : new MirachException(
                                ErrorCode.NO_SUCH_BACKUP,
                                reason
                                        + "; these chains have or had that name: "
                                        + listed(candidates))
                        .withRemedy(
                                "give a chain's id; 'mirach backup ls STORE/CHAIN' lists its backups");
    }

    private static String listed(List<Candidate> candidates) {
        return candidates.stream()
                        .sorted(Comparator.comparingLong(Candidate::begunAtMs).reversed())
                        .limit(MAX_LISTED)
                        .map(
                                each ->
                                        "%s (volume %s, project %s, begun %s)"
                                                .formatted(
                                                        each.chain,
                                                        each.name,
                                                        each.project,
                                                        Instant.ofEpochMilli(each.begunAtMs())))
                        .collect(Collectors.joining(", "))
                + (candidates.size() > MAX_LISTED
                        ? " and " + (candidates.size() - MAX_LISTED) + " more"
                        : "");
    }
}
