package io.mirach.server.chunk;

import io.mirach.model.Epoch;
import io.mirach.model.LayerId;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeKey;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.store.format.VolumeRecord;
import java.util.List;
import java.util.Optional;

/**
 * What a read is of: the head, under an attachment that has to be admitted, or a snapshot. The
 * latter needs no attachment: it never changes, so nobody can read in it what came after him, and
 * nobody writes to it.
 *
 * @param contentStays no client is told what is in blocks: then the head needs none either
 * @param keyTag of the data key that the reader of a snapshot holds
 * @param alone whether the read counts only while no other writer is admitted
 */
public record ReadTarget(
        VolumeId volume,
        Optional<Epoch> epoch,
        LayerId layer,
        boolean contentStays,
        long keyTag,
        boolean alone) {
    /** The layers to read, newest first; fails if this may not be read. */
    List<LayerId> chain(GroupTables tables, VolumeState state) {
        if (epoch.isPresent()) {
            require(checkReader(state, epoch.get()), state);
            require(tables.checkHead(state, layer), state);
            return state.chain();
        }
        if (!contentStays && keyTag != VolumeKey.tag(state.volume().key())) {
            // It would take ciphertext for data.
            throw new MirachException(
                    ErrorCode.CONFLICT, "this client lacks the data key of " + volume);
        }
        List<LayerId> chain = currentChain(tables, state);
        require(chain.isEmpty() ? ErrorCode.UNKNOWN_LAYER : ErrorCode.OK, state);
        return chain;
    }

    private ErrorCode checkReader(VolumeState state, Epoch reader) {
        return alone && !state.admission().leavesAlone(reader)
                ? ErrorCode.CONFLICT
                : state.checkReader(reader);
    }

    public boolean mayBeHead() {
        return epoch.isPresent() || contentStays;
    }

    /** Fails if it does not have these blocks. */
    void checkBlocks(VolumeState state, long firstBlock, int blockCount) {
        require(
                epoch.isPresent()
                        ? state.checkBlocks(firstBlock, blockCount)
                        : state.checkSnapshotBlocks(firstBlock, blockCount),
                state);
    }

    /**
     * Comes before all other checks: a group that slots have left is not told of later fences or
     * sizes.
     */
    void checkSlots(VolumeState state, long slotBits) {
        if (state.volume().slots().version() != 0 && !state.volume().servesAll(slotBits)) {
            require(ErrorCode.WRONG_PG, state);
        }
    }

    /** For a client that would ask a slot's former group for ever. It retries most other codes. */
    public static MirachException clientIgnoresMoves() {
        return new MirachException(
                ErrorCode.CONFLICT,
                "this client is older than Mirach 0.6.0, or has used a node that was: upgrade or restart it");
    }

    /** Fails if it ends before. */
    void checkEnd(VolumeState state, long endBlock) {
        if (epoch.isPresent()) {
            require(state.checkEnd(endBlock), state);
        }
    }

    /**
     * Whether a chain still leads to what was to be read, now that it is read. If not, the reader
     * may have been fenced and have read what its successor wrote; or a layer was merged with a
     * newer one, whose blocks a reader of the older one must not see. Or the slot has left, and its
     * blocks are being deleted.
     *
     * @param before the volume as it was when the read was allowed
     */
    boolean isStill(VolumeRecord before, List<LayerId> chain, GroupTables tables) {
        return tables.volume(volume)
                .filter(
                        state ->
                                state.volume().slotBits() == before.slotBits()
                                        && state.volume().slots().version()
                                                == before.slots().version())
                .filter(state -> epoch.isEmpty() || checkReader(state, epoch.get()) == ErrorCode.OK)
                .filter(state -> chain.equals(currentChain(tables, state)))
                .isPresent();
    }

    private List<LayerId> currentChain(GroupTables tables, VolumeState state) {
        boolean isHead = contentStays && state.volume().head().equals(layer);
        return epoch.isPresent() || isHead
                ? state.chain()
                : tables.snapshotChain(state, layer).orElse(List.of());
    }

    /** The volume's state; fails if the placement group does not have it. */
    VolumeState state(GroupTables tables) {
        return tables.volume(volume)
                .orElseThrow(
                        () ->
                                new MirachException(
                                        ErrorCode.NO_SUCH_VOLUME,
                                        volume + " is not in this placement group"));
    }

    private static void require(ErrorCode code, VolumeState state) {
        if (code != ErrorCode.OK) {
            throw new MirachException(code, "refused by " + state.volume().volume());
        }
    }
}
