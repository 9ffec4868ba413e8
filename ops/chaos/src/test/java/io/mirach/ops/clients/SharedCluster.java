package io.mirach.ops.clients;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.ClassOrderer;
import org.junit.jupiter.api.TestClassOrder;

/**
 * One cluster of processes for the nested classes of a test, which run in a fixed order. Each of
 * them also runs alone. Confined to JUnit's thread.
 */
@TestClassOrder(ClassOrderer.OrderAnnotation.class)
abstract class SharedCluster {
    private static DevCluster running;

    /** The first call starts it, so tests that are skipped cost nothing. */
    static DevCluster get() {
        if (running == null) {
            running = DevCluster.start();
        }
        return running;
    }

    @AfterAll
    static void stop() {
        DevCluster ending = running;
        running = null;
        if (ending != null) {
            ending.close();
        }
    }
}
