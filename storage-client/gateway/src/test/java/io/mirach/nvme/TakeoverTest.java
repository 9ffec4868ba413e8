package io.mirach.nvme;

import static io.mirach.model.PathState.INACCESSIBLE;
import static io.mirach.model.PathState.NON_OPTIMIZED;
import static io.mirach.model.PathState.OPTIMIZED;
import static io.mirach.nvme.OneSubsystem.filled;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.testing.SparseVolume;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** When a request may be served, and what the host is told of its path. */
@Tag("slow")
class TakeoverTest {
    private static final long PATH_CHANGED = 0x0c_03_02;

    private final OneSubsystem target = new OneSubsystem();

    @AfterEach
    void end() {
        target.close();
    }

    /** A write has come to this gateway, which has asked for the attachment. */
    private OneSubsystem.Host writing() {
        OneSubsystem.Host host = target.connect(false);
        assertThat(host.readPathState()).isEqualTo(2);
        host.io().sendWrite(1, 0, filled(512, 1));
        host.syncIo();
        assertThat(target.takeovers).hasSize(1);
        return host;
    }

    @Test
    void aWriteIsServedOnlyAfterARoundTripThatBeganWhenTheEpochWasLive() {
        OneSubsystem.Host host = writing();
        SparseVolume volume = target.grant();

        // This one may have been on its way for long.
        host.requestEvent();
        assertThat(host.admin().answer().result()).isEqualTo(PATH_CHANGED);
        host.syncAdmin();
        host.syncIo();
        assertThat(volume.calls()).isEmpty();

        host.requestEvent();
        assertThat(host.io().answer().status()).isZero();
        assertThat(volume.calls()).hasSize(1);
    }

    @Test
    void aWriteThatItsHostHasGivenUpIsNeverServed() {
        OneSubsystem.Host host = writing();
        host.requestEvent();
        host.syncAdmin();
        SparseVolume volume = target.grant();

        OneSubsystem.Host anew = target.connect(false);
        anew.requestEvent();
        anew.syncAdmin();

        host.io().awaitEnd();
        assertThat(volume.calls()).isEmpty();
    }

    @Test
    void aRoundTripForALostEpochBindsNoLaterOne() {
        OneSubsystem.Host host = writing();
        host.requestEvent();
        target.grant().fence();
        assertThat(host.admin().answer().result()).isEqualTo(PATH_CHANGED);
        assertThat(host.io().answer().status()).isEqualTo(0x302);
        target.pass(Duration.ofSeconds(2));
        SparseVolume later = target.attach();
        host.io().sendWrite(2, 0, filled(512, 2));

        host.requestEvent();
        host.admin().answer();
        host.syncIo();

        assertThat(later.calls()).isEmpty();
    }

    @Test
    void ioStartsNoTakeoverBeforeTheHostHasReadThePathAsNonOptimized() {
        OneSubsystem.Host host = target.connect(false);

        host.io().sendWrite(1, 0, filled(512, 1));

        assertThat(host.io().answer().status()).isEqualTo(0x302);
        target.subsystem.look();
        assertThat(target.takeovers).isEmpty();
    }

    @Test
    void aConflictIsTriedAgainAndAnyOtherRefusalSendsTheHostElsewhere() {
        OneSubsystem.Host host = writing();

        target.takeovers
                .remove()
                .completeExceptionally(new MirachException(ErrorCode.CONFLICT, ""));
        target.subsystem.look();
        target.takeovers.remove().completeExceptionally(new MirachException(ErrorCode.TIMEOUT, ""));

        assertThat(host.io().answer().status()).isEqualTo(0x302);
        assertThat(host.readPathState()).isEqualTo(3);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aNewControllerWaitsForTheRequestsOfTheOldOne(boolean writes) {
        SparseVolume volume = target.attach();
        OneSubsystem.Host old = target.connect(false);
        volume.hold();
        if (writes) {
            old.io().sendWrite(1, 0, filled(512, 1));
        } else {
            old.io().send(HostPdus.io(0x02, 1, 0, 512));
        }
        await().until(() -> volume.heldCount() == 1);

        // Also if one in between has given up.
        RawHost impatient = target.connecting(0, 0xffff, false);
        old.io().awaitEnd();
        RawHost admin = target.connecting(0, 0xffff, false);
        impatient.awaitEnd();
        await().during(Duration.ofMillis(200)).until(() -> !admin.hasUnread());

        volume.releaseAll();
        assertThat(target.complete(admin).io().call(HostPdus.io(0x02, 1, 0, 512)).data())
                .isEqualTo(filled(512, writes ? 1 : 0));
    }

    @Test
    void aPathWithoutTheDataKeyIsInaccessibleAndFencesNobody() {
        target.hasKey = false;
        target.due = true;
        target.subsystem.look();
        assertThat(target.subsystem.state()).isEqualTo(INACCESSIBLE);
        assertThat(target.takeovers).isEmpty();

        target.hasKey = true;
        target.subsystem.look();
        assertThat(target.takeovers).hasSize(1);
    }

    @Test
    void withoutTheLeaderAHolderServesOnAndAnotherIsInaccessible() {
        target.hearsLeader = false;
        target.subsystem.look();
        assertThat(target.subsystem.state()).isEqualTo(INACCESSIBLE);
        target.hearsLeader = true;
        target.attach();
        assertThat(target.subsystem.state()).isEqualTo(OPTIMIZED);
        RawHost io = target.connect(false).io();

        target.hearsLeader = false;
        target.subsystem.look();

        assertThat(target.subsystem.state()).isEqualTo(NON_OPTIMIZED);
        assertThat(io.call(HostPdus.io(0x02, 1, 0, 512)).status()).isZero();
    }

    @Test
    void aGatewayThatLosesTheEpochRestsLongerEachTimeButComesBack() {
        for (int seconds : new int[] {2, 4, 8, 16, 30, 30}) {
            assertRestAfterLoss(seconds);
        }
        target.pass(Duration.ofMinutes(1));
        assertRestAfterLoss(2);
    }

    private void assertRestAfterLoss(int seconds) {
        target.attach().fence();
        target.pass(Duration.ofSeconds(seconds).minusMillis(1));
        assertThat(target.subsystem.state()).isEqualTo(INACCESSIBLE);
        target.pass(Duration.ofMillis(1));
        assertThat(target.subsystem.state()).isEqualTo(NON_OPTIMIZED);
    }
}
