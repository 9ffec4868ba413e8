package io.mirach.ops.clients;

import io.mirach.ops.chaos.cluster.Gear;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.ClassOrderer;
import org.junit.jupiter.api.TestClassOrder;
import org.junit.jupiter.api.io.TempDir;

/**
 * One cluster of processes for the nested classes of a test, which run in a fixed order. Each of
 * them also runs alone. Confined to JUnit's thread.
 */
@TestClassOrder(ClassOrderer.OrderAnnotation.class)
public abstract class SharedCluster {
    @TempDir private static Path folder;
    private static TestCluster running;

    /**
     * The first call starts it with the volume {@code demo}, so tests that are skipped cost
     * nothing. Later ones start the processes that earlier tests have killed.
     */
    public static TestCluster get() {
        if (running == null) {
            running = new TestCluster(folder, Gear.DISK_ERRORS);
            running.start();
            running.mirach("volume", "create", "demo", "--size", "10GiB");
        }
        running.heal();
        return running;
    }

    @AfterEach
    void checkErrors() {
        if (running != null) {
            running.checkErrors();
        }
    }

    @AfterAll
    static void stop() throws IOException {
        TestCluster ending = running;
        running = null;
        if (ending != null) {
            ending.close();
        }
    }
}
