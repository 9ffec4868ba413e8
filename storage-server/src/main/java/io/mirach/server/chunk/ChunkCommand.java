package io.mirach.server.chunk;

import io.mirach.model.Base;
import io.mirach.model.Epoch;
import io.mirach.model.LayerId;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeKey;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.data.WriteIdentity;
import io.mirach.server.store.format.LayerWork;
import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** What a placement group's log holds. */
sealed interface ChunkCommand {
    /** A replica's state, while an entry is applied to it. */
    interface Target {
        ErrorCode write(Write command);

        ErrorCode zero(Zero command);

        ErrorCode takeDigest(DigestOrder order);

        ErrorCode moveSlots(SlotCommand command);

        TableChanges tables();

        LayerChanges layers();
    }

    /** Changes the state, or says why not; alike on all replicas. */
    ErrorCode apply(Target to);

    /**
     * Writes bytes within one extent.
     *
     * @param crcs CRC32C of each touched block's covered part
     * @param data borrowed: lives as long as the command that it was decoded from
     */
    record Write(
            WriteIdentity identity, long offsetBytes, boolean keepZeroes, int[] crcs, ByteBuf data)
            implements ChunkCommand {
        @Override
        public ErrorCode apply(Target to) {
            return to.write(this);
        }
    }

    /** Zeroes bytes within one extent. */
    record Zero(WriteIdentity identity, long offsetBytes, int lengthBytes) implements ChunkCommand {
        @Override
        public ErrorCode apply(Target to) {
            return to.zero(this);
        }
    }

    /**
     * Makes a volume known.
     *
     * @param parent of a clone: the snapshot of another volume that the head rests on
     * @param base what the head rests on in a group that missed a rollback before it
     */
    record OpenVolume(
            VolumeId volume,
            LayerId head,
            int extentBytes,
            long sizeBytes,
            long slotBits,
            Optional<Long> parent,
            Optional<Base> base,
            Optional<VolumeKey> key)
            implements ChunkCommand {
        @Override
        public ErrorCode apply(Target to) {
            return to.tables().open(this);
        }
    }

    /** Forgets a volume, with its layers and blocks. */
    record DropVolume(VolumeId volume) implements ChunkCommand {
        @Override
        public ErrorCode apply(Target to) {
            return to.tables().drop(this);
        }
    }

    /** Replaces the set of admitted epochs. */
    record Admit(VolumeId volume, long version, List<Epoch> readWrite, List<Epoch> readOnly)
            implements ChunkCommand {
        @Override
        public ErrorCode apply(Target to) {
            return to.tables().admit(this);
        }
    }

    /**
     * Seals the head, keeps it as a snapshot, and opens a new head above it.
     *
     * @param sealed the layer that is the head so far
     * @param base what the new head rests on if that is not the sealed layer
     */
    record SealLayer(
            VolumeId volume, LayerId sealed, LayerId newHead, long snapshotId, Optional<Base> base)
            implements ChunkCommand {
        @Override
        public ErrorCode apply(Target to) {
            return to.tables().seal(this);
        }
    }

    /**
     * Gives a volume another size.
     *
     * @param version of the size; one that is not newer than the size in force changes nothing
     */
    record ResizeVolume(VolumeId volume, long version, long sizeBytes) implements ChunkCommand {
        @Override
        public ErrorCode apply(Target to) {
            return to.tables().resize(this);
        }
    }

    /**
     * Forgets the volume's snapshots up to an id.
     *
     * @param kept those among them that stay
     */
    record KeepSnapshots(VolumeId volume, long through, Set<Long> kept) implements ChunkCommand {
        public KeepSnapshots {
            kept = Set.copyOf(kept);
        }

        @Override
        public ErrorCode apply(Target to) {
            return to.tables().keep(this);
        }
    }

    /**
     * Has replicas hash what they hold once this entry is applied. Changes nothing.
     *
     * @param order empty for a digest of the whole state, which only logs from below level 4 have.
     *     Nobody waits for that any more
     */
    record TakeDigest(Optional<DigestOrder> order) implements ChunkCommand {
        @Override
        public ErrorCode apply(Target to) {
            return order.map(to::takeDigest).orElse(ErrorCode.OK);
        }
    }

    /** Deletes a layer that no snapshot names and nothing rests on. */
    record DeleteLayer(LayerId layer) implements ChunkCommand {
        @Override
        public ErrorCode apply(Target to) {
            return to.layers().delete(this);
        }
    }

    /**
     * Drops of a layer that no snapshot names what its only child hides, in the extents from one to
     * another, exclusive.
     */
    record DropCovered(LayerId lower, LayerId upper, long firstExtent, long endExtent)
            implements ChunkCommand {
        @Override
        public ErrorCode apply(Target to) {
            return to.layers().dropCovered(this);
        }
    }

    /**
     * Goes on merging a layer that no snapshot names with its only child.
     *
     * @param kind which way the blocks go
     * @param fromBlock where the tables say that the merge stands; 0 begins one
     * @param maxBlocks to copy, about
     */
    record MergeLayers(
            LayerId lower, LayerId upper, LayerWork.Kind kind, long fromBlock, int maxBlocks)
            implements ChunkCommand {
        @Override
        public ErrorCode apply(Target to) {
            return to.layers().merge(this);
        }
    }

    /** Has a clone freed of its parent. */
    record Flatten(VolumeId volume) implements ChunkCommand {
        @Override
        public ErrorCode apply(Target to) {
            return to.layers().flatten(this);
        }
    }

    /** Goes on copying what a clone's lowest layer still reads from its parent into it. */
    record CopyParents(LayerId layer, long fromBlock, int maxBlocks) implements ChunkCommand {
        @Override
        public ErrorCode apply(Target to) {
            return to.layers().copyParents(this);
        }
    }

    record OfSlots(SlotCommand command) implements ChunkCommand {
        @Override
        public ErrorCode apply(Target to) {
            return to.moveSlots(command);
        }
    }
}
