package io.mirach.ops.chaos.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.raft.LogPosition;
import io.mirach.raft.LoopbackPorts;
import io.mirach.raft.Peer;
import io.mirach.raft.RaftGroupMembers;
import io.mirach.raft.RaftHost;
import io.mirach.raft.RaftHostConfig;
import io.mirach.raft.ReplicatedLog;
import io.mirach.raft.ReplicatedStateMachine;
import io.mirach.raft.RoleChange;
import io.mirach.raft.ratis.RatisHost;
import io.mirach.raft.ratis.disk.ReplicaFiles;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A killed node has written entries that it did not sync. Once it is back it confirms them to its
 * leader, so a power cut must not take them any more.
 */
@Tag("slow")
class KilledLogTest {
    private static final UUID GROUP = UUID.fromString("6b1f1c7e-0000-4000-8000-000000000001");
    private static final UUID SELF = UUID.fromString("6b1f1c7e-0000-4000-8000-000000000002");
    private static final int CUTS = 5;
    private static final int ENTRIES = 20;
    private static final int ENTRY_BYTES = 10_000;
    private static final int HEADER_BYTES = 8;
    private static final int LIMIT_SECONDS = 30;

    @TempDir Path folder;

    @Test
    void whatCountsAgainAfterAKillSurvivesAPowerCut() throws Exception {
        Path files = folder.resolve("data");
        try (PowerLossDisk disk = PowerLossDiskTest.mount(folder, files)) {
            killAndCut(disk, files.resolve("raft"));
        }
    }

    private static void killAndCut(PowerLossDisk disk, Path raft) throws Exception {
        writeLog(raft);
        Path segment = openSegment(raft.resolve(GROUP.toString()).resolve("current"));
        start(raft); // Cuts off what only a log that was closed has behind its entries.
        byte[] written = Files.readAllBytes(segment);
        assertThat(written).hasSizeGreaterThan(ENTRIES * ENTRY_BYTES);
        for (int seed = 0; seed < CUTS; seed++) {
            try (FileChannel file = FileChannel.open(segment, StandardOpenOption.WRITE)) {
                file.truncate(HEADER_BYTES);
                file.force(true);
                file.write(ByteBuffer.wrap(written), 0);
            }
            start(raft);
            disk.cut(seed);
            disk.awaitLoss();
            disk.mount();
            assertThat(Arrays.equals(Files.readAllBytes(segment), written))
                    .as("the segment is whole, with seed %d", seed)
                    .isTrue();
        }
    }

    /** Does what a node does before it opens its groups. */
    private static void start(Path raft) throws IOException {
        assertThat(ReplicaFiles.open(raft).isSound(GROUP, new Counter(), Instant.now())).isTrue();
    }

    /** Leaves the log of a group whose only member is here. */
    private static void writeLog(Path raft) throws Exception {
        Peer self = new Peer(SELF, "127.0.0.1:" + LoopbackPorts.findFree(1));
        Counter counter = new Counter();
        try (RaftHost host =
                RatisHost.start(
                        RaftHostConfig.defaults(SELF, raft, self.address()),
                        group -> counter,
                        (from, to, claims) -> CompletableFuture.completedFuture(Set.of()),
                        (what, cause) -> {})) {
            host.createGroup(new RaftGroupMembers(GROUP, List.of(self), Optional.empty()))
                    .get(LIMIT_SECONDS, TimeUnit.SECONDS);
            assertThat(counter.leads.await(LIMIT_SECONDS, TimeUnit.SECONDS)).isTrue();
            ReplicatedLog<Integer> log = host.<Integer>log(GROUP).orElseThrow();
            for (int i = 0; i < ENTRIES; i++) {
                log.propose(Unpooled.wrappedBuffer(new byte[ENTRY_BYTES]))
                        .get(LIMIT_SECONDS, TimeUnit.SECONDS);
            }
        }
    }

    private static Path openSegment(Path log) throws IOException {
        try (DirectoryStream<Path> open = Files.newDirectoryStream(log, "log_inprogress_*")) {
            return open.iterator().next();
        }
    }

    /** Counts commands, in memory. */
    private static final class Counter implements ReplicatedStateMachine<Integer> {
        private final CountDownLatch leads = new CountDownLatch(1);
        private LogPosition applied = LogPosition.NONE;
        private int commands;

        @Override
        public LogPosition durablePosition() {
            return LogPosition.NONE;
        }

        @Override
        public synchronized LogPosition appliedPosition() {
            return applied;
        }

        @Override
        public synchronized List<Integer> apply(LogPosition position, List<ByteBuf> entry) {
            applied = position;
            commands += entry.size();
            return Collections.nCopies(entry.size(), commands);
        }

        @Override
        public synchronized void skip(LogPosition position) {
            applied = position;
        }

        @Override
        public LogPosition checkpoint() {
            return LogPosition.NONE;
        }

        @Override
        public long bytesSinceCheckpoint() {
            return 0;
        }

        @Override
        public void roleChanged(RoleChange change) {
            if (change.leads()) {
                leads.countDown();
            }
        }

        @Override
        public void close() {}
    }
}
