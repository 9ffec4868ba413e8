package io.mirach.nvme;

import static io.mirach.nvme.OneSubsystem.filled;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.testing.SparseVolume;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** One host with two controllers at one gateway. */
class TwoNetworksTest {
    private final OneSubsystem target = new OneSubsystem();
    private final SparseVolume volume = target.attach();
    private final OneSubsystem.Host first = target.connect(false);
    private final OneSubsystem.Host second = onAnotherNetwork();

    private OneSubsystem.Host onAnotherNetwork() {
        target.useAnotherNetwork();
        return target.connect(false);
    }

    @AfterEach
    void end() {
        volume.releaseAll();
        target.close();
    }

    private static void failOverTo(OneSubsystem.Host host, int value) {
        assertThat(host.readPathState()).isEqualTo(2);
        host.io().sendWrite(1, 0, filled(512, value));
        host.syncIo();
    }

    private static void roundTrip(OneSubsystem.Host host) {
        host.requestEvent();
        assertThat(host.admin().answer().id()).isEqualTo(31);
        host.requestEvent();
        host.syncAdmin();
    }

    @Test
    void bothStayAndTheSecondAlwaysRanksBelowTheFirst() {
        assertThat(first.readPathState()).isEqualTo(1);
        assertThat(second.readPathState()).isEqualTo(2);
        target.hearsLeader = false;
        target.subsystem.look();
        assertThat(first.readPathState()).isEqualTo(2);
        assertThat(second.readPathState()).isEqualTo(3);
        assertThat(second.io().call(HostPdus.io(0x02, 1, 0, 512)).status()).isEqualTo(0x302);
        assertThat(first.io().call(HostPdus.io(0x02, 1, 0, 512)).status()).isZero();
    }

    @Test
    void theSecondBecomesOptimizedWhenTheFirstEnds() {
        first.admin().close();
        await().until(() -> second.readPathState() == 1);
        roundTrip(second);
        assertThat(second.io().call(HostPdus.io(0x02, 1, 0, 512)).status()).isZero();
    }

    @Test
    void aWriteThatWaitedInTheNetworkIsNotServed() {
        first.readPathState();
        failOverTo(second, 2);
        roundTrip(second);
        assertThat(second.io().answer().status()).isZero();
        first.io().sendWrite(1, 0, filled(512, 1));
        assertThat(first.io().answer().status()).isEqualTo(0x302);

        // Nor if admin commands have waited with it.
        failOverTo(first, 1);
        first.requestEvent();
        first.admin().answer();
        first.syncIo();
        assertThat(volume.calls()).hasSize(1);
    }

    @Test
    void aRepetitionWaitsForTheWriteThatHasStarted() {
        volume.hold();
        first.io().sendWrite(1, 0, filled(512, 1));
        first.syncIo();
        failOverTo(second, 2);
        roundTrip(second);
        second.syncIo();
        second.syncIo();
        assertThat(volume.heldCount()).isOne();
        first.io().awaitEnd();
        // Linux may be about to shut it down.
        first.syncAdmin();

        volume.releaseAll();
        second.admin().answer();
        second.requestEvent();
        assertThat(second.io().answer().status()).isZero();
        assertThat(second.io().call(HostPdus.io(0x02, 1, 0, 512)).data()).isEqualTo(filled(512, 2));
    }

    @Test
    void aWithdrawalEndsBoth() {
        target.subsystem.end("its order was withdrawn");
        first.io().awaitEnd();
        second.io().awaitEnd();
    }

    @Test
    void aHostWithoutMultipathChangesItsNetworkByARoundTrip() {
        second.io().sendWrite(1, 0, filled(512, 2));
        second.syncIo();
        roundTrip(second);
        assertThat(second.io().answer().status()).isZero();

        first.io().sendWrite(1, 0, filled(512, 1));
        first.syncIo();
        assertThat(volume.calls()).as("the late write waits").hasSize(1);
    }
}
