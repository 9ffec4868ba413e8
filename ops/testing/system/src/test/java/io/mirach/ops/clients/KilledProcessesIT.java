package io.mirach.ops.clients;

import io.mirach.ops.chaos.cluster.SlowDiskCases;
import io.mirach.ops.chaos.workload.SnapshotJournalCases;
import io.mirach.ops.chaos.workload.registers.StoppedLeaderCases;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;

/** Clients while nodes and the gateway are killed, stopped, slowed down or damaged. */
class KilledProcessesIT extends SharedCluster {
    /** First, because it needs the first segment of a log. */
    @Nested
    @Order(1)
    class LostReplica extends LostReplicaCases {}

    @Nested
    @Order(2)
    class SnapshotJournal extends SnapshotJournalCases {}

    @Nested
    @Order(3)
    class StoppedLeader extends StoppedLeaderCases {}

    @Nested
    @Order(4)
    class GatewayRestart extends GatewayRestartCases {}

    @Nested
    @Order(5)
    class Monitoring extends MonitoringCases {}

    @Nested
    @Order(6)
    class KillEverything extends KillEverythingCases {}

    @Nested
    @Order(7)
    class MajorityLost extends MajorityLostCases {}

    @Nested
    @Order(8)
    class SlowDisk extends SlowDiskCases {}

    /** Late, because it leaves a second pool. */
    @Nested
    @Order(9)
    class MovingVolume extends MovingVolumeCases {}

    /** No node starts after it, because the damaged files stay. */
    @Nested
    @Order(10)
    class DamagedBlocks extends DamagedBlocksCases {}

    /** Last, so that the killed node need not start again. */
    @Nested
    @Order(11)
    @Tag("quick")
    class KilledLeader extends KilledLeaderCases {}
}
