package io.mirach.ops.storagepod;

import io.mirach.admin.ClusterView;
import io.mirach.admin.LossView;
import io.mirach.admin.NodeSummary;
import io.mirach.cli.CliClock;
import io.mirach.protocol.MirachException;
import java.time.Duration;
import java.util.OptionalInt;
import java.util.function.Supplier;

/** Decides when a storage pod may stop. Only an answer permits that, never an error. Blocks. */
// Confined to one thread.
final class PreStop {
    // Longer than an election.
    private static final Duration ALONE = Duration.ofSeconds(20);
    private static final Duration PAUSE = Duration.ofSeconds(2);

    private final Supplier<OptionalInt> replicas;
    private final Supplier<ClusterView> ownView;
    private final Supplier<LossView> ownLoss;
    private final CliClock clock;
    private OptionalInt lastReplicas = OptionalInt.empty();

    /**
     * @param replicas as {@link Kubernetes#replicas}
     * @param ownView which the node gives without a leader
     */
    PreStop(
            Supplier<OptionalInt> replicas,
            Supplier<ClusterView> ownView,
            Supplier<LossView> ownLoss,
            CliClock clock) {
        this.replicas = replicas;
        this.ownView = ownView;
        this.ownLoss = ownLoss;
        this.clock = clock;
    }

    void await() throws InterruptedException {
        long notAloneNanos = clock.nanoTime();
        while (true) {
            replicas.get().ifPresent(count -> lastReplicas = OptionalInt.of(count));
            if (lastReplicas.equals(OptionalInt.of(0))) {
                return;
            }
            boolean alone = false;
            try {
                ClusterView view = ownView.get();
                alone = isAlone(view);
                if (!view.initialised() || (!alone && isSpare(ownLoss.get()))) {
                    return;
                }
            } catch (MirachException cannotTell) {
                // The node may be needed.
            }
            if (!alone) {
                notAloneNanos = clock.nanoTime();
            } else if (clock.nanoTime() - notAloneNanos > ALONE.toNanos()) {
                return;
            }
            clock.pause(PAUSE);
        }
    }

    private boolean isSpare(LossView loss) {
        int number = Integer.parseInt(loss.node().substring(Agent.STATEFUL_SET.length() + 1));
        // A pod that may not return must be drained first: several can be dropped together.
        return number < lastReplicas.orElse(0) ? loss.safe() : loss.groups().isEmpty();
    }

    /**
     * Such a node is in no quorum, so stopping it takes nothing away, and may be the cure. A lost
     * metadata quorum is not enough: other groups may still serve. A node that has never heard a
     * leader may only lack the others' addresses, while they reach it.
     */
    private static boolean isAlone(ClusterView view) {
        long answering =
                view.nodes().stream().filter(node -> node.state() == NodeSummary.State.UP).count();
        return answering == 1 && view.outage().filter(outage -> outage.ageMs() >= 0).isPresent();
    }
}
