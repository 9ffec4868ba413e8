package io.mirach.server.probation;

import io.mirach.server.probation.ProbeMessages.Answer;
import io.mirach.server.probation.ProbeMessages.Probe;
import io.mirach.server.probation.ProbePath.Network;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/** Nodes with one data dir each, which probe each other on virtual time. */
final class ProbingNodes {
    static final double LOST = -1;

    /** How long a probe takes there and back, in milliseconds; or {@link #LOST}. */
    interface Wire {
        double millis(int from, int to, Network network, int bytes);
    }

    final class Node {
        final int number;
        final HeardFindings heard = new HeardFindings();
        final Prober prober;
        long run;
        long openedNanos = -60_000_000_000L;
        long doubtedUntilNanos;
        long bytesPerSecond;
        boolean backfilled;
        boolean refuses;
        boolean maintained;

        Node(int number, int count, boolean zoned) {
            this.number = number;
            this.prober =
                    new Prober(
                            "" + number,
                            (to, network, probe) ->
                                    send(
                                            this,
                                            nodes.get(Integer.parseInt(to.node())),
                                            network,
                                            probe),
                            () -> nowNanos,
                            random,
                            () -> bytesPerSecond,
                            name -> nodes.get(Integer.parseInt(name)).maintained);
            prober.aimAt(
                    IntStream.range(0, count)
                            .filter(other -> other != number)
                            .mapToObj(
                                    other ->
                                            new Probers.Target(
                                                    new UUID(0, other),
                                                    "" + other,
                                                    "client-" + other,
                                                    "raft-" + other,
                                                    zoned))
                            .toList());
            after(0, this::tick);
        }

        private void tick() {
            after((double) prober.tick(), this::tick);
        }

        void restart() {
            run++;
            openedNanos = nowNanos;
            heard.clear();
        }

        List<Finding> findings() {
            return heard.seconded(nowNanos);
        }

        byte[] answer(byte[] message) {
            Probe probe = ProbeMessages.decode(message, Probe.class);
            heard.heard(probe.from(), probe.verdicts(), nowNanos);
            doubtedUntilNanos = probe.doubts() ? nowNanos + 3_000_000_000L : doubtedUntilNanos;
            return ProbeMessages.encode(
                    new Answer(
                            run,
                            (nowNanos - openedNanos) / 1_000_000,
                            backfilled || nowNanos - openedNanos < 30_000_000_000L,
                            findings(),
                            nowNanos < doubtedUntilNanos,
                            bytesPerSecond),
                    0);
        }
    }

    private record Event(long atNanos, long order, Runnable task) {}

    final Random random;
    final List<Node> nodes = new ArrayList<>();
    Wire wire = (from, to, network, bytes) -> 0.3;
    long sentBytes;
    private final PriorityQueue<Event> events =
            new PriorityQueue<>(
                    Comparator.comparingLong(Event::atNanos).thenComparingLong(Event::order));
    private long nowNanos;
    private long order;

    ProbingNodes(long seed, boolean zoned) {
        this(seed, 3, zoned);
    }

    ProbingNodes(long seed, int count, boolean zoned) {
        this.random = new Random(seed);
        IntStream.range(0, count).forEach(number -> nodes.add(new Node(number, count, zoned)));
    }

    private void after(double millis, Runnable task) {
        events.add(new Event(nowNanos + (long) (millis * 1e6), order++, task));
    }

    private CompletableFuture<Optional<byte[]>> send(
            Node from, Node to, Network network, byte[] probe) {
        CompletableFuture<Optional<byte[]>> answer = new CompletableFuture<>();
        double millis = wire.millis(from.number, to.number, network, probe.length);
        sentBytes += probe.length;
        if (millis == LOST) {
            after(3_000, () -> answer.completeExceptionally(new IOException("silent")));
        } else {
            after(
                    millis,
                    () ->
                            answer.complete(
                                    to.refuses ? Optional.empty() : Optional.of(to.answer(probe))));
        }
        return answer;
    }

    double seconds() {
        return nowNanos / 1e9;
    }

    /** Runs for a time, or until a condition holds. Returns whether it did. */
    boolean within(double seconds, Predicate<ProbingNodes> condition) {
        long endNanos = nowNanos + (long) (seconds * 1e9);
        while (events.element().atNanos() <= endNanos) {
            nowNanos = events.element().atNanos();
            events.remove().task().run();
            if (condition.test(this)) {
                return true;
            }
        }
        nowNanos = endNanos;
        return false;
    }

    void pass(double seconds) {
        within(seconds, any -> false);
    }

    boolean anyIsOnProbation() {
        return nodes.stream().anyMatch(node -> !node.findings().isEmpty());
    }

    List<Cause> causes(int node) {
        return nodes.get(node).findings().stream().map(Finding::cause).toList();
    }
}
