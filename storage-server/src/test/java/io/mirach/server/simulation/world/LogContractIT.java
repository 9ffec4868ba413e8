package io.mirach.server.simulation.world;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.raft.BackfillListener;
import io.mirach.raft.LogPosition;
import io.mirach.raft.LoopbackPorts;
import io.mirach.raft.Members;
import io.mirach.raft.Peer;
import io.mirach.raft.RaftGroupMembers;
import io.mirach.raft.RaftHost;
import io.mirach.raft.RaftHostConfig;
import io.mirach.raft.ReadLease;
import io.mirach.raft.ReplicatedLog;
import io.mirach.raft.ReplicatedStateMachine;
import io.mirach.raft.ratis.RatisHost;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The same expectations of Ratis and of the fake log. One replica votes, so no pause of the JVM
 * changes the leader.
 */
class LogContractIT {
    private static final UUID GROUP = new UUID(1, 1);
    private static final ReadLease.Channel NO_LEASES =
            (from, to, claims) -> CompletableFuture.completedFuture(Set.of());

    private interface Hosts {
        RaftHost start(Peer peer, RaftHost.StateMachines machines) throws IOException;
    }

    private final int port = LoopbackPorts.findFree(2);
    private final Peer voter = new Peer(new UUID(2, 1), "127.0.0.1:" + port);
    private final Peer learner = new Peer(new UUID(2, 2), "127.0.0.1:" + (port + 1));
    private final RaftGroupMembers first =
            new RaftGroupMembers(GROUP, List.of(voter), Optional.empty());
    private Consumer<BooleanSupplier> until;

    @Test
    void ratisKeepsTheContract(@TempDir Path folder) {
        until =
                holds ->
                        Awaitility.await().atMost(Duration.ofMinutes(1)).until(holds::getAsBoolean);
        check(
                (peer, machines) ->
                        RatisHost.start(
                                RaftHostConfig.defaults(
                                        peer.id(),
                                        Files.createDirectories(
                                                folder.resolve(peer.id().toString())),
                                        peer.address()),
                                machines,
                                NO_LEASES,
                                (what, cause) -> {}));
    }

    @Test
    void theFakeLogKeepsTheContract(@TempDir Path folder) throws Exception {
        World world = new World(1, false);
        FakeRaft raft = new FakeRaft(world, new Network(world), (machine, commands, replies) -> {});
        until =
                holds -> {
                    while (!holds.getAsBoolean()) {
                        assertThat(world.now()).isLessThan(60 * World.SECOND);
                        world.pause(100 * World.MS);
                    }
                };
        world.run(
                () ->
                        check(
                                (peer, machines) ->
                                        raft.start(
                                                RaftHostConfig.defaults(
                                                        peer.id(),
                                                        folder.resolve(peer.id().toString()),
                                                        peer.address()),
                                                new SimulatedDisk(world, folder, 100L << 30),
                                                machines,
                                                NO_LEASES,
                                                (what, cause) -> {},
                                                BackfillListener.NONE)));
    }

    private void check(Hosts hosts) {
        try {
            try (RaftHost one = hosts.start(voter, group -> new Digits());
                    RaftHost other = hosts.start(learner, group -> new Digits())) {
                result(one.createGroup(first));
                result(one.createGroup(first));
                ReplicatedLog<Integer> log = ready(one);
                assertThat(Stream.of(propose(log, 1), propose(log, 2)).map(this::result))
                        .containsExactly(1, 12);
                checkMembers(log, other);
            }
            try (RaftHost restarted = hosts.start(voter, group -> new Digits())) {
                assertThat(result(propose(ready(restarted), 3))).isEqualTo(123);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void checkMembers(ReplicatedLog<Integer> log, RaftHost other) {
        Set<UUID> voters = Set.of(voter.id());
        assertRefused(
                log.changeMembers(Set.of(learner.id()), List.of(voter), List.of(learner)),
                "OTHER_VOTERS");
        assertRefused(log.changeMembers(voters, List.of(learner), List.of()), "NOT_ALLOWED");

        LogPosition without = result(log.changeMembers(voters, List.of(voter), List.of()));
        result(other.createLearner(first, learner, without));
        LogPosition with = result(addLearner(log));
        ReplicatedLog<Integer> following = other.<Integer>log(GROUP).orElseThrow();
        until.accept(() -> following.applied().index() >= with.index());
        assertThat(following.status().members())
                .isEqualTo(new Members(voters, Set.of(learner.id()), false));
        assertRefused(propose(following, 9), "NOT_LEADER");
        assertRefused(following.readable(), "NOT_LEADER");

        assertRefused(other.removeGroup(GROUP, without.index()), "NOT_ALLOWED");
        result(
                other.removeGroup(
                        GROUP,
                        result(log.changeMembers(voters, List.of(voter), List.of())).index()));
        assertThat(other.groups()).isEmpty();
    }

    /**
     * The contract lets a leader give up on a slow learner. The reconciler then asks again, too.
     */
    private CompletableFuture<LogPosition> addLearner(ReplicatedLog<Integer> log) {
        return log.changeMembers(Set.of(voter.id()), List.of(voter), List.of(learner))
                .exceptionallyCompose(
                        failure ->
                                failure.toString().contains("NO_PROGRESS")
                                        ? addLearner(log)
                                        : CompletableFuture.failedFuture(failure));
    }

    private ReplicatedLog<Integer> ready(RaftHost host) {
        ReplicatedLog<Integer> log = host.<Integer>log(GROUP).orElseThrow();
        until.accept(() -> log.readable().handle((ok, refusal) -> refusal == null).join());
        return log;
    }

    private static CompletableFuture<Integer> propose(ReplicatedLog<Integer> log, int digit) {
        return log.propose(Unpooled.wrappedBuffer(new byte[] {(byte) digit}));
    }

    private <T> T result(CompletableFuture<T> future) {
        until.accept(future::isDone);
        return future.join();
    }

    private void assertRefused(CompletableFuture<?> future, String reason) {
        assertThatThrownBy(() -> result(future)).hasMessageContaining(reason);
    }

    /** Answers with all digits so far. It stores nothing, so a restart replays the log. */
    private static final class Digits implements ReplicatedStateMachine<Integer> {
        private volatile LogPosition applied = LogPosition.NONE;
        private int number;

        @Override
        public List<Integer> apply(LogPosition position, List<ByteBuf> commands) {
            applied = position;
            return commands.stream()
                    .map(command -> number = 10 * number + command.getByte(command.readerIndex()))
                    .toList();
        }

        @Override
        public void skip(LogPosition position) {
            applied = position;
        }

        @Override
        public LogPosition appliedPosition() {
            return applied;
        }

        @Override
        public LogPosition durablePosition() {
            return LogPosition.NONE;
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
        public void close() {}
    }
}
