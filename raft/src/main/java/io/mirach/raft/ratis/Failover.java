package io.mirach.raft.ratis;

import io.mirach.raft.RaftHostConfig;
import io.mirach.raft.ratis.lease.LeaseTimer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import org.apache.ratis.server.impl.EarlyElection;

/**
 * Has a replica whose leader seems gone stand for election before its timeout. That is only a hint:
 * the pre-vote protects a leader that others still follow, and a successor waits for older read
 * leases as usual. Works on the group's thread, since Ratis holds its lock while it syncs a vote.
 */
record Failover(RatisGroup<?> group, LeaseTimer timer, RaftHostConfig config) {
    // Ratis reports neither the end of an append nor a lost election.
    private static final long POLL_NANOS = Duration.ofMillis(10).toNanos();

    /** Any thread; never blocks. */
    void begin(UUID leader) {
        group.offLock(() -> forget(leader));
    }

    private void forget(UUID leader) {
        if (!group.alive()
                || !EarlyElection.forgetLeader(
                        group.view().division(), PeerIds.raftPeerId(leader))) {
            return;
        }
        List<UUID> survivors =
                new ArrayList<>(
                        ReplicaView.members(group.view().division().getRaftConf()).voters());
        survivors.remove(leader);
        Collections.sort(survivors);
        // Spreads the leader's groups over its followers.
        Collections.rotate(survivors, group.groupId().hashCode());
        long now = timer.nanoTime();
        group.votingRight()
                .turns()
                .begin(survivors.indexOf(config.peerId()), survivors.size(), now);
        standInTurn(now + config.electionTimeoutMax().toNanos());
    }

    private void standInTurn(long untilNanos) {
        if (group.alive() && group.leader().isEmpty() && timer.nanoTime() - untilNanos < 0) {
            EarlyElection.stand(group.view().division(), this::takesTurn);
            timer.schedule(() -> group.offLock(() -> standInTurn(untilNanos)), POLL_NANOS);
        }
    }

    private boolean takesTurn() {
        return group.votingRight().standsEarly(timer.nanoTime())
                && !group.stateMachine().isMixed()
                && group.votingRight().turns().take(timer.nanoTime());
    }
}
