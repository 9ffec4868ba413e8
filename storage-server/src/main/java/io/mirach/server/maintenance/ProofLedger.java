package io.mirach.server.maintenance;

import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Proof;
import io.mirach.model.Proofs;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.cluster.MetaGroup;
import io.mirach.server.metadata.GroupCommand;
import io.mirach.server.metadata.MetaCommand;
import io.mirach.server.metadata.MetaReply;
import io.mirach.server.metadata.MetaState;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Keeps the cursors of comparisons in the map. Callers pass a group as it was when their comparison
 * began or resumed, so a cursor from before a rebuild is refused. Thread-safe; never blocks.
 */
public final class ProofLedger {
    private final Supplier<MetaState> state;
    private final BooleanSupplier leads;
    private final Function<MetaCommand, CompletableFuture<MetaReply>> metaLog;

    public ProofLedger(MetaGroup meta) {
        this(meta::state, meta::leads, meta::propose);
    }

    ProofLedger(
            Supplier<MetaState> state,
            BooleanSupplier leads,
            Function<MetaCommand, CompletableFuture<MetaReply>> metaLog) {
        this.state = state;
        this.leads = leads;
        this.metaLog = metaLog;
    }

    /** Whether this node still leads, and none of the group's replicas was rebuilt since. */
    boolean isCurrent(PlacementGroup group) {
        return leads.getAsBoolean()
                && state.get()
                        .image()
                        .map(image -> image.placementGroups().get(group.id()))
                        .filter(now -> now.raftGroupId().equals(group.raftGroupId()))
                        .filter(now -> Proofs.of(now).generation() == Proofs.of(group).generation())
                        .isPresent();
    }

    int level() {
        return state.get().level().inForce();
    }

    void requireCurrent(PlacementGroup group) {
        if (!isCurrent(group)) {
            throw new MirachException(
                    ErrorCode.NOT_READY,
                    "a replica of "
                            + group.id()
                            + " was rebuilt meanwhile, or the metadata leader changed");
        }
    }

    CompletableFuture<Void> rebuilt(PlacementGroupId group, UUID raftGroupId, UUID dataDir) {
        return log(new GroupCommand.ReplicaRebuilt(group, raftGroupId, dataDir));
    }

    CompletableFuture<Void> save(PlacementGroup group, Proof proof) {
        return note(group, proof, false);
    }

    CompletableFuture<Void> end(PlacementGroup group, Proof proof) {
        return note(group, proof, true);
    }

    private CompletableFuture<Void> note(PlacementGroup group, Proof proof, boolean ended) {
        return log(
                new GroupCommand.NoteProof(
                        group.id(),
                        group.raftGroupId(),
                        Proofs.of(group).generation(),
                        proof,
                        ended));
    }

    private CompletableFuture<Void> log(MetaCommand command) {
        return metaLog.apply(command).thenAccept(MetaReply::orThrow);
    }
}
