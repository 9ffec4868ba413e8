package io.mirach.nvme;

import static io.mirach.nvme.HostPdus.entry;
import static io.mirach.nvme.RawHost.DO_NOT_RETRY;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.Attachment;
import io.mirach.model.ReservationState;
import io.mirach.model.Reservations;
import io.mirach.model.Reservations.Registrant;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What needs no cluster. NvmeHostsIT has the rest. */
@Tag("slow")
class ReservationCommandsTest {
    private static final String OTHER = "nqn.other";

    private static OneSubsystem target(Attachment.Mode mode) {
        return new OneSubsystem(mode, "nvme://127.0.0.1:0", Duration.ofMinutes(1), 100);
    }

    @ParameterizedTest
    @CsvSource({
        "READ_WRITE, 0x0d, 16, 0, 0, 0x01",
        "READ_ONLY, 0x0d, 16, 0, 0, 0x20",
        "SHARED, 0x0d, 16, 3, 0, 0x02",
        "SHARED, 0x0d, 16, 0x40000000, 0, 0x02",
        "SHARED, 0x11, 8, 0x100, 0, 0x0f",
        "SHARED, 0x15, 8, 2, 0, 0x02",
        "SHARED, 0x0e, 64, 15, 0, 0x18",
        "SHARED, 0x0e, 64, 16, 1, 0x0f",
        "SHARED, 0x0e, 0, -1, 1, 0x02"
    })
    void aBadCommandIsRefused(
            Attachment.Mode mode, int opcode, int bytes, int dword10, int dword11, int status) {
        try (OneSubsystem target = target(mode)) {
            assertThat(
                            target.connect(false)
                                    .io()
                                    .call(entry(opcode, 1, 1, bytes, dword10, dword11))
                                    .status())
                    .isEqualTo(status | DO_NOT_RETRY);
        }
    }

    private static ReservationState state(String by, boolean reserved, String... hosts) {
        List<Registrant> all =
                Stream.of(hosts).map(host -> new Registrant(host, new UUID(0, 1), 1)).toList();
        Optional<Reservations.Type> type =
                Optional.of(Reservations.Type.WRITE_EXCLUSIVE_ALL_REGISTRANTS)
                        .filter(any -> reserved);
        return new ReservationState(
                1, by, new Reservations(1, all, type, Optional.empty()), List.of());
    }

    /** Its number, its kind, and how many follow. */
    private static String notification(OneSubsystem.Host host) {
        ByteBuffer page = host.admin().call(entry(0x02, 9, -1, 64, 0x80 | (15 << 16))).page();
        return page.getLong(0) + " " + page.get(8) + " " + page.get(9);
    }

    @Test
    void aHostIsNotifiedOfWhatOthersDoUnlessItMasksThat() {
        String own = OneSubsystem.HOST;
        ReservationState both = state(own, true, own, OTHER);
        List<ReservationState> changes =
                List.of(
                        state(OTHER, true, OTHER),
                        state(OTHER, false, own, OTHER),
                        state(own, false),
                        state(OTHER, false));
        try (OneSubsystem target = target(Attachment.Mode.SHARED)) {
            OneSubsystem.Host host = target.connect(false);
            Runnable all =
                    () ->
                            changes.forEach(
                                    next -> List.of(both, next).forEach(target.subsystem::follow));
            all.run();
            host.requestEvent();
            assertThat(host.admin().answer().result()).isEqualTo(0x80_00_06);
            assertThat(host.admin().call(entry(0x09, 2, 1, 0, 0x82, 0b1010)).status()).isZero();
            all.run();

            assertThat(Stream.generate(() -> notification(host)).limit(5))
                    .containsExactly("1 1 3", "2 2 2", "3 3 1", "4 2 0", "0 0 0");
        }
    }

    /** The block layer of Linux sends two keys with every command, and nvme-cli one. */
    @ParameterizedTest
    @CsvSource({"8", "16"})
    void aReleaseMayBringAnUnusedKey(int bytes) {
        try (OneSubsystem target = target(Attachment.Mode.SHARED)) {
            target.attach();
            RawHost io = target.connect(false).io();
            io.send(io.pdus.command(entry(0x15, 1, 1, bytes, 0x100), new byte[bytes]));

            // It has reached the test's volume, which has no reservations.
            assertThat(io.answer().status()).isEqualTo(0x02 | DO_NOT_RETRY);
        }
    }

    private static void send(RawHost io, int opcode, int dword10, long key, long otherKey) {
        byte[] keys = HostPdus.bytes(16).putLong(key).putLong(otherKey).array();
        io.send(io.pdus.command(entry(opcode, 1, 1, 16, dword10), keys));
    }

    @ParameterizedTest
    @CsvSource({
        "0x0d, 2, 0, UNREGISTER",
        "0x0d, 8, 0, UNREGISTER",
        "0x0d, 2, 9, REPLACE",
        "0x11, 0x501, 0, PREEMPT"
    })
    void theNewKeyZeroUnregisters(int opcode, int dword10, long otherKey, String action)
            throws InterruptedException {
        try (OneSubsystem target = target(Attachment.Mode.SHARED)) {
            CutOffVolume volume = new CutOffVolume(target);
            RawHost io = target.connect(false).io();

            send(io, opcode, dword10, 1, otherKey);
            volume.next().run();

            assertThat(io.answer().status()).isZero();
            assertThat(volume.served).containsExactly(action);
        }
    }

    @Test
    void aReportFillsABufferThatIsLongerThanWhatIsAskedFor() throws InterruptedException {
        try (OneSubsystem target = target(Attachment.Mode.SHARED)) {
            CutOffVolume volume = new CutOffVolume(target);
            RawHost io = target.connect(false).io();

            io.send(entry(0x0e, 1, 1, 4096, 15, 1));
            volume.next().run();

            assertThat(io.answer().data()).hasSize(4096);
        }
    }

    /** A write and a Register. */
    @ParameterizedTest
    @CsvSource({"0x01, 512", "0x0d, 16"})
    void aChangeThatWaitedForItsDataThroughAPreemptNeverStarts(int opcode, int bytes) {
        try (OneSubsystem target = target(Attachment.Mode.SHARED)) {
            target.attach();
            RawHost io = target.connect(false).io();
            io.send(entry(opcode, 1, 1, bytes));
            int tag = io.readyToTransfer();

            target.subsystem.preempted();
            io.send(io.pdus.data(1, tag, 0, true, OneSubsystem.filled(bytes, 1)));

            assertThat(io.answer().status()).isEqualTo(0x83 | DO_NOT_RETRY);
            io.sendWrite(2, 0, OneSubsystem.filled(512, 1));
            assertThat(io.answer().status()).isZero();
        }
    }

    @Test
    void aPreemptAbortsTheChangesThatWaitForTheClusterButNoReadAndNothingLater()
            throws InterruptedException {
        try (OneSubsystem target = target(Attachment.Mode.SHARED)) {
            CutOffVolume volume = new CutOffVolume(target);
            RawHost io = target.connect(false).io();
            send(io, 0x0d, 0, 0, 1);
            io.sendWrite(2, 0, OneSubsystem.filled(512, 1));
            io.send(HostPdus.io(0x02, 3, 0, 512));
            List<Runnable> accepted = List.of(volume.next(), volume.next(), volume.next());

            target.subsystem.preempted();
            accepted.forEach(Runnable::run);
            volume.next().run();

            assertThat(Stream.generate(() -> io.answer().status()).limit(3))
                    .containsExactly(0x83 | DO_NOT_RETRY, 0x83 | DO_NOT_RETRY, 0);
            send(io, 0x0d, 0, 0, 1);
            volume.next().run();
            assertThat(io.answer().status()).isZero();
            assertThat(volume.served).containsExactly("read", "REGISTER");
        }
    }
}
