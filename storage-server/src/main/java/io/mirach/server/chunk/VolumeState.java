package io.mirach.server.chunk;

import io.mirach.model.Block;
import io.mirach.model.Epoch;
import io.mirach.model.LayerId;
import io.mirach.model.Slot;
import io.mirach.model.Volume;
import io.mirach.protocol.ErrorCode;
import io.mirach.server.store.format.AdmissionRecord;
import io.mirach.server.store.format.SnapshotRecord;
import io.mirach.server.store.format.VolumeRecord;
import java.util.Map;

/**
 * A volume with all that a request is checked against. Immutable.
 *
 * @param chain the head and its older layers, newest first
 */
public record VolumeState(
        VolumeRecord volume, AdmissionRecord admission, LayerChain chain, VolumeLayers layers) {
    /** Without layers. */
    static VolumeState of(VolumeRecord volume) {
        return new VolumeState(
                volume,
                AdmissionRecord.none(volume.volume()),
                LayerChain.NONE,
                VolumeLayers.none(volume.volume()));
    }

    /** The layer of each snapshot, by id; a copy. */
    Map<Long, LayerId> snapshots() {
        return layers.snapshots();
    }

    VolumeState with(VolumeRecord next) {
        return new VolumeState(next, admission, chain, layers);
    }

    VolumeState with(AdmissionRecord next) {
        return new VolumeState(volume, next, chain, layers);
    }

    VolumeState with(LayerChain next) {
        return new VolumeState(volume, admission, next, layers);
    }

    VolumeState with(VolumeLayers next) {
        return new VolumeState(volume, admission, chain, next);
    }

    VolumeState withSnapshot(SnapshotRecord snapshot) {
        return with(layers.with(snapshot));
    }

    ErrorCode checkWriter(Epoch epoch) {
        if (admission.admitsWrites(epoch)) {
            return ErrorCode.OK;
        }
        return admission.admitsReads(epoch) ? ErrorCode.READ_ONLY : ErrorCode.FENCED;
    }

    ErrorCode checkReader(Epoch epoch) {
        return admission.admitsReads(epoch) ? ErrorCode.OK : ErrorCode.FENCED;
    }

    /** Whether a byte range lies in the volume, in one extent, and in the slot that was named. */
    ErrorCode checkRange(Slot slot, long offsetBytes, long lengthBytes) {
        if (offsetBytes < 0 || lengthBytes <= 0 || offsetBytes > volume.sizeBytes() - lengthBytes) {
            return ErrorCode.OUT_OF_RANGE;
        }
        long extent = offsetBytes / volume.extentBytes();
        if (extent != (offsetBytes + lengthBytes - 1) / volume.extentBytes()) {
            return ErrorCode.OUT_OF_RANGE;
        }
        return Slot.ofExtent(extent).equals(slot) ? ErrorCode.OK : ErrorCode.INVALID_ARGUMENT;
    }

    /** Whether a run of blocks lies in the volume and in one extent that is served here. */
    ErrorCode checkBlocks(long firstBlock, int blockCount) {
        return checkBlocks(firstBlock, blockCount, volume.sizeBytes());
    }

    /** The same for a snapshot: it may be larger than the volume is now, and its reader knows. */
    ErrorCode checkSnapshotBlocks(long firstBlock, int blockCount) {
        return checkBlocks(firstBlock, blockCount, Volume.MAX_SIZE_BYTES);
    }

    private ErrorCode checkBlocks(long firstBlock, int blockCount, long sizeBytes) {
        if (firstBlock < 0
                || blockCount <= 0
                || firstBlock > sizeBytes / Block.BYTES - blockCount) {
            return ErrorCode.OUT_OF_RANGE;
        }
        long extent = firstBlock / volume.blocksPerExtent();
        if (extent != (firstBlock + blockCount - 1) / volume.blocksPerExtent()) {
            return ErrorCode.OUT_OF_RANGE;
        }
        return volume.serves(Slot.ofExtent(extent)) ? ErrorCode.OK : ErrorCode.WRONG_PG;
    }

    ErrorCode checkEnd(long endBlock) {
        return endBlock <= volume.sizeBytes() / Block.BYTES ? ErrorCode.OK : ErrorCode.OUT_OF_RANGE;
    }
}
