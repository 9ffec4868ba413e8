package io.mirach.server.chunk;

import io.mirach.model.Block;
import io.mirach.raft.CommittedEntry;
import io.netty.buffer.ByteBuf;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** An entry with its commands, whose data is borrowed from it. */
@NullMarked
record DecodedEntry(CommittedEntry logged, List<ChunkCommand> commands) {
    static DecodedEntry of(CommittedEntry logged) {
        return new DecodedEntry(logged, decode(logged.commands()));
    }

    static List<ChunkCommand> decode(List<ByteBuf> encoded) {
        List<ChunkCommand> commands = new ArrayList<>(encoded.size());
        for (ByteBuf command : encoded) {
            // Decoding moves the indexes of a view of its own.
            commands.add(ChunkCommandCodec.decode(command.slice()));
        }
        return commands;
    }

    /**
     * Where the entries end that may share one batch of the store. Only writes of whole blocks may:
     * what other commands do can depend on what their batch has changed.
     */
    static int endOfBatch(List<DecodedEntry> entries, int from) {
        int end = from;
        while (end < entries.size() && entries.get(end).writesWholeBlocks()) {
            end++;
        }
        return Math.max(end, from + 1);
    }

    private boolean writesWholeBlocks() {
        for (ChunkCommand command : commands) {
            if (!(command instanceof ChunkCommand.Write write) || !isOfWholeBlocks(write)) {
                return false;
            }
        }
        return true;
    }

    static boolean isOfWholeBlocks(ChunkCommand.Write write) {
        return write.offsetBytes() % Block.BYTES == 0
                && write.data().readableBytes() % Block.BYTES == 0;
    }
}
