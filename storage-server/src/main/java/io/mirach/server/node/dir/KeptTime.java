package io.mirach.server.node.dir;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.mirach.model.ClusterLevel;
import io.mirach.raft.DurableFiles;
import io.mirach.server.time.ClusterClock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the cluster's time in each data dir, so that nodes that all start with wrong clocks can
 * tell. The meta log would not do: it grows only by orders, and an idle cluster has none.
 */
@NullMarked
public final class KeptTime {
    private static final Logger LOG = LoggerFactory.getLogger(KeptTime.class);
    private static final String FILE = "cluster-time";

    private final NodeIdentity identity;
    private final ClusterClock clock;
    // Confined to the thread that ticks.
    private long writtenMs;

    private KeptTime(NodeIdentity identity, ClusterClock clock) {
        this.identity = identity;
        this.clock = clock;
    }

    /** Tells the clock what was kept. Blocks. */
    public static KeptTime open(NodeIdentity identity, ClusterClock clock) {
        Disks.awaitEach(
                identity.disks().sound(),
                disk -> disk.run(() -> read(disk.path().resolve(FILE), clock)));
        return new KeptTime(identity, clock);
    }

    private static void read(Path file, ClusterClock clock) {
        try {
            if (Files.exists(file)) {
                clock.recall(Instant.parse(Files.readString(file).strip()).toEpochMilli());
            }
        } catch (IOException | DateTimeParseException | ArithmeticException e) {
            LOG.warn("{} cannot be read and is left out: {}", file, e.toString());
        }
    }

    /** Writes the time if that is due. Never blocks. */
    public void tick() {
        clock.keptMs()
                .filter(any -> identity.level() >= ClusterLevel.SAFE_DEFAULTS)
                .filter(nowMs -> Math.abs(nowMs - writtenMs) >= ClusterClock.STORE_EVERY_MS)
                .ifPresent(this::writeAll);
    }

    private void writeAll(long nowMs) {
        writtenMs = nowMs;
        byte[] content = (Instant.ofEpochMilli(nowMs) + "\n").getBytes(US_ASCII);
        for (Disk disk : identity.disks().sound()) {
            disk.use("The time cannot be kept", dir -> write(dir.path().resolve(FILE), content));
        }
    }

    /** An older time only makes the next start more careful. */
    private static void write(Path file, byte[] content) {
        try {
            DurableFiles.replace(file, content);
        } catch (IOException e) {
            LOG.warn("cannot keep the cluster's time in {}: {}", file, e.toString());
        }
    }
}
