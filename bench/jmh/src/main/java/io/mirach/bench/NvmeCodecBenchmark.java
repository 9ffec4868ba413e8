package io.mirach.bench;

import io.mirach.bench.nvme.HostPdus;
import io.mirach.bench.nvme.Request;
import io.mirach.nvme.Command;
import io.mirach.nvme.Framing;
import io.mirach.nvme.PduReader;
import io.mirach.nvme.PduWriter;
import io.mirach.nvme.Status;
import io.mirach.nvme.TransportError;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;

/**
 * One NVMe/TCP request in the target's codec: from the host's bytes to the bytes of its answer,
 * without a network, a queue or a volume. Nothing is copied.
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Fork(1)
@Warmup(iterations = 3, time = 2)
@Measurement(iterations = 5, time = 2)
public class NvmeCodecBenchmark {
    private static final int SECTOR_BYTES = 512;
    private static final int INLINE_BYTES = 16 << 10;
    private static final int HEADER_BYTES = 24;

    @Param({"4096", "131072"})
    int payloadBytes;

    @Param({"false", "true"})
    boolean digests;

    private EmbeddedChannel channel;
    private PduReader reader;
    private PduWriter writer;
    private ByteBuf payload;
    private ByteBuf writeBytes;
    private ByteBuf readBytes;
    private ByteBuf written = Unpooled.EMPTY_BUFFER;
    private boolean reads;

    @Setup
    public void open() throws TransportError {
        byte[] bytes = new byte[payloadBytes];
        ThreadLocalRandom.current().nextBytes(bytes);
        channel = new EmbeddedChannel();
        payload = channel.alloc().directBuffer(payloadBytes).writeBytes(bytes);
        writer = new PduWriter(channel, responses -> {});
        reader = new PduReader(channel.alloc(), new Answers());
        int sectors = payloadBytes / SECTOR_BYTES;
        readBytes = fromHost(host -> host.command(Request.read(0, sectors, payloadBytes), false));
        writeBytes =
                fromHost(
                        host -> {
                            boolean inline = payloadBytes <= INLINE_BYTES;
                            // Only inline data is handed on; the other stays with its request.
                            ByteBuf data = inline ? payload.retainedSlice() : payload.slice();
                            Request write = Request.write(0, sectors, data);
                            host.command(write, inline);
                            if (!inline) {
                                host.data(write, 1, payloadBytes, true);
                            }
                        });
        ByteBuf first = fromHost(HostPdus::initialize);
        answer(first);
        first.release();
    }

    private ByteBuf fromHost(Consumer<HostPdus> writing) {
        writing.accept(new HostPdus(channel, digests));
        channel.flush();
        ByteBuf all = channel.alloc().directBuffer();
        for (ByteBuf part = channel.readOutbound(); part != null; part = channel.readOutbound()) {
            all.writeBytes(part);
            part.release();
        }
        return all;
    }

    @TearDown
    public void close() {
        boolean intact = reads || written.equals(payload);
        written.release();
        payload.release();
        writeBytes.release();
        readBytes.release();
        reader.stop();
        channel.finishAndReleaseAll();
        if (!intact) {
            throw new IllegalStateException("a write arrived with other bytes");
        }
    }

    /** Above 16 KiB its data is a PDU of its own; the R2T that asks for it is left out. */
    @Benchmark
    public int write() throws TransportError {
        return checked(answer(writeBytes), HEADER_BYTES + digestBytes());
    }

    @Benchmark
    public int read() throws TransportError {
        reads = true;
        return checked(answer(readBytes), 2 * HEADER_BYTES + payloadBytes + 3 * digestBytes());
    }

    private int digestBytes() {
        return digests ? Integer.BYTES : 0;
    }

    private static int checked(int bytes, int expected) {
        if (bytes != expected) {
            throw new IllegalStateException("an answer of " + bytes + " bytes, not " + expected);
        }
        return bytes;
    }

    /** Borrows the request; the length of the answer. */
    private int answer(ByteBuf request) throws TransportError {
        reader.consume(request.readerIndex(0));
        writer.flush();
        int bytes = 0;
        for (ByteBuf part = channel.readOutbound(); part != null; part = channel.readOutbound()) {
            bytes += part.readableBytes();
            part.release();
        }
        return bytes;
    }

    private final class Answers implements PduReader.Listener {
        @Override
        public void onInitialize(Framing framing) {
            writer.initialized(framing);
        }

        @Override
        public void onCommand(Command command) {
            if (reads) {
                writer.data(command.id(), payload.retainedSlice(), () -> {});
            } else if (payloadBytes <= INLINE_BYTES) {
                store(command.id(), command.takeData());
            }
        }

        @Override
        public void onDataHeader(PduReader.DataHeader header) {}

        @Override
        public void onData(PduReader.DataHeader header, ByteBuf data) {
            store(header.commandId(), data);
        }

        private void store(int commandId, ByteBuf data) {
            written.release();
            written = data;
            writer.response(commandId, Status.SUCCESS, 0);
        }

        @Override
        public void onWrongDataDigest(int commandId) {
            throw new IllegalStateException("a wrong data digest");
        }

        @Override
        public void onTermination(int fatalStatus) {
            throw new IllegalStateException("a termination");
        }
    }
}
