package io.mirach.model;

import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * The comparisons of a placement group that have begun and not ended.
 *
 * @param generation grows whenever a replica is rebuilt; what was found in an earlier one is not
 *     stored
 */
public record Proofs(long generation, List<Proof> all) {
    public static final Proofs NONE = new Proofs(0, List.of());

    public Proofs {
        all = List.copyOf(all);
    }

    public static Proofs of(PlacementGroup group) {
        return group.proofs().orElse(NONE);
    }

    /** The scrub or verification of the group's present members. */
    public static Optional<Proof> ofMembers(PlacementGroup group, Proof.Kind kind) {
        return of(group)
                .find(kind, group.replicaSet().replicas().stream().map(Replica::dataDir).toList());
    }

    /** It stays until it is complete and its replica votes. */
    public Optional<Proof> certification(UUID dataDir) {
        return find(Proof.Kind.CERTIFICATION, List.of(dataDir));
    }

    private Optional<Proof> find(Proof.Kind kind, List<UUID> dataDirs) {
        return all.stream()
                .filter(proof -> proof.kind() == kind && proof.dataDirs().equals(dataDirs))
                .findFirst();
    }

    /** Whether a replica is new, and not all of its blocks have been compared. */
    public boolean unproven(UUID dataDir) {
        return !all.isEmpty()
                && certification(dataDir).filter(proof -> !proof.complete()).isPresent();
    }

    public Proofs with(Proof proof) {
        return new Proofs(
                generation, Stream.concat(without(proof).all.stream(), Stream.of(proof)).toList());
    }

    public Proofs without(Proof proof) {
        return new Proofs(generation, all.stream().filter(each -> !proof.replaces(each)).toList());
    }

    /** The data dir has a new replica: what was proven of the former one is void. */
    public Proofs rebuilt(UUID dataDir) {
        return new Proofs(
                        generation + 1,
                        all.stream().filter(proof -> !proof.dataDirs().contains(dataDir)).toList())
                .with(Proof.ofNewReplica(dataDir));
    }

    /** All cursors are void: any replica may have been rebuilt without the map's knowledge. */
    public Proofs begunAnew() {
        return new Proofs(
                generation + 1,
                all.stream()
                        .filter(proof -> proof.kind() == Proof.Kind.CERTIFICATION)
                        .map(proof -> proof.at(Proof.Cursor.START))
                        .toList());
    }
}
