package io.mirach.server.recovery;

import io.mirach.model.ClusterImage;
import io.mirach.model.Replica;
import io.mirach.model.trust.AuditEvent;
import io.mirach.model.trust.Caller;
import io.mirach.model.trust.Trust;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.metadata.MetaGeneration;
import io.mirach.server.metadata.MetaRebuild;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * What the nodes have left of the meta group, and whether one of them may recover it. Pure.
 *
 * @param self the node that has the order; it is among those that answered
 * @param silent why the others did not answer
 */
public record Survivors(
        String self, Map<String, Remains> answers, Map<String, MirachException> silent) {
    /** For a group that has a quorum, and may yet refuse to elect. */
    public static final String IF_RESTORED =
            "if it has no leader after a minute, stop the node whose log says 'gone back in time',"
                    + " and retry";

    // As Raft compares logs.
    private static final Comparator<Remains.Copy> BY_LOG =
            Comparator.<Remains.Copy>comparingLong(copy -> copy.last().term())
                    .thenComparing(Remains.Copy::last);

    /** The newest that any node has. */
    public ClusterImage topology() {
        return answers.values().stream()
                .map(Remains::topology)
                .max(Comparator.comparingLong(ClusterImage::version))
                .orElseThrow();
    }

    private UUID metaGroupId() {
        return Objects.requireNonNull(answers.get(self)).metaGroupId();
    }

    private List<Remains.Copy> copies() {
        return answers.values().stream()
                .filter(node -> node.metaGroupId().equals(metaGroupId()))
                .flatMap(node -> node.replicas().stream())
                .toList();
    }

    /** Of equal ones, this node's. */
    private Optional<Remains.Copy> newest() {
        return copies().stream()
                .filter(Remains.Copy::isUsable)
                .max(BY_LOG.thenComparing(copy -> copy.replica().node().equals(self)));
    }

    /** By the members that the newest log names. */
    public boolean haveMajority() {
        // A candidate that knows of a commit ignores the vote of an empty log.
        boolean committed = copies().stream().anyMatch(copy -> copy.status().commitIndex() >= 0);
        List<Remains.Copy> voting =
                copies().stream()
                        .filter(Remains.Copy::votes)
                        .filter(copy -> !committed || copy.last().index() >= 0)
                        .toList();
        Set<UUID> voters =
                voting.stream()
                        .max(BY_LOG)
                        .map(copy -> copy.status().members().voters())
                        .orElse(Set.of());
        return 2 * voting.stream().filter(copy -> voters.contains(copy.replica().dataDir())).count()
                > voters.size();
    }

    /** Fails unless this node may recover the meta group; returns its replica. */
    public Replica requireSurvivor() {
        answers.forEach(
                (node, remains) -> {
                    if (MetaGeneration.of(remains.metaGroupId())
                            > MetaGeneration.of(metaGroupId())) {
                        throw new MirachException(
                                        ErrorCode.CONFLICT,
                                        "the metadata group was recovered already: node '"
                                                + node
                                                + "' follows the new one")
                                .withRemedy("mirach status");
                    }
                });
        if (haveMajority()) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            "the metadata group has a quorum, so nothing needs to be lost")
                    .withRemedy("mirach status; " + IF_RESTORED);
        }
        silent.forEach(
                (node, why) -> {
                    if (why.code() == ErrorCode.UNSUPPORTED_VERSION) {
                        throw new MirachException(
                                        ErrorCode.UNSUPPORTED_VERSION,
                                        "node '" + node + "' runs an older release")
                                .withRemedy("install this release on all nodes that are left");
                    }
                });
        Replica newest =
                newest().map(Remains.Copy::replica)
                        .orElseThrow(
                                () ->
                                        new MirachException(
                                                        ErrorCode.NOT_ENOUGH_NODES,
                                                        "no replica of the metadata group can be used: "
                                                                + String.join("; ", described()))
                                                .withRemedy(
                                                        "bring back a member of the metadata group, or its disk"));
        if (!newest.node().equals(self)) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            "node '"
                                    + newest.node()
                                    + "' has the newest replica of the metadata group")
                    .withRemedy("on that node: mirach cluster recover --dry-run");
        }
        return newest;
    }

    /** Fails as {@link #requireSurvivor}. */
    public MetaRebuild rebuild(Caller caller, String action, long nowMs, int level) {
        Replica survivor = requireSurvivor();
        Optional<Trust> trust =
                answers.values().stream()
                        .flatMap(node -> node.trust().stream())
                        .max(Comparator.comparingLong(Trust::version));
        UUID next =
                MetaGeneration.next(
                        metaGroupId(),
                        Math.max(topology().version(), trust.map(Trust::version).orElse(0L)),
                        nowMs);
        String detail =
                "the metadata group goes on from entry "
                        + newest().orElseThrow().last().index()
                        + " on "
                        + self
                        + "; later configuration changes and their records are lost";
        return new MetaRebuild(
                next,
                survivor,
                topology(),
                trust,
                AuditEvent.of(caller, action, detail, ErrorCode.OK.name(), nowMs),
                Optional.of(level));
    }

    /** A line for each replica, each member without one, and each node that did not answer. */
    public List<String> described() {
        List<String> lines = new ArrayList<>();
        for (Remains.Copy copy : copies()) {
            String reach =
                    (copy.votes() ? "has the log" : "is quarantined, but readable")
                            + " up to entry "
                            + copy.last().index()
                            + " of term "
                            + copy.last().term();
            lines.add(copy.replica().node() + ": " + copy.damage().orElse(reach));
        }
        for (Replica member : topology().metaReplicas().replicas()) {
            Remains remains = answers.get(member.node());
            if (remains != null && remains.replicas().isEmpty()) {
                lines.add(member.node() + ": runs, but no open data dir has its replica");
            }
        }
        silent.forEach((node, why) -> lines.add(node + ": no answer (" + why.getMessage() + ")"));
        return lines.stream().sorted().toList();
    }
}
