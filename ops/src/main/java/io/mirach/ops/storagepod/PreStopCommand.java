package io.mirach.ops.storagepod;

import io.mirach.admin.AdminClient;
import io.mirach.admin.LossView;
import io.mirach.cli.CliClock;
import io.mirach.cli.CliContext;
import io.mirach.cli.ClusterChoice;
import io.mirach.cli.ExitCode;
import io.mirach.cli.MirachCommand;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.Callable;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/**
 * {@code mirach csi storage-pre-stop}. A rolling update ignores disruption budgets, and deletes its
 * first pod even while another is down. So the pod itself waits.
 */
@Command(
        name = "storage-pre-stop",
        description = {
            "Wait until the node of a storage pod can safely stop.",
            "The Helm chart runs it before SIGTERM. It also returns if the node serves no cluster, or if the StatefulSet is deleted or scaled to zero."
        },
        footer = {"", "Example:", "  mirach csi storage-pre-stop"})
@SuppressWarnings("NullAway.Init") // picocli sets the fields
public final class PreStopCommand implements Callable<Integer> {
    // Longer than an election. Without a quorum, stopping takes nothing away, and may be the cure.
    private static final Duration NO_ANSWER = Duration.ofSeconds(20);

    @Spec CommandSpec spec;

    @Override
    public Integer call() throws InterruptedException {
        CliContext context = MirachCommand.contextOf(spec);
        Kubernetes kubernetes = new Kubernetes(context.environment());
        AdminClient admin = new ClusterChoice(context, Optional.empty()).ofThisNode().client();
        await(
                () ->
                        mayStop(
                                kubernetes.replicas(Agent.STATEFUL_SET),
                                () -> admin.loss(admin.node().name())),
                context.clock());
        return ExitCode.OK.number();
    }

    static boolean mayStop(OptionalInt replicas, Supplier<LossView> ownLoss) {
        if (replicas.equals(OptionalInt.of(0))) {
            return true;
        }
        LossView loss = ownLoss.get();
        int number = Integer.parseInt(loss.node().substring(Agent.STATEFUL_SET.length() + 1));
        // A pod that may not return must be drained first: several can be dropped together.
        return number < replicas.orElse(0) ? loss.safe() : loss.groups().isEmpty();
    }

    static void await(BooleanSupplier mayStop, CliClock clock) throws InterruptedException {
        long answeredNanos = clock.nanoTime();
        while (true) {
            try {
                if (mayStop.getAsBoolean()) {
                    return;
                }
                answeredNanos = clock.nanoTime();
            } catch (MirachException e) {
                if (e.code() == ErrorCode.NOT_INITIALISED
                        || clock.nanoTime() - answeredNanos > NO_ANSWER.toNanos()) {
                    return;
                }
            }
            clock.pause(Duration.ofSeconds(2));
        }
    }
}
