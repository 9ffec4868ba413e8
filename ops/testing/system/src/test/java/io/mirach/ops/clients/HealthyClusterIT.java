package io.mirach.ops.clients;

import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Order;

/** Real clients on a cluster whose nodes nobody harms. */
class HealthyClusterIT extends SharedCluster {
    /** First, while there is little to search. */
    @Nested
    @Order(1)
    class Luks extends LuksCases {}

    @Nested
    @Order(2)
    class FileSystemImage extends FileSystemImageCases {}

    @Nested
    @Order(3)
    class Import extends ImportCases {}

    @Nested
    @Order(4)
    class QemuGuest extends QemuGuestCases {}

    @Nested
    @Order(5)
    class SnapshotClients extends SnapshotClientsCases {}

    /** Leaves two more gateways in the map. */
    @Nested
    @Order(6)
    class LiveMigration extends LiveMigrationCases {}

    /** Leaves its guest running. */
    @Nested
    @Order(7)
    class NvmeGuest extends NvmeGuestCases {}
}
