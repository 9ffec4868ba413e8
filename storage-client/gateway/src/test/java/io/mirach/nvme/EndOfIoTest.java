package io.mirach.nvme;

import static io.mirach.nvme.HostPdus.entry;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.awaitility.Awaitility.await;

import io.mirach.testing.SparseVolume;
import java.io.IOException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class EndOfIoTest {
    private final OneSubsystem target = new OneSubsystem();
    private final SparseVolume volume = target.attach();
    private final OneSubsystem.Host host = target.connect(false);

    @AfterEach
    void stop() {
        volume.releaseAll();
        target.close();
    }

    private long status() {
        return host.admin().call(entry(0x7f, 1, 4, 0, 0, 0x1c)).result();
    }

    @ParameterizedTest
    @CsvSource({"0x464001, 5, 9", "0x460000, 1, 0"})
    void aShutdownOrResetIsCompleteOnlyWhenNothingCanLand(
            int configuration, int during, int after) {
        volume.hold();
        host.io().sendWrite(1, 0, new byte[512]);
        host.syncIo();
        host.admin().call(entry(0x7f, 1, 0, 0, 0, 0x14, configuration));
        assertThat(volume.newestRequester().isCancelled()).isTrue();
        assertThat(status()).isEqualTo(during);
        volume.releaseAll();
        assertThat(status()).isEqualTo(after);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theEndOfAnyConnectionCancelsTheControllersRequests(boolean admin) {
        volume.hold();
        host.io().sendWrite(1, 0, new byte[512]);
        host.syncIo();
        assertThat(volume.newestRequester().isCancelled()).isFalse();
        (admin ? host.admin() : host.io()).close();
        assertThatNoException()
                .as("the request is cancelled")
                .isThrownBy(() -> await().until(volume.newestRequester()::isCancelled));
    }

    @Test
    void anIdleQueueEndsAloneAndItsNumberIsFreeAgain() throws IOException {
        RawHost other = target.connecting(2, host.controller(), false);
        assertThat(other.answer().status()).isZero();
        assertThat(host.io().call(HostPdus.io(0x02, 1, 0, 512)).status()).isZero();
        host.io().hangUp();
        await().until(() -> target.connecting(1, host.controller(), false).answer().status() == 0);
        assertThat(other.call(HostPdus.io(0x02, 1, 0, 512)).status()).isZero();
    }
}
