package io.mirach.server.chunk;

import io.mirach.raft.EntryPlace;
import io.mirach.server.store.ChunkStore;
import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Where the data of a write lies in the Raft log.
 *
 * @param segment that the store keeps
 * @param offset there of what is at {@code index} of the data's buffer
 * @param confirmed whether the log remembers that it wrote the data there
 */
record DataPlace(long segment, long offset, int index, boolean confirmed) {
    /** The data is to be stored. */
    static final DataPlace NONE = new DataPlace(-1, -1, -1, false);

    // What is smaller is cheaper to store once more than to look after: it is overwritten soon, in
    // pieces, and holds on to a whole segment until then.
    private static final int MIN_BYTES = 32 << 10;

    boolean isKnown() {
        return segment >= 0;
    }

    /** Where the data at an index of the buffer lies. */
    long offsetOf(int dataIndex) {
        return offset + dataIndex - index;
    }

    /** Finds the data of one write after the other of an entry. */
    static final class Finder {
        private final ChunkStore store;
        private final Supplier<Optional<EntryPlace>> entry;
        private final List<ByteBuf> commands;

        Finder(ChunkStore store, Supplier<Optional<EntryPlace>> entry, List<ByteBuf> commands) {
            this.store = store;
            this.entry = entry;
            this.commands = commands;
        }

        /** Where a command's data lies, with which it ends; NONE if it is to be stored. */
        DataPlace of(int command, ByteBuf data) {
            int bytes = data.readableBytes();
            if (bytes < MIN_BYTES) {
                return NONE;
            }
            return entry.get()
                    .filter(place -> store.keep(place.segment()))
                    .map(place -> in(place, command, data))
                    .orElse(NONE);
        }

        private DataPlace in(EntryPlace place, int command, ByteBuf data) {
            long offset =
                    place.offsetBytes(command)
                            + commands.get(command).readableBytes()
                            - data.readableBytes();
            return new DataPlace(
                    place.segment().number(),
                    offset,
                    data.readerIndex(),
                    place.segment().isKnownToHave(offset, data.nioBuffer()));
        }
    }
}
