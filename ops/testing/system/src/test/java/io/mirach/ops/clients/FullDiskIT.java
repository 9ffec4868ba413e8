package io.mirach.ops.clients;

import static io.mirach.ops.clients.TestCluster.awaitByCommand;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.ops.chaos.cluster.Gear;
import io.mirach.ops.chaos.cluster.SmallDisk;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/**
 * Each node has a disk of 512 MiB, and QEMU's NBD client writes until it hears ENOSPC: first with
 * the disk of one node full, then with all of them. Nodes live on, what was acknowledged is there,
 * and once there is room again writes go on by themselves.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class FullDiskIT {
    private static final int DISK_MIB = 512;
    private static final Duration SOON = Duration.ofMinutes(2);
    private static final Pattern WROTE =
            Pattern.compile("(?m)^wrote 1048576/1048576 bytes at offset ([0-9]+)$");
    private static final String NO_SPACE = "No space left on device";
    // More than the disks hold.
    private static final int VOLUME_MIB = 2 * DISK_MIB;
    private static final int BATCH_MIB = 256;

    @TempDir private static Path work;
    @AutoClose private static TestCluster cluster;

    /** By MiB of the volume: the byte that it is full of, as acknowledged. */
    private final Map<Integer, Integer> acknowledged = new TreeMap<>();

    private int round;

    @BeforeAll
    static void startOnSmallDisks() {
        RealClient.require("qemu-io", "mkfs.ext4", "mount", "umount", "fallocate");
        RealClient.requireRoot();
        cluster = new TestCluster(work, Gear.SMALL_DISK);
        cluster.processes().nodes().forEach(node -> node.enlargeDisk(DISK_MIB));
        cluster.expectErrors("has \\d+ MiB left: writes stop");
        cluster.start();
        cluster.mirach("volume", "create", "full", "--size", VOLUME_MIB + "MiB");
    }

    @Test
    void writesAreRefusedInTimeAndGoOnOnceThereIsRoom() throws Exception {
        List<Long> pids = cluster.pids();
        SmallDisk one = cluster.node(2).smallDisk();
        fill(one, 60);
        awaitByCommand().atMost(SOON).until(() -> fillAndCountFullNodes() == 1);
        one.unload();
        awaitWritable();
        requireAcknowledged();

        awaitByCommand().atMost(SOON).until(() -> fillAndCountFullNodes() > 0);
        cluster.mirach("volume", "create", "more", "--size", "16MiB");
        requireAcknowledged();
        discardEvery(2);
        awaitWritable();
        requireAcknowledged();
        assertThat(cluster.pids()).as("all live on").isEqualTo(pids);

        writeUntilRefused();
        cluster.killNode(1);
        cluster.startNode(1);
        requireAcknowledged();
        discardEvery(1);
        awaitWritable();
        requireAcknowledged();
    }

    @Test
    @Order(1)
    void guestIsPausedWhileADiskIsFullAndMissesNothing() throws Exception {
        GuestImage image = GuestImage.pack(work);
        cluster.mirach("volume", "create", "guest", "--size", "64MiB");
        String disk =
                "driver=nbd,server.type=unix,server.path=" + cluster.dir().resolve("nbd.sock");
        try (QemuGuest guest = new QemuGuest(work, "g", image, "churn", disk + ",export=guest")) {
            guest.awaitRoundAfter(5);
            SmallDisk one = cluster.node(2).smallDisk();
            // More than the cleaner can free.
            fill(one, -86);
            guest.awaitStatus("io-error");
            assertThat(guest.events("BLOCK_IO_ERROR"))
                    .isNotEmpty()
                    .allSatisfy(e -> assertThat(e.at("/data/nospace").asBoolean()).isTrue());
            one.unload();
            awaitWritable();
            long before = guest.lastRound();
            guest.control("cont", Map.of());
            guest.awaitRoundAfter(before + 5);
            guest.say("stop");
            assertThat(guest.awaitEnd(QemuGuest.ALL_HOLDS).group()).isNotEmpty();
        }
    }

    /** Takes so much of the disk that writes are refused after some more MiB. */
    private static void fill(SmallDisk disk, int leftMib) {
        disk.load(disk.usableMebibytes() - DISK_MIB / 2 - leftMib);
    }

    /** Writes MiB after MiB, many at once, until one is refused. */
    private void writeUntilRefused() {
        round++;
        for (int from = 0; writeBatch(from); from += BATCH_MIB) {
            assertThat(from + BATCH_MIB).as("MiB without a refusal").isLessThan(VOLUME_MIB);
        }
        System.out.println(acknowledged.size() + " MiB are acknowledged in round " + round);
    }

    /** Whether all of it was taken. */
    private boolean writeBatch(int from) {
        List<String> commands = new ArrayList<>();
        for (int mib = from; mib < from + BATCH_MIB; mib++) {
            if (!acknowledged.containsKey(mib)) {
                commands.add("aio_write -P " + pattern(mib) + " " + mib + "M 1M");
            }
        }
        commands.add("aio_flush");
        String output = qemuIo(commands);
        assertThat(output).doesNotContain("Input/output error");
        WROTE.matcher(output)
                .results()
                .mapToInt(wrote -> (int) (Long.parseLong(wrote.group(1)) >> 20))
                .forEach(mib -> acknowledged.put(mib, pattern(mib)));
        return !output.contains(NO_SPACE);
    }

    private int pattern(int mib) {
        return (mib * 7 + round) % 255 + 1;
    }

    /** The next write of the client is taken. */
    private void awaitWritable() {
        int last = VOLUME_MIB - 1;
        awaitByCommand()
                .atMost(SOON)
                .until(() -> !qemuIo(List.of("write -P 255 " + last + "M 4k")).contains(NO_SPACE));
        acknowledged.remove(last);
    }

    /** Discards each {@code step}th MiB of those acknowledged, but not the last. */
    private void discardEvery(int step) {
        // They may lie anywhere: writes go on for a while whenever a node finds some room.
        List<Integer> stored = List.copyOf(acknowledged.keySet());
        List<String> commands = new ArrayList<>();
        for (int i = 0; i < stored.size() - 1; i += step) {
            commands.add("discard " + stored.get(i) + "M 1M");
            acknowledged.remove(stored.get(i));
        }
        assertThat(
                        qemuIo(commands)
                                .lines()
                                .filter(line -> line.startsWith("discard 1048576/1048576 bytes")))
                .hasSize(commands.size());
    }

    private void requireAcknowledged() {
        List<String> commands = new ArrayList<>();
        acknowledged.forEach(
                (mib, pattern) -> commands.add("read -P " + pattern + " " + mib + "M 1M"));
        assertThat(commands).isNotEmpty();
        String output = qemuIo(commands);
        assertThat(output.lines().filter(line -> line.startsWith("read 1048576/1048576 bytes")))
                .hasSize(commands.size());
        assertThat(output).doesNotContain("Pattern verification failed", "failed");
    }

    private String qemuIo(List<String> commands) {
        List<String> words = new ArrayList<>(List.of("qemu-io", "-f", "raw", "-d", "unmap"));
        for (String command : commands) {
            words.add("-c");
            words.add(command);
        }
        words.add(cluster.uri("full"));
        return Command.of(words).start().end(SOON).output();
    }

    /** A disk takes writes again if its logs give some space back. */
    private long fillAndCountFullNodes() {
        writeUntilRefused();
        return cluster.mirach("df").lines().filter(l -> l.contains("FULL: writes stopped")).count();
    }
}
