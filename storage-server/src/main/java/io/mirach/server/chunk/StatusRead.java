package io.mirach.server.chunk;

import io.mirach.model.BlockRange;
import io.mirach.model.LayerId;
import io.mirach.model.SlotBits;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.data.BlockStatusReply;
import io.mirach.protocol.data.BlockStatusRequest;
import io.mirach.server.store.ChunkStore;
import io.mirach.server.store.read.AllocatedRuns;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Finds what is allocated of a range, or what differs from a snapshot there. */
public record StatusRead(ReadTarget target, BlockStatusRequest request)
        implements TargetRead<BlockStatusReply> {
    @Override
    public Optional<BlockStatusReply> run(ChunkStateMachine machine) {
        long token = TargetRead.copyToken(machine);
        GroupTables tables = machine.tables();
        VolumeState state = target.state(tables);
        if (request.slotBits().isEmpty() && state.volume().slots().version() != 0) {
            throw ReadTarget.clientIgnoresMoves();
        }
        target.checkSlots(state, request.slotBits().orElse(SlotBits.ALL));
        List<LayerId> chain = target.chain(tables, state);
        List<LayerId> baseChain = baseChain(tables);
        target.checkEnd(state, request.range().endBlock());
        BlockStatusReply reply = find(machine.store(), state, chain, baseChain);
        GroupTables now = machine.tablesAfterRead();
        return target.isStill(state.volume(), chain, now)
                        && baseChain(now).equals(baseChain)
                        && !TargetRead.wasCopiedTo(machine, token)
                ? Optional.of(reply)
                : Optional.empty();
    }

    private List<LayerId> baseChain(GroupTables tables) {
        return request.base().map(tables::chainOfSnapshot).orElse(List.of());
    }

    private BlockStatusReply find(
            ChunkStore store, VolumeState state, List<LayerId> chain, List<LayerId> baseChain) {
        int maxRuns = Math.min(request.maxRuns(), BlockStatusReply.MAX_RUNS);
        if (maxRuns < 1) {
            throw new MirachException(ErrorCode.INVALID_ARGUMENT, "at most " + maxRuns + " runs");
        }
        BlockRange range = request.range();
        int blocksPerExtent = state.volume().blocksPerExtent();
        AllocatedRuns runs =
                request.base().isEmpty()
                        ? store.allocated(chain, blocksPerExtent, range, maxRuns)
                        : store.held(apart(chain, baseChain), blocksPerExtent, range, maxRuns);
        BlockStatusReply all = new BlockStatusReply(runs.coveredEndBlock(), runs.runs());
        return state.volume().slots().version() == 0
                ? all
                : ofNamedSlots(all, blocksPerExtent, maxRuns);
    }

    /** The layers may also hold slots that are arriving, or have left. */
    private BlockStatusReply ofNamedSlots(BlockStatusReply all, int blocksPerExtent, int maxRuns) {
        List<BlockRange> named = new ArrayList<>();
        for (BlockRange run : all.allocated()) {
            for (long from = run.firstBlock(), end; from < run.endBlock(); from = end) {
                long extent = from / blocksPerExtent;
                end = Math.min(run.endBlock(), (extent + 1) * blocksPerExtent);
                if ((request.slotBits().orElse(SlotBits.ALL) & SlotBits.ofExtent(extent)) != 0) {
                    named.add(new BlockRange(from, end - from));
                }
            }
        }
        return BlockStatusReply.merge(
                request.range(),
                maxRuns,
                List.of(new BlockStatusReply(all.coveredEndBlock(), named)));
    }

    /**
     * The layers that only one of two versions rests on: what none of them holds, both read alike.
     * Merging takes nothing out of them that differs, as long as both versions have their names.
     */
    private static Set<LayerId> apart(List<LayerId> one, List<LayerId> other) {
        Set<LayerId> apart = new LinkedHashSet<>(one);
        for (LayerId layer : other) {
            if (!apart.remove(layer)) {
                apart.add(layer);
            }
        }
        return apart;
    }
}
