package io.mirach.ops.clients;

import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Order;

/** Real clients while nodes and the gateway are killed. */
class KilledProcessesIT extends SharedCluster {
    /** First, because it needs the first segment of a log. */
    @Nested
    @Order(1)
    class LostReplica extends LostReplicaCases {}

    @Nested
    @Order(2)
    class GatewayRestart extends GatewayRestartCases {}

    @Nested
    @Order(3)
    class KillEverything extends KillEverythingCases {}

    /** Leaves a node down. */
    @Nested
    @Order(4)
    class MajorityLost extends MajorityLostCases {}
}
