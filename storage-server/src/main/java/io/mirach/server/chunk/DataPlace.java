package io.mirach.server.chunk;

import io.mirach.model.Block;
import io.mirach.raft.EntryPlace;
import io.mirach.server.store.ChunkStore;
import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Where the data of a write lies in the Raft log.
 *
 * @param segment that the store keeps
 * @param offset there of what is at {@code index} of the data's buffer
 */
record DataPlace(long segment, long offset, int index) {
    /** The data is to be stored. */
    static final DataPlace NONE = new DataPlace(-1, -1, -1);

    private static final Logger LOG = LoggerFactory.getLogger(DataPlace.class);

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
        private boolean looked;
        private Optional<EntryPlace> checked = Optional.empty();

        Finder(ChunkStore store, Supplier<Optional<EntryPlace>> entry, List<ByteBuf> commands) {
            this.store = store;
            this.entry = entry;
            this.commands = commands;
        }

        /** Where a command's data lies, with which it ends; NONE if it is to be stored. */
        DataPlace of(int command, ByteBuf data) {
            if (data.readableBytes() < Block.BYTES) {
                return NONE;
            }
            if (!looked) {
                looked = true;
                checked =
                        entry.get()
                                .filter(place -> store.keep(place.segment()))
                                .filter(this::isRight);
            }
            if (checked.isEmpty()) {
                return NONE;
            }
            EntryPlace place = checked.get();
            long end = place.offsetBytes(command) + commands.get(command).readableBytes();
            return new DataPlace(
                    place.segment().number(), end - data.readableBytes(), data.readerIndex());
        }

        /**
         * All replicas compute the place alike, so a mistake would cost every copy. It would shift
         * all commands behind it, so the last write tells.
         */
        private boolean isRight(EntryPlace place) {
            int last = commands.size() - 1;
            while (commands.get(last).readableBytes() < Block.BYTES) {
                last--;
            }
            ByteBuf command = commands.get(last);
            long offset = place.offsetBytes(last);
            if (place.segment().isKnownToHave(offset, command.nioBuffer())
                    || store.isLogged(place.segment().number(), offset, command)) {
                return true;
            }
            LOG.error(
                    "An entry does not lie in {} where it should, and is stored anew",
                    place.segment());
            return false;
        }
    }
}
