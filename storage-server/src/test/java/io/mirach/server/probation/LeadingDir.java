package io.mirach.server.probation;

import static io.mirach.server.Fakes.fake;
import static io.mirach.server.metadata.MetaFixtures.dir;

import io.mirach.raft.LogPosition;
import io.mirach.raft.Members;
import io.mirach.raft.RaftHost;
import io.mirach.raft.ReplicaStatus;
import io.mirach.raft.ReplicatedLog;
import io.mirach.server.metadata.MetaFixtures;
import io.mirach.server.probation.ProbeMessages.Answer;
import io.mirach.server.probation.ProbeMessages.Probe;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/**
 * The data dir of node 1 in {@link MetaFixtures#form}, whose followers are on nodes 2 and 3. It
 * notes its hand-overs, and goes on leading. Groups and nodes go by their numbers.
 */
final class LeadingDir implements OwnDir {
    static final int META = 0;
    private static final long COMMITTED = 10_000;

    List<Integer> led = List.of(META, 1, 2, 3);
    final Set<UUID> voters = new HashSet<>(Set.of(dir(1), dir(2), dir(3)));
    // What the followers say of themselves, unless they have another answer.
    final List<Finding> ofFollowers = new ArrayList<>();
    final Map<UUID, CompletableFuture<byte[]>> answers = new HashMap<>();
    CompletableFuture<Void> transfer = CompletableFuture.completedFuture(null);
    // The successor of each group.
    final Map<Integer, Integer> offers = new TreeMap<>();
    Ranks ranks = Ranks.ALL_SOUND;
    Duration pendingRead = Duration.ZERO;
    Duration syncTime = Duration.ZERO;
    final Set<UUID> catchingUp = new HashSet<>();
    private final Map<Integer, ReplicaStatus.Follower> followers = new TreeMap<>();

    LeadingDir() {
        follow(2, 0, false);
        follow(3, 0, false);
    }

    void follow(int node, long entriesBehind, boolean needsBackfill) {
        followers.put(
                node,
                new ReplicaStatus.Follower(
                        dir(node), COMMITTED - entriesBehind, 0, needsBackfill, Optional.empty()));
    }

    byte[] answerOfFollower(byte[] probe) {
        UUID asked = ProbeMessages.decode(probe, Probe.class).dataDir();
        List<Finding> findings = Ranks.of(ofFollowers).against(asked);
        return ProbeMessages.encode(
                new Answer(1, 60_000, catchingUp.contains(asked), findings, false, 0), 0);
    }

    @Override
    public UUID id() {
        return dir(1);
    }

    @Override
    public RaftHost host() {
        return fake(
                RaftHost.class,
                (method, arguments) ->
                        switch (method) {
                            case "answerExchanges" -> null;
                            case "syncTime" -> syncTime;
                            case "exchange" -> exchange((UUID) arguments[0], (byte[]) arguments[1]);
                            case "log" -> Optional.of(log((UUID) arguments[0]));
                            default -> throw new UnsupportedOperationException(method);
                        });
    }

    private CompletableFuture<byte[]> exchange(UUID peer, byte[] probe) {
        return answers.getOrDefault(
                peer, CompletableFuture.completedFuture(answerOfFollower(probe)));
    }

    private ReplicatedLog<?> log(UUID group) {
        return fake(
                ReplicatedLog.class,
                (method, arguments) ->
                        switch (method) {
                            case "transferLeadership" -> offer(group, (UUID) arguments[0]);
                            default -> throw new UnsupportedOperationException(method);
                        });
    }

    private CompletableFuture<Void> offer(UUID group, UUID peer) {
        offers.put(group.equals(MetaFixtures.META_GROUP) ? META : number(group), number(peer));
        return transfer;
    }

    private static int number(UUID id) {
        return (int) id.getLeastSignificantBits();
    }

    @Override
    public CompletableFuture<List<ReplicaStatus>> replicas() {
        return CompletableFuture.completedFuture(led.stream().map(this::status).toList());
    }

    private ReplicaStatus status(int group) {
        return new ReplicaStatus(
                group == META ? MetaFixtures.META_GROUP : new UUID(3, group),
                ReplicaStatus.Role.LEADER,
                1,
                Optional.of(id()),
                LogPosition.NONE,
                LogPosition.NONE,
                COMMITTED,
                0,
                0,
                List.copyOf(followers.values()),
                new Members(voters, Set.of(), false),
                0);
    }

    @Override
    public Duration probeReads() {
        return Duration.ZERO;
    }

    @Override
    public Duration pendingRead() {
        return pendingRead;
    }

    @Override
    public long servedBytes() {
        return 0;
    }

    @Override
    public void rank(Ranks now) {
        ranks = now;
    }
}
