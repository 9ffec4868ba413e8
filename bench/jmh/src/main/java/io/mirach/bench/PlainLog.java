package io.mirach.bench;

import io.mirach.raft.CommittedEntry;
import io.mirach.raft.EntryPlace;
import io.mirach.raft.LogPosition;
import io.mirach.raft.LogSegment;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Segment files for a state machine to refer to, without Raft and syncs. Not thread-safe. */
@NullMarked
final class PlainLog {
    private static final int ENTRIES_PER_SEGMENT = 1900;

    private final Path folder;
    private long index;

    PlainLog(Path folder) {
        this.folder = folder;
    }

    /** Logs an entry of one command, and releases that. Only the last two segments are kept. */
    CommittedEntry append(ByteBuf command) throws IOException {
        byte[] bytes = ByteBufUtil.getBytes(command);
        command.release();
        long number = index - index % ENTRIES_PER_SEGMENT;
        if (number == index) {
            Files.deleteIfExists(file(number - 2 * ENTRIES_PER_SEGMENT));
        }
        Path file =
                Files.write(
                        file(number), bytes, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        EntryPlace place = new Place(new Segment(number, file), Files.size(file) - bytes.length);
        return new CommittedEntry(
                new LogPosition(1, index++),
                List.of(Unpooled.wrappedBuffer(bytes).asReadOnly()),
                () -> Optional.of(place));
    }

    private Path file(long number) {
        return folder.resolve("log-" + number);
    }

    private record Place(LogSegment segment, long offset) implements EntryPlace {
        @Override
        public long offsetBytes(int command) {
            return offset;
        }
    }

    private record Segment(long number, Path file) implements LogSegment {
        @Override
        public boolean keepAs(Path name) throws IOException {
            Files.createLink(name, file);
            return true;
        }

        /** A real log answers from memory too. */
        @Override
        public boolean isKnownToHave(long offsetBytes, ByteBuffer data) {
            return true;
        }

        @Override
        public void recycle(List<Path> names) throws IOException {
            for (Path name : names) {
                Files.delete(name);
            }
        }
    }
}
