package io.mirach.ops.chaos.fault;

import io.mirach.command.ExitCode;
import io.mirach.ops.chaos.cluster.ChaosException;
import io.mirach.ops.chaos.cluster.ClusterNode;
import io.mirach.ops.chaos.cluster.Gear;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.OptionalInt;
import java.util.Set;

/**
 * A leader's disk answers EIO. After a failed write the node must end by itself and say why; it is
 * started again when the disk is well. After failed reads it may also serve on: what it cannot read
 * is damage to its replicas, which must be repaired.
 */
final class DiskError implements Fault {
    private static final Duration END_LIMIT = Duration.ofSeconds(40);
    private static final String READS = "r";

    private final String name;
    private final String what;
    private final String operations;
    private final String part;

    private DiskError(String name, String what, String operations, String part) {
        this.name = name;
        this.what = what;
        this.operations = operations;
        this.part = part;
    }

    static DiskError ofLogSync() {
        return new DiskError("log-sync-error", "fsync of the Raft log", "s", "raft");
    }

    static DiskError ofLogWrite() {
        return new DiskError("log-write-error", "write to the Raft log", "w", "raft");
    }

    static DiskError ofStore() {
        return new DiskError("store-error", "write to RocksDB's files", "ws", "store");
    }

    static DiskError ofStoreRead() {
        return new DiskError("store-read-error", "read of RocksDB's files", READS, "store");
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public String description() {
        return "each " + what + " of a leader fails with EIO, until it has ended; then it starts";
    }

    @Override
    public Set<Gear> gear() {
        return Set.of(Gear.DISK_ERRORS);
    }

    @Override
    public boolean touchesDisk() {
        return true;
    }

    @Override
    public String strike(Scene scene) throws InterruptedException {
        ClusterNode leader = scene.cluster().someLeader(scene.random());
        int linesBefore = logLines(leader);
        leader.breakDisk(operations, part);
        try {
            if (operations.equals(READS) && leader.awaitEnd(END_LIMIT).isEmpty()) {
                return "failed each " + what + " of " + leader.name() + ", which serves on";
            }
            awaitGoodEnd(leader, linesBefore);
        } finally {
            leader.healDisk();
        }
        scene.pause(0, 3_000);
        scene.start(leader);
        return "failed each " + what + " of " + leader.name();
    }

    /**
     * Waits until a node whose disk failed has ended, with the right exit code and one error that
     * names the disk and the cause.
     *
     * @param linesBefore the length of its log before that
     */
    static void awaitGoodEnd(ClusterNode node, int linesBefore) throws InterruptedException {
        OptionalInt exitCode = node.awaitEnd(END_LIMIT);
        if (exitCode.isEmpty()) {
            throw new ChaosException(
                    node.name() + " runs on though its disk fails; see " + node.log());
        }
        List<String> lines = readLog(node);
        List<String> errors =
                lines.subList(linesBefore, lines.size()).stream()
                        .filter(line -> line.startsWith("error: "))
                        .toList();
        if (exitCode.getAsInt() != ExitCode.NODE_FAILED.number()
                || errors.size() != 1
                || !errors.get(0).contains("/" + node.name() + ": ")
                || !errors.get(0).contains("Input/output error")) {
            throw new ChaosException(
                    node.name() + " ended with " + exitCode.getAsInt() + " and said " + errors);
        }
    }

    /** How long its log is by now. */
    static int logLines(ClusterNode node) {
        return readLog(node).size();
    }

    private static List<String> readLog(ClusterNode node) {
        try {
            return Files.readAllLines(node.log());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
