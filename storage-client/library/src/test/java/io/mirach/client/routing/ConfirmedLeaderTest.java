package io.mirach.client.routing;

import static io.mirach.client.routing.ConfirmedLeader.TRUSTED_NANOS;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.UUID;
import org.junit.jupiter.api.Test;

class ConfirmedLeaderTest {
    private static final UUID OLD = new UUID(0, 1);
    private static final UUID NEW = new UUID(0, 2);

    private final ConfirmedLeader leader = new ConfirmedLeader();

    @Test
    void aConfirmationEndsBeforeASuccessorCanAnswer() {
        assertThat(leader.visit(OLD).isTrusted(0, 10)).isFalse();
        leader.visit(OLD).confirm(10);

        assertThat(leader.visit(OLD).isTrusted(0, 9 + TRUSTED_NANOS)).isTrue();
        assertThat(leader.visit(OLD).isTrusted(0, 10 + TRUSTED_NANOS)).isFalse();
    }

    @Test
    void aConfirmationFromWhileOthersWroteDoesNotCount() {
        leader.visit(OLD).confirm(10);

        assertThat(leader.visit(OLD).isTrusted(11, 12)).isFalse();
    }

    @Test
    void aMemberIsNotTrustedAfterAnotherWasAskedEvenIfNoTimePasses() {
        ConfirmedLeader.Visit first = leader.visit(OLD);
        first.confirm(10);
        assertThat(leader.visit(NEW).isTrusted(0, 10)).isFalse();
        assertThat(leader.visit(OLD).isTrusted(0, 10)).isFalse();

        first.confirm(10);
        assertThat(leader.visit(OLD).isTrusted(0, 10)).as("after a late answer").isFalse();
    }
}
