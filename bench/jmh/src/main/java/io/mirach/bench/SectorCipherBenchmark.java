package io.mirach.bench;

import io.mirach.client.cipher.SectorCipher;
import io.mirach.model.VolumeKey;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.PooledByteBufAllocator;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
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

/** What an encrypted volume adds to a write and to a read, in its client. */
@NullMarked
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.MICROSECONDS)
@Fork(1)
@Warmup(iterations = 3, time = 2)
@Measurement(iterations = 5, time = 2)
public class SectorCipherBenchmark {
    private static final long OFFSET_BYTES = 1L << 40;

    @Param({"4096", "131072"})
    int payloadBytes;

    private final ByteBufAllocator allocator = PooledByteBufAllocator.DEFAULT;
    private final Random random = new Random(1);
    private final SectorCipher cipher = new SectorCipher(randomBytes(VolumeKey.BYTES));
    private final ByteBuf payload = allocator.directBuffer();

    private byte[] randomBytes(int count) {
        byte[] bytes = new byte[count];
        random.nextBytes(bytes);
        return bytes;
    }

    @Setup
    public void fill() {
        payload.writeBytes(randomBytes(payloadBytes));
    }

    @TearDown
    public void release() {
        payload.release();
    }

    @Benchmark
    public boolean encrypt() {
        return cipher.encrypt(OFFSET_BYTES, payload, allocator).release();
    }

    @Benchmark
    public boolean decrypt() {
        return cipher.decrypt(OFFSET_BYTES, payload, allocator).release();
    }
}
