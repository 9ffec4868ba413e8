package io.mirach.transfer;

import static io.mirach.protocol.FutureFailure.await;

import io.mirach.client.OpenSnapshot;
import io.mirach.client.VolumeIo;
import io.mirach.model.Block;
import io.mirach.model.BlockRange;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;

/**
 * The blocks by which two versions of a volume differ. Asks the cluster what may have changed,
 * reads that of both versions, and leaves out what is equal. Several requests are in flight; blocks
 * its caller. Confined to one thread.
 */
public final class Difference {
    private static final int STEP_BYTES = BackupStream.MAX_RECORD_BYTES;
    private static final int MAX_STEPS = 32;

    /** Of both versions together. */
    private static final int MAX_BYTES_IN_FLIGHT = 8 << 20;

    public static final BlockRange EVERYWHERE = new BlockRange(0, Long.MAX_VALUE);

    /** Takes what is different, ascending, in pieces of at most 1 MiB. */
    public interface Sink {
        /** The array is used again after the call. */
        void data(long offsetBytes, byte[] from, int start, int lengthBytes)
                throws IOException, InterruptedException;

        void zeroes(long offsetBytes, int lengthBytes) throws IOException, InterruptedException;

        /** Told of each read of the newer version, as it is sent. */
        default void reading(CompletableFuture<?> read, int lengthBytes) {}

        /** Whether to {@link #pause} now, after so many bytes were read since the last pause. */
        default boolean wantsPause(long readBytes) {
            return false;
        }

        /** Called while the walk holds no buffer, so that others may use its memory. */
        default void pause() throws InterruptedException {}
    }

    /** For who wants the digest alone. */
    public static final Sink NOWHERE =
            new Sink() {
                @Override
                public void data(long offsetBytes, byte[] from, int start, int lengthBytes) {}

                @Override
                public void zeroes(long offsetBytes, int lengthBytes) {}
            };

    private record Step(
            long offsetBytes,
            int lengthBytes,
            CompletableFuture<ByteBuf> before,
            CompletableFuture<ByteBuf> after) {}

    private final Optional<OpenSnapshot> from;
    private final VolumeIo to;
    private final Optional<ContentDigest> digest;
    private final Sink sink;
    private final LongConsumer stepped;
    private final Queue<Step> steps = new ArrayDeque<>();
    private byte[] before = new byte[0];
    private byte[] after = new byte[0];
    private int bytesInFlight;
    private long bytesSincePause;

    /**
     * @param digest empty for a copy, which leaves nothing out
     */
    private Difference(
            Optional<OpenSnapshot> from,
            VolumeIo to,
            Optional<ContentDigest> digest,
            Sink sink,
            LongConsumer stepped) {
        this.from = from;
        this.to = to;
        this.digest = digest;
        this.sink = sink;
        this.stepped = stepped;
    }

    /**
     * Gives all differences to the sink.
     *
     * @param from empty: nothing but zeroes
     * @param digest of {@code from}; becomes that of {@code to}
     * @param progress told how many bytes were compared so far
     */
    public static void walk(
            Optional<OpenSnapshot> from,
            VolumeIo to,
            ContentDigest digest,
            Sink sink,
            LongConsumer progress)
            throws IOException, InterruptedException {
        AtomicLong compared = new AtomicLong();
        walk(
                from,
                to,
                EVERYWHERE,
                digest,
                sink,
                bytes -> progress.accept(compared.addAndGet(bytes)));
    }

    /**
     * The same within a range.
     *
     * @param stepped told the length of each step that was compared
     */
    public static void walk(
            Optional<OpenSnapshot> from,
            VolumeIo to,
            BlockRange within,
            ContentDigest digest,
            Sink sink,
            LongConsumer stepped)
            throws IOException, InterruptedException {
        Difference difference = new Difference(from, to, Optional.of(digest), sink, stepped);
        difference.compare(Runs.changed(from, to, within));
        // What lay behind the new end is gone, without a record.
        long cut = Math.max(within.firstBlock(), Block.indexOf(to.sizeBytes()));
        if (from.isPresent() && cut < within.endBlock()) {
            difference.compare(
                    Runs.allocated(from.get(), new BlockRange(cut, within.endBlock() - cut)));
        }
    }

    /** Gives all these blocks to the sink, as data or as zeroes. */
    public static void copy(VolumeIo version, Runs runs, Sink sink, LongConsumer stepped)
            throws IOException, InterruptedException {
        new Difference(Optional.empty(), version, Optional.empty(), sink, stepped).compare(runs);
    }

    /** Of these blocks alone. */
    public static ContentDigest digest(VolumeIo version, Runs runs, LongConsumer stepped)
            throws IOException, InterruptedException {
        ContentDigest digest = ContentDigest.ofNothing();
        new Difference(Optional.empty(), version, Optional.of(digest), NOWHERE, stepped)
                .compare(runs);
        return digest;
    }

    private void compare(Runs runs) throws IOException, InterruptedException {
        try {
            for (BlockRange run = runs.next(); run != null; run = runs.next()) {
                long end = run.endBlock() * Block.BYTES;
                for (long offset = run.firstBlock() * Block.BYTES;
                        offset < end;
                        offset += STEP_BYTES) {
                    begin(offset, (int) Math.min(STEP_BYTES, end - offset));
                }
            }
            while (!steps.isEmpty()) {
                finish(steps.remove());
            }
        } finally {
            dropSteps();
        }
    }

    private void begin(long offset, int length) throws IOException, InterruptedException {
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
        if (sink.wantsPause(bytesSincePause)) {
            while (!steps.isEmpty()) {
                finish(steps.remove());
            }
            before = new byte[0];
            after = new byte[0];
            bytesSincePause = 0;
            sink.pause();
        }
        bytesSincePause += length;
        int versions = from.isPresent() ? 2 : 1;
        while (steps.size() == MAX_STEPS
                || (bytesInFlight + length) * versions > MAX_BYTES_IN_FLIGHT) {
            finish(steps.remove());
        }
        if (after.length < length) {
            before = new byte[Math.min(STEP_BYTES, 2 * length)];
            after = new byte[before.length];
        }
        bytesInFlight += length;
        Step step =
                new Step(
                        offset,
                        length,
                        read(from, offset, length),
                        read(Optional.of(to), offset, length));
        steps.add(step);
        sink.reading(step.after(), length);
    }

    /** Less than was asked for where the version ends. */
    private static CompletableFuture<ByteBuf> read(
            Optional<? extends VolumeIo> version, long offset, int length) {
        long there = version.map(v -> Math.min(length, v.sizeBytes() - offset)).orElse(0L);
        return there <= 0
                ? CompletableFuture.completedFuture(Unpooled.EMPTY_BUFFER)
                : version.get().read(offset, (int) there);
    }

    private static void take(CompletableFuture<ByteBuf> read, byte[] into, int length)
            throws InterruptedException {
        ByteBuf bytes;
        try {
            bytes = await(read);
        } catch (InterruptedException e) {
            read.thenAccept(ByteBuf::release);
            throw e;
        }
        try {
            int there = bytes.readableBytes();
            bytes.readBytes(into, 0, there);
            Arrays.fill(into, there, length, (byte) 0);
        } finally {
            bytes.release();
        }
    }

    private void finish(Step step) throws IOException, InterruptedException {
        try {
            if (from.isPresent()) {
                take(step.before(), before, step.lengthBytes());
            }
        } catch (RuntimeException | InterruptedException e) {
            step.after().thenAccept(ByteBuf::release);
            throw e;
        }
        take(step.after(), after, step.lengthBytes());
        digest.ifPresent(sum -> sum.replace(step.offsetBytes(), before, after, step.lengthBytes()));
        boolean cutOff = step.offsetBytes() >= to.sizeBytes();
        for (int at = 0; at < step.lengthBytes(); ) {
            int start = at;
            Kind kind = kindAt(at);
            while (at < step.lengthBytes() && kindAt(at) == kind) {
                at += Block.BYTES;
            }
            if (kind == Kind.DATA) {
                sink.data(step.offsetBytes() + start, after, start, at - start);
            } else if (kind == Kind.ZEROES && !cutOff) {
                sink.zeroes(step.offsetBytes() + start, at - start);
            }
        }
        bytesInFlight -= step.lengthBytes();
        stepped.accept(step.lengthBytes());
    }

    private enum Kind {
        SAME,
        DATA,
        ZEROES
    }

    private Kind kindAt(int at) {
        int end = at + Block.BYTES;
        if (digest.isPresent() && Arrays.equals(before, at, end, after, at, end)) {
            return Kind.SAME;
        }
        return ContentDigest.isZero(after, at) ? Kind.ZEROES : Kind.DATA;
    }

    private void dropSteps() {
        for (Step step : steps) {
            step.before().thenAccept(ByteBuf::release);
            step.after().thenAccept(ByteBuf::release);
        }
    }
}
