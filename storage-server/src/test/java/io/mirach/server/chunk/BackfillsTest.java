package io.mirach.server.chunk;

import static io.mirach.server.Fakes.fake;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.model.Block;
import io.mirach.model.LayerId;
import io.mirach.model.trust.Caller;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.cluster.WriteGate;
import io.mirach.raft.CopyControl;
import io.mirach.raft.LogPosition;
import io.mirach.raft.Members;
import io.mirach.raft.RaftHost;
import io.mirach.raft.ReplicaStatus;
import io.mirach.raft.ReplicatedLog;
import io.mirach.server.TestRecords;
import io.mirach.server.cluster.observation.NodeHeartbeat;
import io.mirach.server.maintenance.Backfills;
import io.mirach.server.metadata.MetadataStateMachine;
import io.mirach.server.store.ChunkStores;
import io.mirach.server.store.StoreConfigs;
import io.mirach.server.store.StoreTampering;
import io.mirach.server.store.copy.BlockCopy;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Turns and limits of copies between real stores. Raft is played by the test. */
@Tag("slow")
class BackfillsTest {
    private static final int BYTES = 4 * Commands.EXTENT_BYTES;
    private static final UUID GROUP = Replica.GROUP;
    private static final UUID WEAK_GROUP = new UUID(7, 8);
    private static final UUID THIRD_VOTER = new UUID(8, 9);

    @TempDir Path folder;

    private final List<FakeDir> dirs = new CopyOnWriteArrayList<>();
    private final AtomicInteger pins = new AtomicInteger();
    private final CompletableFuture<Void> pagesFlow = new CompletableFuture<>();
    private Backfills backfills;
    private FakeDir leader;

    /** All its groups have the same state. Only {@link #WEAK_GROUP} lacks its third voter. */
    private final class FakeDir implements Backfills.Dir, CopyControl {
        final UUID id = UUID.randomUUID();
        final Replica replica = new Replica(folder.resolve(id.toString()), StoreConfigs.flushed());
        final List<UUID> lagging;

        FakeDir(UUID... groups) {
            lagging = new CopyOnWriteArrayList<>(groups);
            dirs.add(this);
            backfills.watch(this);
        }

        @Override
        public UUID dataDir() {
            return id;
        }

        @Override
        public RaftHost host() {
            return fake(
                    RaftHost.class,
                    (method, arguments) ->
                            switch (method) {
                                case "groups" -> Set.of();
                                case "copyControl" -> Optional.of(this);
                                case "log" -> Optional.of(log((UUID) arguments[0]));
                                default -> throw new UnsupportedOperationException(method);
                            });
        }

        @Override
        public Duration diskTime() {
            return Duration.ZERO;
        }

        private ReplicatedLog<?> log(UUID group) {
            return fake(
                    ReplicatedLog.class,
                    (method, arguments) ->
                            switch (method) {
                                case "groupId" -> group;
                                case "leads" -> this == leader;
                                case "leader" -> Optional.of(leader.id);
                                case "applied" -> replica.machine.appliedPosition();
                                case "status" -> status(group);
                                case "pin" -> pin();
                                default -> throw new UnsupportedOperationException(method);
                            });
        }

        private ReplicaStatus status(UUID group) {
            ReplicaStatus.Follower third =
                    new ReplicaStatus.Follower(
                            THIRD_VOTER,
                            0,
                            group.equals(WEAK_GROUP) ? 60_000 : 0,
                            false,
                            Optional.empty());
            return new ReplicaStatus(
                    group,
                    ReplicaStatus.Role.LEADER,
                    1,
                    Optional.of(id),
                    LogPosition.NONE,
                    LogPosition.NONE,
                    0,
                    0,
                    0,
                    List.of(third),
                    new Members(Set.of(id, THIRD_VOTER), Set.of(), false),
                    0);
        }

        @Override
        public ChunkStores stores() {
            return replica.stores();
        }

        @Override
        public Optional<ChunkStateMachine> chunkMachine(UUID group) {
            return Optional.of(replica.machine);
        }

        @Override
        public Optional<MetadataStateMachine> metaGroup(UUID group) {
            return Optional.empty();
        }

        @Override
        public long freeBytes() {
            return 1L << 40;
        }

        @Override
        public boolean isMixed() {
            return replica.machine.isMixed();
        }

        @Override
        public void mix(LogPosition source, long configurationIndex) {}

        @Override
        public void unmix() {
            replica.machine.install();
        }

        @Override
        public boolean slowWrites(long bytesPerSecond) {
            return true;
        }

        Stream<NodeHeartbeat.Backfill> progress() {
            return backfills.progress().stream().filter(each -> each.dataDir().equals(id));
        }

        void fillUpTo(long usableBytes) {
            replica.usableBytes.set(usableBytes);
            await().until(() -> stores().freeSpace().gate() == WriteGate.FULL);
        }

        boolean copies(UUID group) {
            return progress()
                    .anyMatch(each -> each.raftGroupId().equals(group) && each.round() > 0);
        }

        boolean hasProblem(String problem) {
            return progress().anyMatch(each -> each.problem().orElse("").contains(problem));
        }

        boolean isWhole() {
            return replica.machine
                            .appliedPosition()
                            .equals(leader.replica.machine.appliedPosition())
                    && !isMixed();
        }
    }

    private ReplicatedLog.LogPin pin() {
        pins.incrementAndGet();
        AtomicInteger held = new AtomicInteger(1);
        return () -> pins.addAndGet(-held.getAndSet(0));
    }

    private CompletableFuture<ByteBuf> request(
            String address, Opcode opcode, ByteBuf body, Duration timeout) {
        return (opcode == Opcode.BACKFILL_READ
                        ? pagesFlow
                        : CompletableFuture.completedFuture(null))
                .thenCompose(
                        go -> backfills.handlers().get(opcode).handle(Caller.anyone(""), body));
    }

    private void start(long bytesPerSecond) {
        backfills =
                new Backfills(
                        this::request,
                        dir -> Optional.of("here"),
                        bytesPerSecond,
                        ByteBufAllocator.DEFAULT);
        leader = new FakeDir();
        leader.replica.apply(
                Commands.order(
                        TestRecords.openVolume(
                                Commands.PG,
                                Commands.VOLUME,
                                Commands.EXTENT_BYTES,
                                1L << 30,
                                Commands.allSlots(),
                                Commands.HEAD)),
                Commands.admit(Commands.VOLUME, 1, Commands.EPOCH));
        for (int offset = 0; offset < BYTES; offset += Block.BYTES) {
            leader.replica.apply(
                    Commands.write(
                            offset, 1 + offset / Block.BYTES, Commands.filled(Block.BYTES, 1)));
        }
    }

    @AfterEach
    void end() {
        backfills.close();
        pagesFlow.complete(null);
        dirs.forEach(dir -> dir.replica.close());
    }

    /** Tells of the replicas that lag, as Raft does. */
    private void until(BooleanSupplier condition) {
        LogPosition first = leader.replica.machine.appliedPosition();
        await().atMost(Duration.ofSeconds(60))
                .until(
                        () -> {
                            if (condition.getAsBoolean()) {
                                return true;
                            }
                            dirs.forEach(
                                    dir ->
                                            dir.lagging.forEach(
                                                    group -> backfills.needed(dir, group, first)));
                            return false;
                        });
    }

    @Test
    void aGroupWithFewerCopiesTakesTheReceiversTurn() {
        start(0);
        FakeDir dir = new FakeDir(GROUP);
        until(() -> dir.copies(GROUP));
        dir.lagging.add(WEAK_GROUP);
        until(() -> dir.copies(WEAK_GROUP) && !dir.copies(GROUP));
    }

    @Test
    void aDirGivesTwoCopiesAndPrefersTheWeakerGroup() {
        start(0);
        List<FakeDir> first = List.of(new FakeDir(GROUP), new FakeDir(GROUP));
        FakeDir third = new FakeDir();
        FakeDir weak = new FakeDir();
        until(() -> first.stream().allMatch(dir -> dir.copies(GROUP)));
        third.lagging.add(GROUP);
        until(() -> third.hasProblem("two other copies"));
        weak.lagging.add(WEAK_GROUP);
        until(() -> weak.copies(WEAK_GROUP));
        // Of two last rounds.
        until(() -> pins.get() == 2);

        pagesFlow.complete(null);
        until(() -> dirs.stream().allMatch(FakeDir::isWhole) && pins.get() == 0);
    }

    @Test
    void aLongRoundPinsNoLog() {
        start(BYTES / 4);
        FakeDir dir = new FakeDir(GROUP);
        until(() -> dir.copies(GROUP));
        assertThat(pins).hasValue(0);
    }

    @Test
    void onlyAnOldReplicaIsCopiedIntoTheReserve() {
        start(0);
        pagesFlow.complete(null);
        writeMuch();
        FakeDir fresh = new FakeDir(GROUP);
        FakeDir old = new FakeDir(GROUP);
        old.replica.follow(leader.replica, 2);
        fresh.fillUpTo(StoreConfigs.LOW);
        old.fillUpTo(StoreConfigs.LOW);
        until(() -> fresh.hasProblem("is full") && old.isWhole());

        fresh.replica.usableBytes.set(StoreConfigs.SCARCE);
        until(fresh::isWhole);
    }

    @Test
    void aReplicaWithoutSpaceStillLearnsOfDiscards() {
        start(0);
        pagesFlow.complete(null);
        FakeDir dir = new FakeDir(GROUP);
        dir.replica.follow(leader.replica);
        leader.replica.apply(Commands.zero(0, 100, Block.BYTES));
        writeMuch();
        dir.fillUpTo(StoreConfigs.LOW / 2);
        until(() -> dir.hasProblem("is full"));
        assertThat(
                        dir.replica
                                .machine
                                .store()
                                .overlap(
                                        Commands.HEAD,
                                        new LayerId(999),
                                        Commands.BLOCKS_PER_EXTENT,
                                        0,
                                        100)
                                .lowerBlocks())
                .isEqualTo(BYTES / Block.BYTES - 1);

        dir.replica.usableBytes.set(StoreConfigs.SCARCE);
        until(dir::isWhole);
        assertThat(LayerRun.digest(dir.replica)).isEqualTo(LayerRun.digest(leader.replica));
    }

    /** More than the end of a backfill, which passes a full disk. */
    private void writeMuch() {
        for (int i = 0; i < 80; i++) {
            leader.replica.apply(
                    Commands.write(
                            BYTES + (long) i * Commands.EXTENT_BYTES,
                            101 + i,
                            Commands.filled(Commands.EXTENT_BYTES, 2)));
        }
    }

    @Test
    void aDamagedBlockAtTheLeaderIsReportedAndAwaited() {
        start(0);
        pagesFlow.complete(null);
        BlockCopy intact = leader.replica.machine.copy(Commands.HEAD, 5).orElseThrow();
        leader.replica.closeStores();
        StoreTampering.damageBlock(leader.replica.dir, GROUP, Commands.HEAD, 5);
        leader.replica.openStores();
        FakeDir dir = new FakeDir(GROUP);
        until(() -> dir.hasProblem("block 5"));
        assertThat(leader.replica.damage.blocks).isNotEmpty();

        leader.replica.machine.repair(intact).join();
        until(dir::isWhole);
        assertThat(LayerRun.digest(dir.replica)).isEqualTo(LayerRun.digest(leader.replica));
    }
}
