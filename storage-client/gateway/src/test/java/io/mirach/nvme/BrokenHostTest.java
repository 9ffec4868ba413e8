package io.mirach.nvme;

import static io.mirach.nvme.HostPdus.io;
import static io.mirach.nvme.OneSubsystem.filled;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.model.Attachment;
import io.mirach.testing.SparseVolume;
import java.time.Duration;
import java.util.Arrays;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A host that breaks a rule loses its connection, writes nothing, and keeps no memory. */
@Tag("slow")
class BrokenHostTest {
    private static OneSubsystem impatient() {
        return new OneSubsystem(
                Attachment.Mode.READ_WRITE, "nvme://127.0.0.1:0", Duration.ofSeconds(2), 9);
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "a type that only controllers send, false, 0, 0x01, 1",
        "a second ICReq,                    false, 0, 0x04, 2",
        "a digest that was not agreed,      false, 1, 0x01, 1",
        "a wrong header length,             false, 2, 0x08, 1",
        "data inside the header,            false, 3, 0x40, 1",
        "an oversized PDU,                  false, 7, 0x7f, 5",
        "a wrong header digest,             true, 50, 0x01, 3"
    })
    void aMalformedPduEndsItsConnectionWithTheSpecificationsError(
            String what, boolean digests, int index, int flipped, int fatalStatus) {
        try (OneSubsystem target = new OneSubsystem()) {
            SparseVolume volume = target.attach();
            RawHost io = target.connect(digests).io();
            byte[] write = io.pdus.command(io(0x01, 1, 0, 512), filled(512, 1));
            write[index] ^= (byte) flipped;

            io.send(write);

            assertThat(io.termination()).isEqualTo(fatalStatus);
            assertThat(volume.calls()).isEmpty();
            target.connect(digests).syncIo();
        }
    }

    /** The data that the PDU's length leaves out is a well-formed Write Zeroes. */
    @ParameterizedTest
    @CsvSource({"false, 0", "false, 512", "true, 0"})
    void dataBehindAPduThatIsTooShortIsNeverTakenForACommand(boolean askedFor, int countedBytes) {
        try (OneSubsystem target = new OneSubsystem()) {
            SparseVolume volume = target.attach();
            RawHost io = target.connect(false).io();
            byte[] data =
                    HostPdus.bytes(1024)
                            .put(countedBytes, io.pdus.command(io(0x08, 2, 0, 4096), new byte[0]))
                            .array();
            byte[] pdu = io.pdus.command(io(0x01, 1, 0, 1024), data);
            if (askedFor) {
                io.send(io(0x01, 1, 0, 1024));
                pdu = io.pdus.data(1, io.readyToTransfer(), 0, true, data);
            }

            io.send(HostPdus.bytes(pdu.length).put(pdu).putInt(4, pdu[2] + countedBytes).array());

            assertThat(io.termination()).isOne();
            assertThat(volume.calls()).isEmpty();
        }
    }

    @Test
    void aWrongDataDigestFailsItsCommandSoThatItIsRepeated() {
        try (OneSubsystem target = new OneSubsystem()) {
            SparseVolume volume = target.attach();
            RawHost io = target.connect(true).io();
            io.send(io(0x01, 5, 0, 65536));
            byte[] data = io.pdus.data(5, io.readyToTransfer(), 0, true, filled(65536, 1));
            data[1000]++;

            io.send(data);

            assertThat(io.answer())
                    .extracting(RawHost.Answer::id, RawHost.Answer::status)
                    .containsExactly(5, 0x22);
            io.awaitEnd();
            assertThat(volume.calls()).isEmpty();
        }
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "another tag,     5, 1,   0, 1024, 1",
        "another command, 6, 0,   0, 1024, 1",
        "a gap,           5, 0, 512,  512, 4",
        "too much,        5, 0,   0, 2048, 4"
    })
    void dataThatWasNotAskedForEndsTheConnection(
            String what, int id, int tagPlus, int offset, int length, int fatalStatus) {
        try (OneSubsystem target = new OneSubsystem()) {
            SparseVolume volume = target.attach();
            RawHost io = target.connect(false).io();
            io.send(io(0x01, 5, 0, 1024));

            io.send(
                    io.pdus.data(
                            id, io.readyToTransfer() + tagPlus, offset, true, filled(length, 1)));

            assertThat(io.termination()).isEqualTo(fatalStatus);
            assertThat(volume.calls()).isEmpty();
        }
    }

    @Test
    void moreCommandsThanTheQueueHoldsEndIt() {
        try (OneSubsystem target = new OneSubsystem()) {
            SparseVolume volume = target.attach();
            RawHost io = target.connect(false).io();
            volume.hold();

            for (int id = 0; id <= 128; id++) {
                io.send(io(0x02, id, 0, 512));
            }

            assertThat(io.termination()).isEqualTo(2);
            volume.releaseAll();
        }
    }

    @Test
    void ioBeforeAConnectIsRefused() {
        try (OneSubsystem target = new OneSubsystem()) {
            RawHost stranger = target.open(false).initialize();

            stranger.sendWrite(1, 0, filled(1024, 1));

            assertThat(stranger.answer().status()).isEqualTo(0x0c);
            stranger.awaitEnd();
        }
    }

    @Test
    void aHostThatStopsInTheMiddleLosesItsConnectionButOneThatWaitsOrIdlesDoesNot() {
        try (OneSubsystem inPdu = impatient();
                OneSubsystem withoutData = impatient();
                OneSubsystem notReading = impatient();
                OneSubsystem waiting = impatient()) {
            SparseVolume slow = waiting.attach();
            OneSubsystem.Host patient = waiting.connect(false);
            slow.hold();
            patient.io().sendWrite(1, 0, filled(512, 1));
            RawHost silent = inPdu.open(false);
            RawHost halfway = inPdu.connect(false).io();
            halfway.send(
                    Arrays.copyOf(halfway.pdus.command(io(0x01, 1, 0, 512), filled(512, 1)), 300));
            RawHost owing = withoutData.connect(false).io();
            owing.send(io(0x01, 1, 0, 1 << 20));
            owing.readyToTransfer();
            notReading.attach();
            RawHost deaf = notReading.connect(false).io();
            for (int id = 0; id < 100; id++) {
                deaf.send(io(0x02, id, 0, 1 << 20));
            }

            silent.awaitEnd();
            halfway.awaitEnd();
            owing.awaitEnd();
            await().until(() -> notReading.budget.freeBytes() == OneSubsystem.MEMORY_BYTES);

            slow.releaseAll();
            assertThat(patient.io().answer().status()).isZero();
            patient.syncAdmin();
        }
    }

    @Test
    void aHostThatSendsNoKeepAliveLosesItsController() {
        try (OneSubsystem target = impatient()) {
            RawHost admin = target.open(false).initialize();
            admin.sendConnect(
                    0, 0xffff, target.subsystem.order().subsystemNqn(), OneSubsystem.HOST, 1000);

            target.complete(admin).io().awaitEnd();

            assertThat(target.subsystem.isConnected()).isFalse();
        }
    }
}
