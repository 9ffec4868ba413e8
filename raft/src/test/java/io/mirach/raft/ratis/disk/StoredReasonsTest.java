package io.mirach.raft.ratis.disk;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Releases have stored these reasons beside quarantined replicas, so their words never change. */
class StoredReasonsTest {
    private static final UUID GROUP = new UUID(3, 4);
    private static final Instant NOW = Instant.parse("2026-01-02T03:04:05Z");

    @TempDir Path storageDir;

    @BeforeEach
    void makeReplica() throws IOException {
        Files.createDirectories(storageDir.resolve(GROUP + "/current"));
    }

    @Test
    void oneMarksAReplicaAsOutvoted() throws IOException {
        LostReplicas.setAside(storageDir, GROUP, "outvoted at 2026-01-02T03:04:05Z: ...", NOW);

        assertThat(ReplicaFiles.open(storageDir).outvoted()).containsOnlyKeys(GROUP);
    }

    @Test
    void oneNamesTheSuccessor() throws IOException {
        UUID successor = new UUID(1, 2);
        LostReplicas.setAside(
                storageDir,
                GROUP,
                "the placement group was recovered from this replica, and goes on as Raft group "
                        + successor,
                NOW);

        assertThat(RetiredReplica.find(storageDir, GROUP).map(RetiredReplica::successor))
                .contains(successor);
    }
}
