package io.mirach.ops.chaos.workload;

import io.mirach.ops.chaos.cluster.Gateway;

/** A workload whose gateway may be killed and started again: it goes on afterwards. */
public interface GatewayWorkload extends Workload {
    Gateway gateway();
}
