package io.mirach.ops.clients;

import io.mirach.ops.csi.CsiCases;
import java.nio.file.Path;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.ClassOrderer;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.TestClassOrder;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Backup workers and the CSI driver on one closed cluster. Each nested class also runs alone. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestClassOrder(ClassOrderer.OrderAnnotation.class)
class ClosedServicesIT {
    @AutoClose private TestCluster cluster;

    @BeforeAll
    void form(@TempDir Path folder) {
        cluster = new TestCluster(folder);
        cluster.form(true);
    }

    /** First, since it counts the gateways. */
    @Nested
    @Order(1)
    class ProtectedBackups extends ProtectedBackupCases {
        ProtectedBackups() {
            super(cluster);
        }
    }

    /** Leaves its controller and gateways running. */
    @Nested
    @Order(2)
    class Csi extends CsiCases {
        Csi() {
            super(cluster);
        }
    }
}
