package io.mirach.nvme;

import static io.mirach.nvme.HostPdus.entry;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What NVMe requires of every controller, though Linux does without it. */
@Tag("slow")
class AdminCommandsTest {
    private final OneSubsystem target = new OneSubsystem();
    private final RawHost admin = target.connect(false).admin();

    @AfterEach
    void end() {
        target.close();
    }

    private RawHost.Answer log(int page) {
        return admin.call(entry(0x02, 1, -1, 64, page | (15 << 16)));
    }

    @ParameterizedTest
    @CsvSource({
        "1,0,7,3",
        "2,0,0,0x20",
        "4,0,343,350",
        "4,0x100000,0x100000,0x100005",
        "5,0,0,9",
        "10,0,0,1"
    })
    void aFeatureKeepsItsValue(int feature, int selector, int before, int after) {
        assertThat(admin.call(entry(0x0a, 1, 0, 0, feature, selector)).result()).isEqualTo(before);
        assertThat(admin.call(entry(0x09, 1, 0, 0, feature, after)).status()).isZero();
        assertThat(admin.call(entry(0x0a, 1, 0, 0, feature, selector)).result()).isEqualTo(after);
    }

    @ParameterizedTest
    @CsvSource({
        "2,1,0x4002",
        "4,0x10000,0x4002",
        "5,0x10000,0x4002",
        "6,1,0x4002",
        "7,0xffff,0x4002",
        "0x81,1,0xc",
        "0x80000001,0,0x410d"
    })
    void whatCannotBeSetIsRefused(long feature, int value, int status) {
        assertThat(admin.call(entry(0x09, 1, 0, 0, (int) feature, value)).status())
                .isEqualTo(status);
    }

    @Test
    void theFirstControllersGetAQueueForEachLoopAndLaterOnesFour() {
        assertThat(offeredQueues(admin)).isEqualTo(OneSubsystem.LOOPS);
        // An eighth of the 100 that the target takes.
        for (int i = 0; i < 12; i++) {
            target.open(false).initialize();
        }
        assertThat(offeredQueues(target.connect(false).admin())).isEqualTo(4);
    }

    private static long offeredQueues(RawHost host) {
        return (host.call(entry(0x09, 1, 0, 0, 0x07, 0x3f_003f)).result() & 0xffff) + 1;
    }

    @Test
    void theHostIdentifierIsThatOfTheConnect() {
        assertThat(admin.call(entry(0x0a, 1, 0, 16, 0x81, 1)).data())
                .isEqualTo(HostPdus.bytes(16).putLong(0, 7).array());
    }

    @Test
    void anAbortSaysThatNothingWasAborted() {
        RawHost.Answer answer = admin.call(entry(0x08, 1, 0, 0, 1));
        assertThat(answer.status()).isZero();
        assertThat(answer.result()).isOne();
    }

    @Test
    void thereAreNoErrorsAndOneFirmware() {
        assertThat(log(1).data()).isEqualTo(new byte[64]);
        assertThat(log(3).data()).startsWith(1, 0, 0, 0, 0, 0, 0, 0, '1', ' ');
    }

    @Test
    void largeLogsAreBoundedAndSentOneAtATime() {
        byte[] large = admin.pdus.command(HostPdus.log(1, 1, 1 << 20), new byte[0]);
        admin.send(HostPdus.bytes(2 * large.length).put(large).put(large).array());

        assertThat(admin.answer().data()).hasSize(1 << 20);
        assertThat(admin.answer().status()).isEqualTo(0x0c);
        assertThat(admin.call(HostPdus.log(1, 1, 1 << 20)).status()).isZero();
        assertThat(admin.call(HostPdus.log(1, 1, 2 << 20)).status()).isEqualTo(0x4002);
    }

    @Test
    void readingClearsTheChangedNamespacesUnlessItRetainsThem() {
        assertThat(log(4).page().getInt(0)).isZero();
        target.subsystem.follow(target.subsystem.order(), 2 * OneSubsystem.SIZE_BYTES);
        assertThat(log(0x8004).page().getInt(0)).isOne();
        assertThat(log(4).page().getInt(0)).isOne();
        assertThat(log(4).page().getInt(0)).isZero();
    }

    @Test
    void noNamespacesAreListedAfterTheHighestIds() {
        assertThat(admin.call(entry(0x06, 1, -3, 4096, 2)).status()).isZero();
        assertThat(admin.call(entry(0x06, 1, -2, 4096, 2)).status()).isEqualTo(0x400b);
    }
}
