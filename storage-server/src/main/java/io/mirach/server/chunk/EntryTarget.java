package io.mirach.server.chunk;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.data.WriteIdentity;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * What the commands of one entry change. Confined to the apply thread.
 *
 * <p>A write is checked in this order: volume, slot, epoch, duplicate, layer, range. A refused one
 * leaves no trace: the same sequence number may come again, say with the new head.
 */
@NullMarked
final class EntryTarget implements ChunkCommand.Target {
    private final DataPlace.Finder places;
    private final BlockWriter blocks;
    private final WindowCache windows;
    private final TableChanges changes;
    private final LayerChanges layers;
    private final SlotChanges slots;
    private final List<DigestOrder> digestsOrdered;
    // The one that is applied.
    private int command;

    EntryTarget(
            DataPlace.Finder places,
            BlockWriter blocks,
            WindowCache windows,
            TableChanges changes,
            LayerChanges layers,
            SlotChanges slots,
            List<DigestOrder> digestsOrdered) {
        this.places = places;
        this.blocks = blocks;
        this.windows = windows;
        this.changes = changes;
        this.layers = layers;
        this.slots = slots;
        this.digestsOrdered = digestsOrdered;
    }

    /** Adds a reply for each command. */
    void apply(List<ChunkCommand> commands, List<ChunkReply> replies) {
        for (command = 0; command < commands.size(); command++) {
            replies.add(ChunkReply.of(commands.get(command).apply(this)));
        }
    }

    @Override
    public ErrorCode write(ChunkCommand.Write write) {
        DataPlace place = places.of(command, write.data());
        return applyOnce(
                write.identity(),
                write.offsetBytes(),
                write.data().readableBytes(),
                volume -> blocks.write(volume, write, place));
    }

    @Override
    public ErrorCode zero(ChunkCommand.Zero zero) {
        return applyOnce(
                zero.identity(),
                zero.offsetBytes(),
                zero.lengthBytes(),
                volume -> blocks.zero(volume, zero.offsetBytes(), zero.lengthBytes()));
    }

    @Override
    public ErrorCode takeDigest(DigestOrder order) {
        digestsOrdered.removeIf(order::replaces);
        digestsOrdered.add(order);
        return ErrorCode.OK;
    }

    @Override
    public ErrorCode moveSlots(SlotCommand slotCommand) {
        return slots.apply(slotCommand, this, data -> places.of(command, data));
    }

    @Override
    public TableChanges tables() {
        return changes;
    }

    @Override
    public LayerChanges layers() {
        return layers;
    }

    private ErrorCode applyOnce(
            WriteIdentity identity,
            long offsetBytes,
            long lengthBytes,
            Consumer<VolumeState> effect) {
        GroupTables tables = changes.tables();
        ErrorCode writer = checkWriter(tables, identity);
        if (writer != ErrorCode.OK) {
            return writer;
        }
        switch (windows.check(identity)) {
            case APPLIED -> {
                return ErrorCode.OK;
            }
            case BELOW -> {
                return ErrorCode.STALE_SEQUENCE;
            }
            case NEW -> {}
        }
        ErrorCode place = checkPlace(tables, identity, offsetBytes, lengthBytes);
        if (place == ErrorCode.OK) {
            effect.accept(tables.volume(identity.volume()).orElseThrow());
            windows.record(identity);
        }
        return place;
    }

    /** The checks that come before the one for duplicates. */
    static ErrorCode checkWriter(GroupTables tables, WriteIdentity identity) {
        Optional<VolumeState> known = tables.volume(identity.volume());
        if (known.isEmpty()) {
            return ErrorCode.NO_SUCH_VOLUME;
        }
        VolumeState volume = known.get();
        if (!volume.volume().serves(identity.slot())) {
            return ErrorCode.WRONG_PG;
        }
        return volume.checkWriter(identity.epoch());
    }

    /** Those that come after it. */
    static ErrorCode checkPlace(
            GroupTables tables, WriteIdentity identity, long offsetBytes, long lengthBytes) {
        VolumeState volume = tables.volume(identity.volume()).orElseThrow();
        ErrorCode layer = tables.checkHead(volume, identity.head());
        return layer != ErrorCode.OK
                ? layer
                : volume.checkRange(identity.slot(), offsetBytes, lengthBytes);
    }
}
