package io.mirach.server.chunk;

import io.mirach.model.Base;
import io.mirach.model.Block;
import io.mirach.model.Epoch;
import io.mirach.model.LayerId;
import io.mirach.model.Slot;
import io.mirach.model.VolumeId;
import io.mirach.protocol.cluster.DigestPiece;
import io.mirach.protocol.cluster.GroupOrder;
import io.mirach.protocol.cluster.SlotOrder;
import io.mirach.protocol.data.WriteIdentity;
import io.mirach.protocol.data.WriteRequest;
import io.mirach.protocol.data.ZeroRequest;
import io.mirach.raft.NewerFormatException;
import io.mirach.server.store.format.KeyFields;
import io.mirach.server.store.format.LayerWork;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * The commands of a placement group's log as bytes, numbers big-endian. The log outlives releases,
 * so this is a format of its own and no wire message.
 *
 * <pre>
 * u8 version (1), u8 type, then by type
 *  1 write:       identity, u64 offset, u8 flags (bit 0: keep zeroes), u32 n,
 *                 u32 CRC32C per block touched, n bytes of data
 *  2 zero:        identity, u64 offset, u32 length
 *  3 open volume: u64 volume, u64 head, u32 extent bytes, u64 size bytes, u64 slot bits
 *  4 drop volume: u64 volume
 *  5 admit:       u64 volume, u64 version, u32 n, n x u64 epochs that write, u32 n, n x u64 that read
 *  6 seal layer:  u64 volume, u64 sealed, u64 new head, u64 snapshot
 *  7 take digest: u64 id
 *  8 take digest of some: u64 id, u32 n, n x 2 u64 data dirs
 *  9 keep snapshots: u64 volume, u64 through, u32 n, n x u64 snapshots
 * 14 flatten:     u64 volume
 * 15 copy parents: u64 layer, u64 from block, u32 max blocks
 * 16 delete layer: u64 layer
 * 17 drop covered: u64 lower, u64 upper, u64 first extent, u64 end extent
 * 18 merge up, 19 merge down: u64 lower, u64 upper, u64 from block, u32 max blocks
 * 20 open volume on: as 3, u64 snapshot of its parent or 0, base
 * 21 roll back:   as 6, base of the new head
 * 30 resize volume: u64 volume, u64 version, u64 size bytes
 * 31 take digest of a piece: as 8, u32 series, u64 first extent, u32 blocks. 7 and 8 are only replayed
 * 40 to 48: see {@link SlotCommandCodec}
 * 49 open encrypted volume: as 20, {@link KeyFields}
 * base:     u64 snapshot or 0 for none, u64 first layer after the rollback
 * identity: u64 volume, u64 epoch, u8 slot, u64 sequence, u64 lowest unacknowledged, u64 head
 * </pre>
 */
public final class ChunkCommandCodec {
    static final int VERSION = 1;
    private static final int WRITE = 1;
    private static final int ZERO = 2;
    private static final int OPEN_VOLUME = 3;
    private static final int DROP_VOLUME = 4;
    private static final int ADMIT = 5;
    private static final int SEAL_LAYER = 6;
    private static final int TAKE_DIGEST = 7;
    private static final int TAKE_DIGEST_OF_SOME = 8;
    private static final int KEEP_SNAPSHOTS = 9;
    private static final int FLATTEN = 14;
    private static final int COPY_PARENTS = 15;
    private static final int DELETE_LAYER = 16;
    private static final int DROP_COVERED = 17;
    private static final int MERGE_UP = 18;
    private static final int MERGE_DOWN = 19;
    private static final int OPEN_VOLUME_ON = 20;
    private static final int ROLL_BACK = 21;
    private static final int RESIZE_VOLUME = 30;
    private static final int TAKE_DIGEST_OF_PIECE = 31;
    private static final int OPEN_ENCRYPTED_VOLUME = 49;

    private static final int IDENTITY_BYTES = 41;
    private static final int KEEP_ZEROES = 1;

    private ChunkCommandCodec() {}

    /** Takes ownership of the request's data: the command holds it uncopied. */
    public static ByteBuf encode(WriteRequest request, ByteBufAllocator allocator) {
        int[] crcs = request.crcs();
        ByteBuf head = allocator.directBuffer(2 + IDENTITY_BYTES + 13 + 4 * crcs.length);
        head.writeByte(VERSION).writeByte(WRITE);
        write(head, request.identity());
        head.writeLong(request.offsetBytes())
                .writeByte(request.keepZeroes() ? KEEP_ZEROES : 0)
                .writeInt(request.data().readableBytes());
        for (int crc : crcs) {
            head.writeInt(crc);
        }
        return allocator
                .compositeBuffer(2)
                .addComponent(true, head)
                .addComponent(true, request.data());
    }

    public static ByteBuf encode(ZeroRequest request, ByteBufAllocator allocator) {
        ByteBuf out = allocator.directBuffer(2 + IDENTITY_BYTES + 12);
        out.writeByte(VERSION).writeByte(ZERO);
        write(out, request.identity());
        return out.writeLong(request.offsetBytes()).writeInt(request.lengthBytes());
    }

    /** Fails with IllegalArgumentException if the order names a slot that there is not. */
    public static ByteBuf encode(GroupOrder order, ByteBufAllocator allocator) {
        if (order instanceof SlotOrder slots) {
            return SlotCommandCodec.encode(slots);
        }
        long slotBits = order instanceof GroupOrder.OpenVolume open ? slotBits(open.slots()) : 0;
        ByteBuf out = allocator.directBuffer(64).writeByte(VERSION);
        if (order instanceof GroupOrder.OpenVolume open) {
            write(out, open, slotBits);
        } else if (order instanceof GroupOrder.DropVolume drop) {
            out.writeByte(DROP_VOLUME).writeLong(drop.volume().value());
        } else if (order instanceof GroupOrder.Admit admit) {
            out.writeByte(ADMIT).writeLong(admit.volume().value()).writeLong(admit.version());
            write(out, admit.readWrite());
            write(out, admit.readOnly());
        } else if (order instanceof GroupOrder.SealLayer seal) {
            out.writeByte(seal.base().isPresent() ? ROLL_BACK : SEAL_LAYER)
                    .writeLong(seal.volume().value())
                    .writeLong(seal.sealed().value())
                    .writeLong(seal.newHead().value())
                    .writeLong(seal.snapshotId());
            if (seal.base().isPresent()) {
                write(out, seal.base());
            }
        } else if (order instanceof GroupOrder.ResizeVolume resize) {
            out.writeByte(RESIZE_VOLUME)
                    .writeLong(resize.volume().value())
                    .writeLong(resize.version())
                    .writeLong(resize.sizeBytes());
        } else if (order instanceof GroupOrder.KeepSnapshots keep) {
            out.writeByte(KEEP_SNAPSHOTS)
                    .writeLong(keep.volume().value())
                    .writeLong(keep.through())
                    .writeInt(keep.kept().size());
            keep.kept().forEach(out::writeLong);
        } else if (order instanceof GroupOrder.Flatten flatten) {
            out.writeByte(FLATTEN).writeLong(flatten.volume().value());
        } else if (order instanceof GroupOrder.TakeDigest digest) {
            write(out, digest);
        } else {
            // An entry without a command would be logged, and no replica could apply it.
            out.release();
            throw new IllegalStateException("no encoding for " + order);
        }
        return out;
    }

    static ByteBuf encode(ChunkCommand.DeleteLayer command, ByteBufAllocator allocator) {
        return allocator
                .directBuffer(2 + 8)
                .writeByte(VERSION)
                .writeByte(DELETE_LAYER)
                .writeLong(command.layer().value());
    }

    static ByteBuf encode(ChunkCommand.DropCovered command, ByteBufAllocator allocator) {
        return allocator
                .directBuffer(2 + 32)
                .writeByte(VERSION)
                .writeByte(DROP_COVERED)
                .writeLong(command.lower().value())
                .writeLong(command.upper().value())
                .writeLong(command.firstExtent())
                .writeLong(command.endExtent());
    }

    static ByteBuf encode(ChunkCommand.MergeLayers command, ByteBufAllocator allocator) {
        return allocator
                .directBuffer(2 + 28)
                .writeByte(VERSION)
                .writeByte(command.kind() == LayerWork.Kind.UP ? MERGE_UP : MERGE_DOWN)
                .writeLong(command.lower().value())
                .writeLong(command.upper().value())
                .writeLong(command.fromBlock())
                .writeInt(command.maxBlocks());
    }

    static ByteBuf encode(ChunkCommand.CopyParents command, ByteBufAllocator allocator) {
        return allocator
                .directBuffer(2 + 20)
                .writeByte(VERSION)
                .writeByte(COPY_PARENTS)
                .writeLong(command.layer().value())
                .writeLong(command.fromBlock())
                .writeInt(command.maxBlocks());
    }

    /**
     * Reads a command; borrows {@code in}, which a write's data goes on sharing.
     *
     * @throws IllegalStateException if this release cannot read it. Passing it over would make this
     *     replica differ from the others, so it must stop.
     */
    static ChunkCommand decode(ByteBuf in) {
        try {
            int version = in.readUnsignedByte();
            if (version != VERSION) {
                throw new NewerFormatException(
                        "log command of version " + version + "; this release reads " + VERSION);
            }
            int type = in.readUnsignedByte();
            ChunkCommand command = decode(type, in);
            if (in.isReadable()) {
                throw new IllegalStateException("log command with bytes left over: type " + type);
            }
            return command;
        } catch (IndexOutOfBoundsException | IllegalArgumentException e) {
            throw new IllegalStateException("unreadable log command", e);
        }
    }

    private static ChunkCommand decode(int type, ByteBuf in) {
        return switch (type) {
            case WRITE -> decodeWrite(in);
            case ZERO -> new ChunkCommand.Zero(readIdentity(in), in.readLong(), in.readInt());
            case OPEN_VOLUME, OPEN_VOLUME_ON, OPEN_ENCRYPTED_VOLUME ->
                    new ChunkCommand.OpenVolume(
                            new VolumeId(in.readLong()),
                            new LayerId(in.readLong()),
                            in.readInt(),
                            in.readLong(),
                            in.readLong(),
                            type != OPEN_VOLUME
                                    ? Optional.of(in.readLong()).filter(parent -> parent != 0)
                                    : Optional.empty(),
                            type != OPEN_VOLUME ? readBase(in) : Optional.empty(),
                            type == OPEN_ENCRYPTED_VOLUME
                                    ? Optional.of(KeyFields.decode(in))
                                    : Optional.empty());
            case DROP_VOLUME -> new ChunkCommand.DropVolume(new VolumeId(in.readLong()));
            case ADMIT ->
                    new ChunkCommand.Admit(
                            new VolumeId(in.readLong()),
                            in.readLong(),
                            readEpochs(in),
                            readEpochs(in));
            case SEAL_LAYER, ROLL_BACK ->
                    new ChunkCommand.SealLayer(
                            new VolumeId(in.readLong()),
                            new LayerId(in.readLong()),
                            new LayerId(in.readLong()),
                            in.readLong(),
                            type == ROLL_BACK ? readBase(in) : Optional.empty());
            case KEEP_SNAPSHOTS ->
                    new ChunkCommand.KeepSnapshots(
                            new VolumeId(in.readLong()), in.readLong(), readSnapshots(in));
            case DELETE_LAYER -> new ChunkCommand.DeleteLayer(new LayerId(in.readLong()));
            case DROP_COVERED ->
                    new ChunkCommand.DropCovered(
                            new LayerId(in.readLong()),
                            new LayerId(in.readLong()),
                            in.readLong(),
                            in.readLong());
            case MERGE_UP -> readMerge(LayerWork.Kind.UP, in);
            case MERGE_DOWN -> readMerge(LayerWork.Kind.DOWN, in);
            case FLATTEN -> new ChunkCommand.Flatten(new VolumeId(in.readLong()));
            case COPY_PARENTS ->
                    new ChunkCommand.CopyParents(
                            new LayerId(in.readLong()), in.readLong(), in.readInt());
            case TAKE_DIGEST, TAKE_DIGEST_OF_SOME -> {
                in.skipBytes(Long.BYTES);
                if (type == TAKE_DIGEST_OF_SOME) {
                    readDataDirs(in);
                }
                yield new ChunkCommand.TakeDigest(Optional.empty());
            }
            case TAKE_DIGEST_OF_PIECE ->
                    new ChunkCommand.TakeDigest(
                            Optional.of(
                                    new DigestOrder(
                                            in.readLong(),
                                            readDataDirs(in),
                                            new DigestPiece(
                                                    in.readInt(), in.readLong(), in.readInt()))));
            case RESIZE_VOLUME ->
                    new ChunkCommand.ResizeVolume(
                            new VolumeId(in.readLong()), in.readLong(), in.readLong());
            default -> new ChunkCommand.OfSlots(SlotCommandCodec.decode(type, in));
        };
    }

    private static ChunkCommand readMerge(LayerWork.Kind kind, ByteBuf in) {
        return new ChunkCommand.MergeLayers(
                new LayerId(in.readLong()),
                new LayerId(in.readLong()),
                kind,
                in.readLong(),
                in.readInt());
    }

    private static ChunkCommand decodeWrite(ByteBuf in) {
        WriteIdentity identity = readIdentity(in);
        long offsetBytes = in.readLong();
        int flags = in.readUnsignedByte();
        int lengthBytes = in.readInt();
        int[] crcs = new int[blocksTouched(offsetBytes, lengthBytes)];
        for (int i = 0; i < crcs.length; i++) {
            crcs[i] = in.readInt();
        }
        return new ChunkCommand.Write(
                identity, offsetBytes, (flags & KEEP_ZEROES) != 0, crcs, in.readSlice(lengthBytes));
    }

    static int blocksTouched(long offsetBytes, int lengthBytes) {
        if (lengthBytes <= 0) {
            throw new IllegalArgumentException("write of " + lengthBytes + " bytes");
        }
        long last = Block.indexOf(offsetBytes + lengthBytes - 1);
        return (int) (last - Block.indexOf(offsetBytes)) + 1;
    }

    private static void write(ByteBuf out, GroupOrder.OpenVolume open, long slotBits) {
        int plain =
                open.parent().isPresent() || open.base().isPresent() ? OPEN_VOLUME_ON : OPEN_VOLUME;
        int type = open.key().isPresent() ? OPEN_ENCRYPTED_VOLUME : plain;
        out.writeByte(type)
                .writeLong(open.volume().value())
                .writeLong(open.head().value())
                .writeInt(open.extentBytes())
                .writeLong(open.sizeBytes())
                .writeLong(slotBits);
        if (type != OPEN_VOLUME) {
            write(out.writeLong(open.parent().orElse(0L)), open.base());
        }
        open.key().ifPresent(key -> KeyFields.encode(key, out));
    }

    private static long slotBits(List<Integer> slots) {
        long bits = 0;
        for (int slot : slots) {
            bits |= 1L << new Slot(slot).index();
        }
        return bits;
    }

    private static void write(ByteBuf out, WriteIdentity identity) {
        out.writeLong(identity.volume().value())
                .writeLong(identity.epoch().value())
                .writeByte(identity.slot().index())
                .writeLong(identity.sequence())
                .writeLong(identity.lowestUnacknowledged())
                .writeLong(identity.head().value());
    }

    private static WriteIdentity readIdentity(ByteBuf in) {
        return new WriteIdentity(
                new VolumeId(in.readLong()),
                new Epoch(in.readLong()),
                new Slot(in.readUnsignedByte()),
                in.readLong(),
                in.readLong(),
                new LayerId(in.readLong()));
    }

    private static void write(ByteBuf out, Optional<Base> base) {
        out.writeLong(base.map(Base::snapshot).orElse(0L))
                .writeLong(base.map(b -> b.since().value()).orElse(0L));
    }

    private static Optional<Base> readBase(ByteBuf in) {
        long snapshot = in.readLong();
        long since = in.readLong();
        return snapshot == 0
                ? Optional.empty()
                : Optional.of(new Base(snapshot, new LayerId(since)));
    }

    private static void write(ByteBuf out, List<Epoch> epochs) {
        out.writeInt(epochs.size());
        epochs.forEach(epoch -> out.writeLong(epoch.value()));
    }

    private static void write(ByteBuf out, GroupOrder.TakeDigest digest) {
        out.writeByte(TAKE_DIGEST_OF_PIECE).writeLong(digest.id()).writeInt(digest.only().size());
        for (UUID dir : digest.only()) {
            out.writeLong(dir.getMostSignificantBits()).writeLong(dir.getLeastSignificantBits());
        }
        DigestPiece piece = digest.piece();
        out.writeInt(piece.series()).writeLong(piece.fromExtent()).writeInt(piece.blocks());
    }

    private static List<UUID> readDataDirs(ByteBuf in) {
        List<UUID> dirs = new ArrayList<>();
        for (int left = in.readInt(); left > 0; left--) {
            dirs.add(new UUID(in.readLong(), in.readLong()));
        }
        return dirs;
    }

    private static Set<Long> readSnapshots(ByteBuf in) {
        Set<Long> snapshots = new HashSet<>();
        for (int left = in.readInt(); left > 0; left--) {
            snapshots.add(in.readLong());
        }
        return snapshots;
    }

    private static List<Epoch> readEpochs(ByteBuf in) {
        int count = in.readInt();
        List<Epoch> epochs = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            epochs.add(new Epoch(in.readLong()));
        }
        return epochs;
    }
}
