package io.mirach.raft.ratis;

import static io.mirach.raft.ratis.Recollection.PATIENCE_NANOS;
import static io.mirach.raft.ratis.Recollection.STALL_NANOS;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.raft.LogPosition;
import io.mirach.raft.ratis.Recollection.Contact;
import io.mirach.raft.ratis.peer.Standing;
import java.util.List;
import org.junit.jupiter.api.Test;

class RecollectionTest {
    private static final long SECOND = 1_000_000_000;
    private static final LogPosition OLD = new LogPosition(2, 10);
    private static final LogPosition NEW = new LogPosition(2, 11);

    private Recollection replica = new Recollection(false, 0);
    private long now;
    private boolean wentBack;

    private void pass(long nanos, Contact contact) {
        for (long end = now + nanos; now < end; ) {
            now += SECOND;
            replica.observe(contact, OLD, wentBack, now);
        }
    }

    @Test
    void onceAllHaveAnsweredOnlyTheNewestLogMayLead() {
        replica.heard(List.of(new Standing(OLD, false, 0, 0), new Standing(NEW, false, 0, 0)), 2);
        pass(SECOND, Contact.NONE);

        assertThat(replica.admits(OLD)).isFalse();
        assertThat(replica.admits(NEW)).isTrue();
    }

    @Test
    void aVoterThatIsAwayIsAwaitedForAMinuteAfterTheLastLeader() {
        replica.heard(List.of(new Standing(OLD, false, 0, 0)), 2);
        pass(2 * PATIENCE_NANOS, Contact.LAGS);
        pass(PATIENCE_NANOS - SECOND, Contact.NONE);
        assertThat(replica.admits(NEW)).isFalse();

        pass(SECOND, Contact.NONE);
        assertThat(replica.admits(OLD)).isTrue();
    }

    @Test
    void aDiskThatIsKnownToHaveGoneBackWaitsWithoutALimit() {
        wentBack = true;
        replica.heard(List.of(new Standing(NEW, false, 0, 0)), 2);
        pass(10 * PATIENCE_NANOS, Contact.NONE);

        assertThat(replica.admits(NEW)).isFalse();
    }

    @Test
    void aMinuteAloneDoesNotHideWhatTheFirstPeerKnows() {
        replica.heard(List.of(), 2);
        pass(2 * PATIENCE_NANOS, Contact.NONE);
        assertThat(replica.admits(OLD)).isTrue();

        wentBack = true;
        replica.heard(List.of(new Standing(OLD, false, 0, 0)), 2);
        pass(2 * PATIENCE_NANOS, Contact.NONE);
        assertThat(replica.admits(OLD)).isFalse();
    }

    @Test
    void theWaitIsNotRepeatedOnceItHasEndedInAnElection() {
        pass(PATIENCE_NANOS, Contact.NONE);
        pass(SECOND, Contact.LAGS);
        pass(SECOND, Contact.NONE);

        assertThat(replica.admits(OLD)).isTrue();
    }

    @Test
    void aWitnessSparesTheWait() {
        replica.heard(List.of(new Standing(NEW, true, 0, 0)), 2);

        assertThat(replica.admits(OLD)).isFalse();
        assertThat(replica.admits(NEW)).isTrue();
    }

    @Test
    void aReplicaThatLaggedOrWasCutOffIsNoWitness() {
        pass(SECOND, Contact.KEEPS_UP);
        assertThat(replica.isWitness(now)).as("before it is sure itself").isFalse();

        replica = new Recollection(true, now);
        pass(SECOND, Contact.KEEPS_UP);
        pass(PATIENCE_NANOS - SECOND, Contact.NONE);
        assertThat(replica.isWitness(now)).isTrue();
        pass(SECOND, Contact.NONE);
        assertThat(replica.isWitness(now)).isFalse();

        pass(SECOND, Contact.KEEPS_UP);
        pass(SECOND, Contact.LAGS);
        assertThat(replica.isWitness(now)).isFalse();
    }

    @Test
    void aProcessThatStoodStillDoesNotBelieveInItsLeader() {
        replica = new Recollection(true, now);
        pass(SECOND, Contact.KEEPS_UP);
        now += STALL_NANOS;
        pass(3 * SECOND, Contact.KEEPS_UP);
        assertThat(replica.isWitness(now)).isFalse();

        pass(STALL_NANOS, Contact.KEEPS_UP);
        assertThat(replica.isWitness(now)).isTrue();
    }
}
