package io.mirach.nvme;

import static io.mirach.nvme.HostPdus.entry;
import static io.mirach.nvme.HostPdus.io;
import static io.mirach.nvme.OneSubsystem.SIZE_BYTES;
import static io.mirach.nvme.OneSubsystem.filled;
import static io.mirach.nvme.RawHost.DO_NOT_RETRY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.model.Attachment;
import io.mirach.protocol.ErrorCode;
import io.mirach.testing.SparseVolume;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What a host that keeps to the rules gets. */
@Tag("slow")
class CommandsTest {
    private static final long SECTORS = SIZE_BYTES / 512;
    private static final int MIB = 1 << 20;

    private final OneSubsystem target = new OneSubsystem();
    private final SparseVolume volume = target.attach();

    @AfterEach
    void end() {
        target.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void whatIsWrittenInsideACommandOrInPiecesIsReadBack(boolean digests) {
        RawHost io = target.connect(digests).io();
        byte[] large = new byte[MIB];
        new Random(1).nextBytes(large);

        io.sendWrite(1, 3, filled(512, 7));
        assertThat(io.answer().status()).isZero();
        io.send(io(0x01, 2, 9, MIB));
        int tag = io.readyToTransfer();
        io.send(io.pdus.data(2, tag, 0, false, Arrays.copyOf(large, 100)));
        io.send(io.pdus.data(2, tag, 100, true, Arrays.copyOfRange(large, 100, MIB)));
        assertThat(io.answer().status()).isZero();

        assertThat(io.call(io(0x02, 3, 3, 512)).data()).isEqualTo(filled(512, 7));
        assertThat(io.call(io(0x02, 4, 9, MIB)).data()).isEqualTo(large);
    }

    /** The targets of Linux and SPDK do not look at these fields. */
    @Test
    void lengthsCountWhereFlagsAndOffsetsAreMissingOrSuperfluous() {
        RawHost io = target.connect(false).io();
        io.send(io(0x01, 1, 0, 1024));
        int tag = io.readyToTransfer();
        io.send(io.pdus.data(1, tag, 0, true, filled(512, 7)));
        byte[] withoutOffset = io.pdus.data(1, tag, 512, false, filled(512, 7));
        withoutOffset[3] = 0;
        io.send(withoutOffset);
        assertThat(io.answer().status()).isZero();

        byte[] withDigestFlag = io.pdus.command(io(0x02, 2, 0, 1024), new byte[0]);
        withDigestFlag[1] |= 2;
        io.send(withDigestFlag);
        assertThat(io.answer().data()).isEqualTo(filled(1024, 7));
    }

    @Test
    void discardsAndZeroesFreeBlocks() {
        RawHost io = target.connect(false).io();
        io.sendWrite(1, 0, filled(16384, 1));
        io.answer();
        ByteBuffer ranges = HostPdus.bytes(4096).putInt(4, 8).putInt(20, 8).putLong(24, 16);

        io.send(io.pdus.command(entry(0x09, 2, 1, 4096, 1, 4), ranges.array()));
        assertThat(io.answer().status()).isZero();
        assertThat(volume.allocatedBlocks()).isEqualTo(2);
        assertThat(io.call(io(0x08, 3, 8, 4096)).status()).isZero();

        assertThat(volume.allocatedBlocks()).isEqualTo(1);
        assertThat(io.call(io(0x02, 4, 24, 4096)).data()).isEqualTo(filled(4096, 1));
    }

    @Test
    void aWrongCommandIsRefusedAndTheQueueGoesOn() {
        RawHost io = target.connect(false).io();

        for (long sector : new long[] {SECTORS - 1, -1, Long.MAX_VALUE, 1L << 55}) {
            assertThat(io.call(io(0x02, 1, sector, 1024)).status()).isEqualTo(0x80 | DO_NOT_RETRY);
        }
        ByteBuffer beyond = HostPdus.bytes(32).putInt(4, 8).putInt(20, 8).putLong(24, 1L << 55);
        io.send(io.pdus.command(entry(0x09, 2, 1, 32, 1, 4), beyond.array()));
        assertThat(io.answer().status()).isEqualTo(0x80 | DO_NOT_RETRY);
        assertThat(io.call(io(0x01, 1, 0, 2 * MIB)).status()).isEqualTo(0x02 | DO_NOT_RETRY);
        assertThat(io.call(io(0x02, 1, 0, 512).putInt(4, 2)).status())
                .isEqualTo(0x0b | DO_NOT_RETRY);
        assertThat(io.call(io(0x05, 1, 0, 512)).status()).isEqualTo(0x01 | DO_NOT_RETRY);
        io.send(io.pdus.command(io(0x01, 1, 0, 512), filled(1024, 1)));
        assertThat(io.answer().status()).isEqualTo(0x0f | DO_NOT_RETRY);

        assertThat(volume.calls()).isEmpty();
        assertThat(io.call(io(0x02, 1, SECTORS - 1, 512)).status()).isZero();
    }

    @ParameterizedTest
    @CsvSource({
        "NO_SPACE,0x4081",
        "FENCED,0x302",
        "BACK_PRESSURED,0x300",
        "CHECKSUM_MISMATCH,0x280"
    })
    void aFailureOfTheVolumeHasItsStatus(ErrorCode code, int status) {
        RawHost io = target.connect(false).io();
        volume.failWith(code);

        io.sendWrite(1, 0, filled(512, 1));

        assertThat(io.answer().status()).isEqualTo(status);
    }

    @Test
    void aReadOnlyOrderTakesNoChange() {
        try (OneSubsystem reading =
                new OneSubsystem(
                        Attachment.Mode.READ_ONLY,
                        "nvme://127.0.0.1:0",
                        Duration.ofMinutes(1),
                        9)) {
            SparseVolume content = reading.attach();
            OneSubsystem.Host host = reading.connect(false);

            assertThat(host.admin().call(entry(0x06, 1, 1, 4096, 0)).page().get(99)).isOne();
            assertThat(host.io().call(io(0x08, 1, 0, 512)).status()).isEqualTo(0x20 | DO_NOT_RETRY);
            assertThat(content.calls()).isEmpty();
        }
    }

    @Test
    void dataThatWasAskedForIsReadBehindCommandsThatWaitForMemory() {
        OneSubsystem.Host host = target.connect(false);
        RawHost io = host.io();
        volume.hold();
        for (int id = 0; id < 3; id++) {
            io.send(io(0x01, id, id * 2048L, MIB));
        }
        int[] tags = {io.readyToTransfer(), io.readyToTransfer()};
        io.sendWrite(3, 9000, filled(4096, 3));
        for (int id = 0; id < 2; id++) {
            io.send(io.pdus.data(id, tags[id], 0, true, filled(MIB, 1)));
        }
        await().until(() -> volume.heldCount() == 2);
        host.syncAdmin();
        assertThat(io.hasUnread()).isFalse();

        volume.releaseOldest();
        assertThat(io.answer().id()).isZero();
        io.send(io.pdus.data(2, io.readyToTransfer(), 0, true, filled(MIB, 2)));
        volume.releaseAll();

        assertThat(new int[] {io.answer().id(), io.answer().id(), io.answer().id()})
                .containsExactlyInAnyOrder(1, 2, 3);
    }

    @Test
    void aResizeIsToldAndTheSizeIsAlwaysTheLeaders() {
        OneSubsystem.Host host = target.connect(false);
        host.requestEvent();
        host.syncAdmin();

        target.subsystem.follow(target.subsystem.order(), 2 * SIZE_BYTES);
        assertThat(host.admin().answer().result()).isEqualTo(0x04_00_02);

        target.onRefresh = () -> target.subsystem.follow(target.subsystem.order(), 3 * SIZE_BYTES);
        assertThat(host.admin().call(entry(0x06, 1, 1, 4096, 0)).page().getLong(0))
                .isEqualTo(3 * SECTORS);
        target.hearsLeader = false;
        assertThat(host.admin().call(entry(0x06, 1, 1, 4096, 0)).status()).isEqualTo(0x300);
    }

    @Test
    void theAdminQueueAnswersTheShutdownAfterTheOthersAreClosed() {
        OneSubsystem.Host host = target.connect(false);
        host.io().close();

        assertThat(host.admin().call(entry(0x7f, 1, 0, 0, 0, 0x14, 0x46_4001)).status()).isZero();

        assertThat(host.admin().call(entry(0x7f, 2, 4, 0, 0, 0x1c)).result()).isEqualTo(0b1001);
    }

    @Test
    void whileTooMuchDataHasNoMemoryALargeWriteLetsSmallOnesPass() {
        RawHost io = target.connect(false).io();
        target.budget.addUnreserved(OneSubsystem.MEMORY_BYTES);
        byte[] large = io.pdus.command(io(0x01, 1, 0, MIB), new byte[0]);
        byte[] small = io.pdus.command(io(0x01, 2, 0, 512), filled(512, 2));
        io.send(ByteBuffer.allocate(large.length + small.length).put(large).put(small).array());
        assertThat(io.answer().id()).isEqualTo(2);
        io.send(io.pdus.data(1, io.readyToTransfer(), 0, true, filled(MIB, 1)));
        assertThat(io.answer().id()).isOne();
    }

    @Test
    void theRangesOfADiscardStayWithinItsMemory() {
        OneSubsystem.Host host = target.connect(false);
        ByteBuffer ranges = HostPdus.bytes(4096);
        for (int i = 0; i < 256; i++) {
            ranges.putInt(16 * i + 4, 14 * MIB / 512);
        }
        volume.hold();
        host.io().send(host.io().pdus.command(entry(0x09, 1, 1, 4096, 255, 4), ranges.array()));
        host.syncIo();
        assertThat(volume.heldCount()).isEqualTo(16);
        volume.releaseAll();
        assertThat(host.io().answer().status()).isZero();
        assertThat(volume.calls()).hasSize(256);
    }
}
