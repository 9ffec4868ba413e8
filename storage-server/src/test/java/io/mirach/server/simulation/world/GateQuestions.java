package io.mirach.server.simulation.world;

import io.mirach.raft.ReadLease;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * A leader's claims to lead, whose answers tell its node how full the followers' disks are. To save
 * CPU, it asks only those whose disks were filled. The node forgets the others.
 */
final class GateQuestions {
    // By so many answers in a row, the follower has measured its disk, and the leader has made the
    // proposals that it had planned before.
    private static final int ANSWERS_UNTIL_KNOWN = 8;
    private static final long LONGEST_GAP_NANOS = World.SECOND;

    private record Answers(int count, long lastNanos) {}

    private final FakeLog<?> leader;
    private final FakeGroup group;
    private final World world;
    private final Map<UUID, Answers> whileExhausted = new HashMap<>();

    GateQuestions(FakeLog<?> leader, FakeGroup group) {
        this.leader = leader;
        this.group = group;
        this.world = leader.host.raft.world;
    }

    void ask(FakeHost follower) {
        UUID dir = follower.peerId();
        boolean wasExhausted = follower.disk.isExhausted();
        leader.host
                .leases
                .ask(
                        leader.host.peerId(),
                        dir,
                        List.of(new ReadLease.Claim(group.id, leader.currentTerm())))
                .thenRun(
                        () -> {
                            boolean counts =
                                    wasExhausted
                                            && follower.disk.isExhausted()
                                            && group.reaches(leader, dir);
                            whileExhausted.put(
                                    dir, new Answers(counts ? inARow(dir) + 1 : 0, world.now()));
                        });
    }

    private int inARow(UUID dir) {
        Answers last = whileExhausted.get(dir);
        return last != null && world.now() - last.lastNanos < LONGEST_GAP_NANOS ? last.count : 0;
    }

    /** Whether the leader's node must know that a follower has no space at all. */
    boolean haveFoundExhaustedDisk() {
        return whileExhausted.keySet().stream().anyMatch(dir -> inARow(dir) >= ANSWERS_UNTIL_KNOWN);
    }
}
