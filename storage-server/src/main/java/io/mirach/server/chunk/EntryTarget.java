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
    private final List<DigestOrder> digestsOrdered;
    // The one that is applied.
    private int command;

    EntryTarget(
            DataPlace.Finder places,
            BlockWriter blocks,
            WindowCache windows,
            TableChanges changes,
            LayerChanges layers,
            List<DigestOrder> digestsOrdered) {
        this.places = places;
        this.blocks = blocks;
        this.windows = windows;
        this.changes = changes;
        this.layers = layers;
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
        Optional<VolumeState> known = changes.tables().volume(identity.volume());
        if (known.isEmpty()) {
            return ErrorCode.NO_SUCH_VOLUME;
        }
        VolumeState volume = known.get();
        if (!volume.volume().serves(identity.slot())) {
            return ErrorCode.WRONG_PG;
        }
        ErrorCode writer = volume.checkWriter(identity.epoch());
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
        ErrorCode layer = changes.tables().checkHead(volume, identity.head());
        if (layer != ErrorCode.OK) {
            return layer;
        }
        ErrorCode range = volume.checkRange(identity.slot(), offsetBytes, lengthBytes);
        if (range == ErrorCode.OK) {
            effect.accept(volume);
            windows.record(identity);
        }
        return range;
    }
}
