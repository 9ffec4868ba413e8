package io.mirach.raft.ratis.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.raft.ratis.lease.LeaseCluster.Replica;
import io.mirach.testing.Rounds;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Elections, partitions and slow answers at random: no leader may answer a read that began after a
 * later one was elected. A failure names its seed.
 */
class ReadLeaseSimulationTest {
    private static final int STEPS = 4000;

    @ParameterizedTest
    @MethodSource("seeds")
    void noDeposedLeaderAnswers(long seed) {
        Random random = new Random(seed);
        LeaseCluster cluster =
                random.nextBoolean() ? LeaseCluster.ofThree() : new LeaseCluster(1, 1, 1, 1, 1);
        cluster.replicas.forEach(replica -> replica.keeper.noLeasesHold());
        List<CompletableFuture<Long>> missedTerms = new ArrayList<>();
        long term = 0;
        for (int step = 0; step < STEPS; step++) {
            switch (random.nextInt(12)) {
                case 0 -> term = elect(cluster, random, term);
                case 1 -> any(cluster, random).reachable = random.nextInt(3) != 0;
                case 2 -> cluster.delay = Duration.ofMillis(random.nextInt(200));
                default -> {
                    Replica asked = any(cluster, random);
                    long newest = term;
                    missedTerms.add(asked.read().thenApply(granted -> newest - asked.term));
                }
            }
            cluster.time.advance(Duration.ofMillis(random.nextInt(60)));
        }
        missedTerms.removeIf(read -> !read.isDone() || read.isCompletedExceptionally());
        assertThat(missedTerms)
                .as("reads granted, seed %d", seed)
                .isNotEmpty()
                .allMatch(missed -> missed.join() <= 0);
    }

    static LongStream seeds() {
        return LongStream.rangeClosed(1, Rounds.of(10, 1));
    }

    private static Replica any(LeaseCluster cluster, Random random) {
        return cluster.replicas.get(random.nextInt(cluster.replicas.size()));
    }

    /** A random majority votes; leaders outside of it do not learn that they are unseated. */
    private static long elect(LeaseCluster cluster, Random random, long term) {
        List<Replica> voters = new ArrayList<>(cluster.replicas);
        Collections.shuffle(voters, random);
        Replica winner = voters.get(0);
        for (Replica voter : voters.subList(1, voters.size() / 2 + 1)) {
            voter.follow(term + 1, winner.id);
        }
        if (winner.leads) {
            winner.follow(term + 1, winner.id);
        }
        winner.lead(term + 1, term == 0);
        return term + 1;
    }
}
