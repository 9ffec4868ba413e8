package io.mirach.ops.chaos.fault;

import io.mirach.cli.CliClock;
import io.mirach.ops.chaos.cluster.Cluster;
import io.mirach.ops.chaos.cluster.ClusterNode;
import io.mirach.ops.chaos.cluster.Gear;
import io.mirach.ops.chaos.workload.Workload;
import io.mirach.ops.chaos.workload.registers.RegistersWorkload;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.function.IntUnaryOperator;

/** One way to break a cluster. Stateless. */
public interface Fault {
    /** As {@code --faults} names it. */
    String name();

    /** What it does, in one line. */
    String description();

    /** What nodes must be started with for it. */
    default Set<Gear> gear() {
        return Set.of();
    }

    /** The workload that it strikes at. */
    default Class<? extends Workload> needs() {
        return Workload.class;
    }

    /** Whether it can strike nodes with so many data dirs. Some gear is for a node's only disk. */
    default boolean suitsDisks(int count) {
        return count == 1
                || !(gear().contains(Gear.DISK_ERRORS) || gear().contains(Gear.SMALL_DISK));
    }

    /** Whether it works beside gibibytes of other data, none of whose writes may fail. */
    default boolean suitsFilledDisks() {
        return !touchesDisk();
    }

    /**
     * Whether it works while slots move. Most faults of the registers aim at one group's blocks.
     */
    default boolean suitsMoves() {
        return needs() != RegistersWorkload.class;
    }

    /** Why it cannot be done to this cluster; empty if it can. */
    default Optional<String> unavailable(Cluster cluster) {
        return cluster.equipment().lacks(gear());
    }

    /**
     * Whether replicas must be compared afterwards: it changed what is on disk, or cut writes off.
     */
    default boolean touchesDisk() {
        return false;
    }

    /** Whether a replica may be set aside for what it found on its disk. */
    default boolean mayLoseReplicas() {
        return false;
    }

    /** A request that waits so long fails the run, as a wrong byte does. */
    default Optional<Duration> longestWait() {
        return Optional.empty();
    }

    /**
     * Breaks something, and repairs it before it returns; that the cluster is well again it need
     * not wait for.
     *
     * @return what was done to whom, for people
     */
    String strike(Scene scene) throws InterruptedException;

    /** Where a fault strikes. */
    record Scene(Cluster cluster, Workload workload, Random random, CliClock clock) {
        /** Waits a time between the two, drawn at random. */
        public void pause(int fromMs, int toMs) throws InterruptedException {
            clock.pause(Duration.ofMillis(fromMs + random.nextInt(toMs - fromMs + 1)));
        }

        /**
         * Waits until nodes that were just started answer. The workload is calm meanwhile, unless
         * they are needed for a quorum: the first answers of the next leaders are what counts then.
         */
        void awaitStart(List<ClusterNode> started) throws InterruptedException {
            workload.setCalm(started.size() == 1);
            for (ClusterNode node : started) {
                cluster.awaitAnswer(node);
            }
            workload.setCalm(false);
        }

        /** Starts a node, and waits until it answers. */
        void start(ClusterNode node) throws InterruptedException {
            node.start();
            awaitStart(List.of(node));
        }

        /** The workload, of a fault that {@link #needs} this one. */
        <W extends Workload> W needed(Class<W> type) {
            return type.cast(workload);
        }

        ClusterNode someNode() {
            List<ClusterNode> all = cluster.nodes();
            return all.get(random.nextInt(all.size()));
        }

        /**
         * Some of the nodes, a leader among them.
         *
         * @param count how many, of so many nodes
         */
        List<ClusterNode> someNodes(IntUnaryOperator count) throws InterruptedException {
            ClusterNode leader = cluster.someLeader(random);
            List<ClusterNode> all = new ArrayList<>(cluster.nodes());
            Collections.shuffle(all, random);
            all.remove(leader);
            all.add(0, leader);
            return List.copyOf(all.subList(0, count.applyAsInt(all.size())));
        }
    }
}
