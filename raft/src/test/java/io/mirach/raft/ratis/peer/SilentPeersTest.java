package io.mirach.raft.ratis.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class SilentPeersTest {
    private static final UUID PEER = new UUID(0, 1);

    private final EmbeddedChannel channel = new EmbeddedChannel();
    private final List<UUID> silent = new ArrayList<>();
    private final SilentPeers peers = new SilentPeers(channel.eventLoop(), 1_000, silent::add);

    SilentPeersTest() {
        channel.freezeTime();
        peers.heard(PEER);
    }

    private void pass(int steps, long stepMs) {
        for (int step = 0; step < steps; step++) {
            channel.advanceTimeBy(stepMs, TimeUnit.MILLISECONDS);
            channel.runScheduledPendingTasks();
        }
    }

    @Test
    void aPeerIsToldOfOnceAfterASecondOfSilence() {
        pass(9, 100);
        peers.heard(PEER);
        pass(10, 100);
        assertThat(silent).isEmpty();
        pass(2, 100);
        assertThat(silent).containsExactly(PEER);
        pass(50, 100);
        assertThat(silent).hasSize(1);
    }

    @Test
    void aPauseOfThisProcessBlamesNobody() {
        pass(1, 60_000);
        assertThat(silent).isEmpty();
    }
}
