package io.mirach.nvme;

import static io.mirach.model.Attachment.Mode.READ_WRITE;
import static io.mirach.nvme.OneSubsystem.HOST;
import static io.mirach.nvme.RawHost.DO_NOT_RETRY;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.os.LocalPeers;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Who may connect. */
class AdmissionTest {
    private static int statusOfConnect(OneSubsystem target, String subsystem, String host) {
        RawHost admin = target.open(false).initialize();
        admin.sendConnect(0, 0xffff, subsystem, host, 0);
        int status = admin.answer().status();
        admin.awaitEnd();
        return status;
    }

    @Test
    void onlyTheLeadersWordThatAnOrderIsGoneIsFinal() {
        try (OneSubsystem target = new OneSubsystem()) {
            String nqn = target.subsystem.order().subsystemNqn();
            assertThat(statusOfConnect(target, nqn, "nqn.other")).isEqualTo(0x184);
            assertThat(statusOfConnect(target, "nqn.gone", HOST)).isEqualTo(0x182 | DO_NOT_RETRY);

            target.hearsLeader = false;
            RawHost inDoubt = target.open(false).initialize();
            inDoubt.sendConnect(0, 0xffff, "nqn.gone", HOST, 0);
            inDoubt.awaitEnd();
        }
    }

    /** The CSI plug-in's {@code OrderCheck} relies on this. */
    @Test
    void aConnectThatNamesAControllerTellsWhetherItsOrderIsGone() {
        try (OneSubsystem target = new OneSubsystem()) {
            assertThat(target.connecting(0, 0, false).answer().status()).isEqualTo(0x182);
            RawHost asking = target.open(false).initialize();
            asking.sendConnect(0, 0, "nqn.gone", HOST, 0);
            assertThat(asking.answer().status()).isEqualTo(0x182 | DO_NOT_RETRY);
        }
    }

    @Test
    void plainTextIsForTheAddressesOfTheOrderAndNoLonger() {
        try (OneSubsystem target =
                new OneSubsystem(
                        READ_WRITE, "nvme+plain://127.0.0.1:0", Duration.ofMinutes(1), 9)) {
            assertThat(target.connecting(0, 0xffff, false).answer().status()).isEqualTo(0x184);

            target.subsystem.follow(
                    OneSubsystem.order(READ_WRITE, "127.0.0.1"), OneSubsystem.SIZE_BYTES);
            OneSubsystem.Host host = target.connect(false);

            target.subsystem.follow(
                    OneSubsystem.order(READ_WRITE, "192.0.2.1"), OneSubsystem.SIZE_BYTES);
            host.io().awaitEnd();
            host.admin().awaitEnd();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "nvme+plain, LOCAL_ROOT, 0x184",
        "nvme+plain, ANYBODY,    0",
        "nvme,       ANYBODY,    0x184"
    })
    void withoutASecretOthersThanRootNeedAPlainListenerThatAllowsIt(
            String scheme, NvmeLimits.WithoutSecret allowed, int status, @TempDir Path proc)
            throws IOException {
        // No table shows the peer's socket as root's.
        Files.writeString(proc.resolve("status"), "");
        Duration patience = Duration.ofMinutes(1);
        try (OneSubsystem target =
                new OneSubsystem(
                        READ_WRITE,
                        scheme + "://127.0.0.1:0",
                        new NvmeLimits(9, patience, patience, patience, 1 << 20, allowed, true),
                        new LocalPeers(proc))) {
            target.subsystem.follow(
                    OneSubsystem.order(READ_WRITE, "127.0.0.1"), OneSubsystem.SIZE_BYTES);
            assertThat(target.connecting(0, 0xffff, false).answer().status()).isEqualTo(status);
        }
    }

    @Test
    void aQueueJoinsOnlyThePresentControllerAndOnlyOnce() {
        try (OneSubsystem target = new OneSubsystem()) {
            int old = target.connect(false).controller();
            int present = target.connect(false).controller();

            assertThat(new int[] {old % 2, present % 2}).as("the second gateway's").containsOnly(0);
            assertThat(target.connecting(2, old, false).answer().status()).isEqualTo(0x182);
            assertThat(target.connecting(1, present, false).answer().status()).isEqualTo(0x182);
            assertThat(target.connecting(OneSubsystem.LOOPS + 1, present, false).answer().status())
                    .isEqualTo(0x182);
            assertThat(target.connecting(OneSubsystem.LOOPS, present, false).answer().status())
                    .isZero();
        }
    }

    @Test
    void connectionsThatSayNothingGiveWayToAHost() {
        try (OneSubsystem target =
                new OneSubsystem(READ_WRITE, "nvme://127.0.0.1:0", Duration.ofMinutes(1), 2)) {
            RawHost idle = target.open(false).initialize();
            target.open(false).initialize();

            OneSubsystem.Host host = target.connect(false);

            idle.awaitEnd();
            target.open(false).awaitEnd();
            host.syncIo();
        }
    }
}
