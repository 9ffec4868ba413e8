package io.mirach.ops.storagepod;

import io.mirach.cli.CliContext;
import io.mirach.cli.MirachCommand;
import io.mirach.command.ExitCode;
import io.mirach.gateway.GatewayConfig;
import io.mirach.gateway.GatewayConfigFile;
import io.mirach.protocol.MirachException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Callable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code mirach csi backup-join}. */
@Command(
        name = "backup-join",
        description = {
            "Join the backup worker of this pod to the storage pods' cluster.",
            "The Helm chart runs it before the worker starts. It waits for a join token from the storage pods."
        },
        footer = {"", "Example:", "  mirach csi backup-join --config /config/mirach-backup-0.yaml"})
@SuppressWarnings("NullAway.Init") // picocli sets the fields
public final class BackupJoinCommand implements Callable<Integer> {
    private static final Logger LOG = LoggerFactory.getLogger(BackupJoinCommand.class);

    @Spec CommandSpec spec;

    @Option(
            names = "--config",
            required = true,
            paramLabel = "FILE",
            description = "The worker's configuration file.")
    Path config;

    @Override
    public Integer call() throws InterruptedException {
        CliContext context = MirachCommand.contextOf(spec);
        Kubernetes kubernetes = new Kubernetes(context.environment());
        GatewayConfig worker = GatewayConfigFile.read(config);
        String logged = "";
        while (true) {
            String state = "waiting for a join token from the storage pods";
            try {
                if (BackupWorkers.join(worker, kubernetes.secret(BackupWorkers.SECRET))) {
                    return ExitCode.OK.number();
                }
            } catch (MirachException e) {
                state = String.valueOf(e.getMessage());
            }
            if (!state.equals(logged)) {
                LOG.info("{}", state);
                logged = state;
            }
            context.clock().pause(Duration.ofSeconds(2));
        }
    }
}
