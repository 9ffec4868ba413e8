package io.mirach.nvme;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Properties of the parser over random rows of PDUs, cut at random places. */
class PduReaderTest {
    private static final int ROUNDS = 200;
    private static final int IC_BYTES = 128;

    /** What was sent, and what a reader is to make of it. */
    private record Row(byte[] bytes, List<String> pdus) {}

    private final UnpooledByteBufAllocator allocator = new UnpooledByteBufAllocator(false, true);

    static LongStream seeds() {
        return LongStream.rangeClosed(1, 5);
    }

    private static Row row(Random random, HostPdus host) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        List<String> pdus = new ArrayList<>();
        bytes.writeBytes(host.initialize());
        for (int count = 1 + random.nextInt(6); count > 0; count--) {
            int id = random.nextInt(1 << 16);
            boolean isCommand = random.nextBoolean();
            int most = random.nextInt(8) > 0 ? 64 : isCommand ? 16384 : 70_000;
            byte[] data =
                    new byte[isCommand && random.nextBoolean() ? 0 : 1 + random.nextInt(most)];
            random.nextBytes(data);
            int field = random.nextInt(1 << 30);
            bytes.writeBytes(
                    isCommand
                            ? host.command(HostPdus.entry(1, id, 1, data.length, field), data)
                            : host.data(id, 1, field, true, 4 * random.nextInt(3), data));
            pdus.add(described(isCommand, id, field, data));
        }
        return new Row(bytes.toByteArray(), pdus);
    }

    private static String described(boolean isCommand, int id, long field, byte[] data) {
        return (isCommand ? "command " : "data ")
                + id
                + " "
                + field
                + " "
                + data.length
                + " "
                + HostPdus.digest(data, 0, data.length);
    }

    /** Also checks that no buffer is left. */
    private List<String> read(byte[] bytes, Random random) {
        List<String> pdus = new ArrayList<>();
        PduReader reader = new PduReader(allocator, new Recorder(pdus));
        int most = 1 << random.nextInt(17);
        try {
            for (int at = 0; at < bytes.length; ) {
                int length = Math.min(bytes.length - at, 1 + random.nextInt(most));
                ByteBuf piece = allocator.heapBuffer(length).writeBytes(bytes, at, length);
                at += length;
                try {
                    reader.consume(piece);
                } finally {
                    piece.release();
                }
            }
        } catch (TransportError error) {
            pdus.add("error " + error.kind);
        }
        reader.stop();
        assertThat(allocator.metric().usedHeapMemory()).isZero();
        return pdus;
    }

    private record Recorder(List<String> pdus) implements PduReader.Listener {
        @Override
        public void onInitialize(Framing framing) {}

        @Override
        public void onCommand(Command command) {
            pdus.add(described(true, command.id, command.dword10, taken(command.takeData())));
        }

        @Override
        public void onDataHeader(PduReader.DataHeader header) {}

        @Override
        public void onData(PduReader.DataHeader header, ByteBuf data) {
            pdus.add(described(false, header.commandId(), header.offsetBytes(), taken(data)));
        }

        private static byte[] taken(ByteBuf data) {
            byte[] bytes = ByteBufUtil.getBytes(data);
            data.release();
            return bytes;
        }

        @Override
        public void onWrongDataDigest(int commandId) {
            pdus.add("error DATA_DIGEST");
        }

        @Override
        public void onTermination(int fatalStatus) {
            pdus.add("error of the host");
        }
    }

    private static HostPdus anyHost(Random random) {
        return new HostPdus(random.nextBoolean(), random.nextBoolean());
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void howeverItIsCutTheSamePdusComeOut(long seed) {
        Random random = new Random(seed);
        for (int round = 0; round < ROUNDS; round++) {
            Row row = row(random, anyHost(random));

            assertThat(read(row.bytes(), random)).isEqualTo(row.pdus());
        }
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void aPduThatIsCutOffIsNeverHandedOn(long seed) {
        Random random = new Random(seed);
        for (int round = 0; round < ROUNDS; round++) {
            Row row = row(random, anyHost(random));

            List<String> got =
                    read(Arrays.copyOf(row.bytes(), random.nextInt(row.bytes().length)), random);

            assertThat(got)
                    .hasSizeLessThan(row.pdus().size())
                    .isEqualTo(row.pdus().subList(0, got.size()));
        }
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void withDigestsAFlippedBitNeverChangesAPdu(long seed) {
        Random random = new Random(seed);
        for (int round = 0; round < ROUNDS; round++) {
            Row row = row(random, new HostPdus(true, true));
            row.bytes()[IC_BYTES + random.nextInt(row.bytes().length - IC_BYTES)] ^=
                    (byte) (1 << random.nextInt(8));

            List<String> got = read(row.bytes(), random);

            got.removeIf(pdu -> pdu.startsWith("error"));
            assertThat(got).isEqualTo(row.pdus().subList(0, got.size()));
        }
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void damageIsJudgedAlikeHoweverItIsCutAndNothingFollowsAnError(long seed) {
        Random random = new Random(seed);
        for (int round = 0; round < ROUNDS; round++) {
            byte[] bytes = row(random, anyHost(random)).bytes();
            for (int count = 1 + random.nextInt(4); count > 0; count--) {
                int index =
                        random.nextBoolean()
                                ? IC_BYTES + random.nextInt(8)
                                : random.nextInt(bytes.length);
                bytes[index] = (byte) random.nextInt();
            }

            List<String> got = read(bytes, random);

            assertThat(read(bytes, random)).isEqualTo(got);
            assertThat(got.subList(0, Math.max(0, got.size() - 1)))
                    .noneMatch(pdu -> pdu.startsWith("error"));
        }
    }
}
