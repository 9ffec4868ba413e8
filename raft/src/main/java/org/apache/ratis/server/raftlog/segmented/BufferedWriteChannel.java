package org.apache.ratis.server.raftlog.segmented;

import io.mirach.raft.DurableFiles;
import io.mirach.raft.Linux;
import io.mirach.raft.ratis.disk.AbandonedLogs;
import io.mirach.raft.ratis.disk.RecycledSegments;
import io.mirach.raft.ratis.disk.SectorSums;
import io.mirach.raft.ratis.disk.UncachedWrites;
import io.mirach.raft.ratis.disk.WriteQueue;
import java.io.Closeable;
import java.io.File;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import org.apache.ratis.util.function.CheckedBiFunction;
import org.apache.ratis.util.function.CheckedConsumer;

/**
 * Writes one segment file. Stands before Ratis's class of this name, which fills the file with
 * zeroes ahead of every entry: that spares small ones a change of the file's length with each sync,
 * but costs large ones, of which each is a change of it anyway, a second write of all they have.
 *
 * <p>A new segment is written over a recycled one if there is one ({@link RecycledSegments}). There
 * the rest of each page is zero behind what was written last, and the pages behind it have what
 * they had before.
 *
 * <p>It writes past the page cache ({@link UncachedWrites}). That takes whole pages, so the last
 * one stays in the buffer until it is full. Not thread-safe.
 */
class BufferedWriteChannel implements Closeable {
    // Of zeroes, which are also written to the disk if a sync comes before what replaces them.
    private static final long LARGE_BYTES = 64 << 10;
    // What a log adds to a round at most, since the other logs wait for it.
    private static final int ROUND_BYTES = 256 << 10;
    private static final int PAGE_BYTES = DurableFiles.PAGE_BYTES;
    private static final byte[] ZEROES = new byte[PAGE_BYTES];

    private final File file;
    private final FileChannel channel;
    private final Optional<FileChannel> uncached;
    // Always has room for the rest of a page.
    private final ByteBuffer buffer;
    private final boolean recycled;
    private final SectorSums sums; // Null: unknown.
    private boolean synced = true;
    // Set while something is written or synced: stays so if that fails.
    private boolean uncertain;
    // Known here, so that no write has to ask the system.
    private long position;
    private long size;
    // At the beginning of the buffer: what is in the file already, and is written once more.
    private int repeatedBytes;
    // Of the write under way, without the zeroes that fill its last page.
    private int filledBytes;
    // For rounds; negative until the first.
    private int descriptor = -1;

    private BufferedWriteChannel(
            File file,
            FileChannel channel,
            Optional<FileChannel> uncached,
            ByteBuffer buffer,
            boolean recycled,
            SectorSums sums)
            throws IOException {
        this.file = file;
        this.channel = channel;
        this.uncached = uncached;
        this.buffer = uncached.isPresent() ? buffer.alignedSlice(PAGE_BYTES) : buffer;
        this.recycled = recycled;
        this.sums = sums;
        this.size = recycled ? RecycledSegments.SEGMENT_BYTES : channel.size();
        this.position = recycled ? 0 : size;
    }

    /**
     * @param append whether to go on behind what the file has; else it begins anew
     */
    static BufferedWriteChannel open(File file, boolean append, ByteBuffer buffer)
            throws IOException {
        AbandonedLogs.requireWritable(file);
        boolean recycled = !append && RecycledSegments.take(file.toPath());
        FileChannel channel =
                FileChannel.open(
                        file.toPath(),
                        StandardOpenOption.CREATE,
                        StandardOpenOption.READ,
                        StandardOpenOption.WRITE);
        SectorSums sums = recycled ? SectorSums.read(channel) : null;
        if (sums == null && !append) {
            channel.truncate(0);
            sums = SectorSums.ofZeroes();
            recycled = false;
        }
        Optional<FileChannel> uncached =
                append ? Optional.empty() : UncachedWrites.open(file.toPath(), sums);
        return new BufferedWriteChannel(file, channel, uncached, buffer, recycled, sums);
    }

    /** That of Ratis's stream, which shows it to nobody. */
    static BufferedWriteChannel of(SegmentedRaftLogOutputStream stream) {
        try {
            Field field = SegmentedRaftLogOutputStream.class.getDeclaredField("out");
            field.setAccessible(true);
            return (BufferedWriteChannel) field.get(stream);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("not the Ratis that this was written for", e);
        }
    }

    /** Has the file made longer, if what is about to be written is small and does not fit in. */
    void preallocateIfNecessary(
            long bytes, CheckedBiFunction<FileChannel, Long, Long, IOException> preallocate)
            throws IOException {
        long outstanding = unwrittenBytes() + bytes;
        boolean isHeader = position == 0 && buffer.position() == 0;
        if (bytes < LARGE_BYTES && !isHeader && position + outstanding > size) {
            AbandonedLogs.requireWritable(file);
            // Only what is missing: a file that outgrew a segment could pass for one with sums.
            preallocate.apply(channel, position + outstanding - size);
            size = channel.size();
        }
    }

    /** Has so many bytes put into the buffer; what is in it goes to the file if they do not fit. */
    void writeToBuffer(int bytes, CheckedConsumer<ByteBuffer, IOException> writer)
            throws IOException {
        if (bytes > buffer.capacity() - 2 * PAGE_BYTES) {
            throw new IOException(
                    "an entry of " + bytes + " bytes for a buffer of " + buffer.capacity());
        }
        if (bytes > buffer.remaining() - PAGE_BYTES) {
            writeBuffered();
        }
        int end = buffer.position() + bytes;
        writer.accept(buffer);
        if (buffer.position() != end) {
            throw new IllegalStateException(
                    "an entry of " + bytes + " bytes ends " + (buffer.position() - end) + " late");
        }
    }

    /** Writes the header. It and the file's name are durable before any entry is written. */
    void writeToChannel(ByteBuffer header) throws IOException {
        buffer.put(header);
        writeBuffered();
        if (recycled) {
            synced = true; // RecycledSegments has synced both.
        } else {
            flush();
            DurableFiles.sync(file.toPath().getParent());
        }
    }

    private int unwrittenBytes() {
        return buffer.position() - repeatedBytes;
    }

    private void writeBuffered() throws IOException {
        if (unwrittenBytes() > 0) {
            beginWrite();
            endWrite();
        }
    }

    /**
     * Whether so many more bytes can go into a round of the {@link LogWriter}: they only overwrite.
     */
    boolean fitsInRound(long bytes) {
        long total = unwrittenBytes() + bytes;
        if (uncached.isEmpty()
                || total > ROUND_BYTES
                || position + total > size
                || bytes > buffer.remaining() - PAGE_BYTES) {
            return false;
        }
        if (descriptor < 0) {
            descriptor = Linux.openDirectForWriting(file.getPath());
        }
        return descriptor >= 0;
    }

    /** The first half of a {@link #flush}. Nothing else may be called until {@link #endFlush}. */
    WriteQueue.Write beginFlush() throws IOException {
        beginWrite();
        return new WriteQueue.Write(descriptor, buffer, position - repeatedBytes);
    }

    void endFlush(WriteQueue.Write write) throws IOException {
        synced = write.isSynced();
        endWrite();
        flush();
    }

    private void beginWrite() throws IOException {
        begin();
        synced = false;
        long end = position + unwrittenBytes();
        if (sums != null) {
            sums.append(buffer.slice(repeatedBytes, unwrittenBytes()));
        }
        if (recycled && end > size) {
            throw new IOException(file + " has no room for an entry that ends at " + end);
        }
        filledBytes = buffer.position();
        if (recycled || uncached.isPresent()) {
            buffer.put(ZEROES, 0, Math.floorMod(-end, PAGE_BYTES));
        }
        buffer.flip();
    }

    private void endWrite() throws IOException {
        long start = position - repeatedBytes;
        while (buffer.hasRemaining()) {
            uncached.orElse(channel).write(buffer, start + buffer.position());
        }
        repeatedBytes = uncached.isPresent() ? filledBytes % PAGE_BYTES : 0;
        buffer.clear()
                .put(0, buffer, filledBytes - repeatedBytes, repeatedBytes)
                .position(repeatedBytes);
        position = start + filledBytes;
        size = Math.max(size, position);
        uncertain = false;
    }

    /**
     * Nothing succeeds after a failure: the system drops what it could not write, and the next sync
     * would say that all is well.
     */
    private void begin() throws IOException {
        AbandonedLogs.requireWritable(file);
        if (uncertain) {
            throw new IOException(file + " could not be written before");
        }
        uncertain = true;
    }

    /** Makes all that was written durable. */
    void flush() throws IOException {
        writeBuffered();
        if (!synced) {
            begin();
            DurableFiles.syncData(file.toPath(), channel);
            uncertain = false;
            synced = true;
        }
    }

    /**
     * Cuts off what was filled ahead, and adds what it takes to recycle the file. What is in the
     * buffer must have been flushed.
     */
    @Override
    public void close() throws IOException {
        closeDescriptor();
        if (channel.isOpen()) {
            try (channel;
                    FileChannel unused = uncached.orElse(null)) {
                if (uncertain || AbandonedLogs.contains(file)) {
                    return; // As after a kill: the next start finds out what there is.
                }
                if (!recycled) {
                    channel.truncate(position);
                }
                if (sums != null && position <= RecycledSegments.SEGMENT_BYTES) {
                    sums.write(channel);
                }
            }
        }
    }

    /**
     * Only once, also if a helper that hung closes the file too: the number is soon another file's.
     */
    private synchronized void closeDescriptor() {
        if (descriptor >= 0) {
            Linux.close(descriptor);
            descriptor = -1;
        }
    }

    @Override
    public String toString() {
        return file.getName();
    }
}
