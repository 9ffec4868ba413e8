package io.mirach.server.metadata;

import io.mirach.model.ClusterImage;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** What follows a recovery of the meta group. */
public sealed interface RecoveryCommand extends MetaCommand {
    /**
     * Brings the map up to what the placement groups hold of one volume. Parents come before their
     * clones. No change once the stock is taken.
     *
     * @param slotBits of each group that holds it, the slots that are its own
     * @param held what these groups say, without repetitions
     */
    record AdoptVolume(VolumeId volume, Map<PlacementGroupId, Long> slotBits, List<HeldVolume> held)
            implements RecoveryCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return state.recovery()
                    .filter(recovery -> !recovery.stockTaken())
                    .map(recovery -> new Adoption(image, recovery, this).applyTo(state))
                    .orElseGet(() -> MetaTransition.unchanged(state));
        }
    }

    /** All volumes are adopted. */
    record StockTaken() implements RecoveryCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return MetaTransition.unchanged(
                    state.recovery()
                            .map(
                                    r ->
                                            state.with(
                                                    new MetaRecovery(
                                                            r.survivor(),
                                                            r.atMs(),
                                                            true,
                                                            r.checkedAtMs(),
                                                            r.findings(),
                                                            r.diskKeyInDoubt())))
                            .orElse(state));
        }
    }

    /** An administrator has checked what was found. */
    record RecoveryChecked(long atMs) implements RecoveryCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            if (state.recovery().isEmpty()) {
                return MetaTransition.refuse(
                        state,
                        ErrorCode.CONFLICT,
                        "the metadata group was never recovered",
                        "mirach status");
            }
            MetaRecovery last = state.recovery().get();
            return last.stockTaken()
                    ? MetaTransition.unchanged(
                            state.with(
                                    new MetaRecovery(
                                            last.survivor(),
                                            last.atMs(),
                                            true,
                                            Optional.of(atMs),
                                            Map.of(),
                                            last.diskKeyInDoubt())))
                    : MetaTransition.refuse(
                            state,
                            ErrorCode.CONFLICT,
                            "the placement groups have yet to say what they hold",
                            "mirach status");
        }
    }
}
