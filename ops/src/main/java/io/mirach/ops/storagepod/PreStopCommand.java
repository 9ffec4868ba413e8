package io.mirach.ops.storagepod;

import io.mirach.admin.AdminClient;
import io.mirach.cli.CliContext;
import io.mirach.cli.ClusterChoice;
import io.mirach.cli.MirachCommand;
import io.mirach.command.ExitCode;
import java.util.Optional;
import java.util.concurrent.Callable;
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
            "The Helm chart runs it before SIGTERM. It also returns if the node serves no cluster or has lost all other nodes, or if the StatefulSet is deleted or scaled to zero. After errors it keeps waiting."
        },
        footer = {"", "Example:", "  mirach csi storage-pre-stop"})
@SuppressWarnings("NullAway.Init") // picocli sets the fields
public final class PreStopCommand implements Callable<Integer> {
    @Spec CommandSpec spec;

    @Override
    public Integer call() throws InterruptedException {
        CliContext context = MirachCommand.contextOf(spec);
        Kubernetes kubernetes = new Kubernetes(context.environment());
        AdminClient admin = new ClusterChoice(context, Optional.empty()).ofThisNode().client();
        new PreStop(
                        () -> kubernetes.replicas(Agent.STATEFUL_SET),
                        admin::cluster,
                        () -> admin.loss(admin.node().name()),
                        context.clock())
                .await();
        return ExitCode.OK.number();
    }
}
