package io.mirach.ops.csi.node;

import io.grpc.StatusRuntimeException;
import io.mirach.host.HostIdentity;
import io.mirach.host.NvmeHost;
import io.mirach.protocol.MirachException;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Removes the disks that were taken from this node. Linux 6.12 does that by itself. Linux 6.1 holds
 * their requests for ever, so that their pods could not end, nor the volumes be unstaged.
 */
public record FencedDisks(NvmeHost nvme, HostIdentity host) implements Runnable {
    /** How often to run it. */
    public static final Duration INTERVAL = Duration.ofSeconds(5);

    private static final Logger LOG = LoggerFactory.getLogger(FencedDisks.class);

    @Override
    public void run() {
        for (NvmeHost.Controller controller : nvme.controllers(host)) {
            try {
                if (!controller.live()
                        && OrderCheck.isWithdrawn(
                                controller.gateway(), host, controller.subsystem())) {
                    LOG.warn(
                            "Dropping {}: its volume was taken from this node",
                            controller.subsystem());
                    nvme.disconnect(controller);
                }
            } catch (StatusRuntimeException | MirachException e) {
                LOG.debug("{} stays for now", controller, e);
            }
        }
    }
}
