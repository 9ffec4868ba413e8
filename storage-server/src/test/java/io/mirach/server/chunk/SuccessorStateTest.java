package io.mirach.server.chunk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.mirach.model.Block;
import io.mirach.raft.LoopbackPorts;
import io.mirach.raft.Peer;
import io.mirach.raft.RaftGroupMembers;
import io.mirach.raft.RaftHost;
import io.mirach.raft.RaftHostConfig;
import io.mirach.raft.ReplicatedLog;
import io.mirach.raft.ReplicatedStateMachine;
import io.mirach.raft.ratis.RatisHost;
import io.mirach.server.store.ChunkStores;
import io.mirach.server.store.StoreConfigs;
import io.mirach.server.store.StoreMemory;
import io.mirach.server.store.read.BlocksRead;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A group goes on as another one from blocks that its store has only where the old log has them.
 */
class SuccessorStateTest {
    private static final UUID GROUP = new UUID(7, 7);
    private static final UUID NEXT = new UUID(7, 8);
    private static final int EXTENTS = (int) (Commands.SIZE_BYTES / Commands.EXTENT_BYTES);

    @TempDir Path folder;
    private final StoreMemory memory = new StoreMemory(StoreConfigs.flushed());
    private final Map<UUID, ChunkStateMachine> machines = new ConcurrentHashMap<>();
    private final Peer self = new Peer(UUID.randomUUID(), "127.0.0.1:" + LoopbackPorts.findFree(1));
    private ChunkStores stores;
    private RaftHost host;
    private volatile boolean diesOnceSetAside;

    private final class Machines implements RaftHost.StateMachines {
        @Override
        public ReplicatedStateMachine<?> open(UUID group) {
            if (diesOnceSetAside && !Files.exists(folder.resolve("raft").resolve(GROUP + ""))) {
                throw new IllegalStateException("the power fails");
            }
            ChunkStateMachine machine =
                    new ChunkStateMachine(group, stores, new RecordedDamage(), (g, o, s) -> {});
            machines.put(group, machine);
            return machine;
        }

        @Override
        public void handOver(UUID from, UUID to) {
            stores.handOver(from, to);
        }
    }

    private void start() throws IOException {
        stores = ChunkStores.open(folder.resolve("store"), memory);
        host =
                RatisHost.start(
                        RaftHostConfig.defaults(self.id(), folder.resolve("raft"), self.address()),
                        new Machines(),
                        (from, to, claims) -> new CompletableFuture<>(),
                        (what, cause) -> {});
    }

    private void stop() {
        host.close();
        stores.close();
    }

    @AfterEach
    void close() {
        stop();
        memory.close();
    }

    private static <T> T get(CompletableFuture<T> future) throws Exception {
        return future.get(30, TimeUnit.SECONDS);
    }

    private ReplicatedLog<ChunkReply> leading() {
        ReplicatedLog<ChunkReply> log = host.<ChunkReply>log(GROUP).orElseThrow();
        await().atMost(Duration.ofSeconds(30))
                .until(() -> log.readable().handle((done, failure) -> failure == null).get());
        return log;
    }

    /** Names that the store gave to segments of the log, which it has still. */
    private int loseNames() throws IOException {
        int lost = 0;
        try (Stream<Path> files = Files.walk(folder.resolve("store/segments"))) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                if ((int) Files.getAttribute(file, "unix:nlink") > 1) {
                    Files.delete(file);
                    lost++;
                }
            }
        }
        return lost;
    }

    private int read(int block) {
        BlocksRead read =
                machines.get(NEXT)
                        .store()
                        .read(
                                List.of(Commands.HEAD),
                                Commands.BLOCKS_PER_EXTENT,
                                block,
                                1,
                                ByteBufAllocator.DEFAULT);
        ByteBuf data = read.data();
        try {
            return data.getByte(data.readerIndex() + Block.BYTES - 1);
        } finally {
            data.release();
        }
    }

    @Test
    void blocksWhoseSegmentsLostTheirNamesInAPowerCutAreTakenOver() throws Exception {
        start();
        get(host.createGroup(new RaftGroupMembers(GROUP, List.of(self), Optional.empty())));
        ReplicatedLog<ChunkReply> log = leading();
        get(log.propose(Commands.open(Commands.VOLUME, Commands.HEAD)));
        get(log.propose(Commands.admit(Commands.VOLUME, 1, Commands.EPOCH)));
        for (int extent = 0; extent < EXTENTS; extent++) {
            get(
                    log.propose(
                            Commands.write(
                                    extent * Commands.EXTENT_BYTES,
                                    1 + extent,
                                    Commands.filled(Commands.EXTENT_BYTES, 1 + extent))));
        }
        diesOnceSetAside = true;
        assertThatThrownBy(() -> get(host.succeed(GROUP, NEXT, self)))
                .hasMessageContaining("the power fails");
        stop();
        assertThat(loseNames()).isPositive();
        diesOnceSetAside = false;
        start();
        assertThat(host.groups()).containsExactly(NEXT);
        for (int extent = 0; extent < EXTENTS; extent++) {
            assertThat(read(extent * Commands.BLOCKS_PER_EXTENT + 3)).isEqualTo(1 + extent);
        }
    }
}
