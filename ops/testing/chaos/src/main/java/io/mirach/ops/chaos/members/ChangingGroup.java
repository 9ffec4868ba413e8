package io.mirach.ops.chaos.members;

import io.mirach.cli.CliClock;
import io.mirach.ops.chaos.members.Moment.Back;
import io.mirach.ops.chaos.members.Moment.Sight;
import io.mirach.ops.chaos.members.Moment.Step;
import io.mirach.raft.LogPosition;
import io.mirach.raft.Members;
import io.mirach.raft.Peer;
import io.mirach.raft.RaftGroupMembers;
import io.mirach.raft.ReplicaStatus;
import io.mirach.raft.ReplicatedLog;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;

/**
 * A group of three on four hosts. In each round the fourth takes the place of one, and the leader
 * is killed meanwhile. Confined to one thread.
 */
final class ChangingGroup implements AutoCloseable {
    /** What takes longer does not happen. */
    static final Duration LIMIT = Duration.ofSeconds(30);

    /** An election takes about one second. */
    static final Duration ELECTION_LIMIT = Duration.ofSeconds(15);

    // For an entry to reach everybody.
    private static final Duration ENTRY_LIMIT = Duration.ofSeconds(3);

    private static final int VOTERS = 3;
    // So many times the limit is too long on any machine.
    private static final int LATE = 10;
    private static final Duration LOOK_INTERVAL = Duration.ofMillis(2);
    private static final Duration SIGHT_INTERVAL = Duration.ofNanos(50_000);
    // A step that the deaf hold up is not seen any more.
    private static final Duration SIGHT_LIMIT = Duration.ofMillis(200);
    private static final int ANSWER_SECONDS = 5;

    private final UUID group = UUID.randomUUID();
    private final List<KillableHost> hosts;
    private final CliClock clock;
    private final NumberClient client;
    private List<KillableHost> voters;
    private KillableHost spare;
    // Who votes when the round is over.
    private List<KillableHost> target;
    private boolean broken;

    /**
     * @param hosts four that run
     */
    ChangingGroup(List<KillableHost> hosts, CliClock clock) throws InterruptedException {
        this.hosts = hosts;
        this.clock = clock;
        this.voters = List.copyOf(hosts.subList(0, VOTERS));
        this.spare = hosts.get(VOTERS);
        this.target = voters;
        RaftGroupMembers members = new RaftGroupMembers(group, peers(voters), Optional.empty());
        for (KillableHost voter : voters) {
            require(voter.host().orElseThrow().createGroup(members), voter + " to have a replica");
        }
        // The vote of an empty log does not count: until then the group cannot spare its leader.
        for (KillableHost voter : voters) {
            await(
                    voter + " to have an entry",
                    () -> voter.status(group).filter(now -> now.commitIndex() >= 0).isPresent());
        }
        this.client = new NumberClient(group, hosts, clock);
    }

    /**
     * What a round has shown.
     *
     * @param pause how long it took until a write was taken again
     * @param standstill how the replicas stood when the others took no write without the dead
     *     leader; empty if they did
     * @param strayed how the replicas stood when one went on with other members than its leader;
     *     empty if none did
     */
    record Outcome(Duration pause, Optional<String> standstill, Optional<String> strayed) {}

    /**
     * Replaces a member and kills the leader meanwhile. Fails with {@link BrokenGroupException} if
     * something is lost, wrong, or does not come back with the leader either.
     */
    Outcome round(Moment moment, Random random) throws InterruptedException {
        KillableHost leader = awaitLeader();
        List<KillableHost> others = without(voters, leader);
        Collections.shuffle(others, random);
        KillableHost goes = moment.step() == Step.HAND_OVER ? leader : others.get(0);
        target = without(voters, goes);
        target.add(spare);
        comeTo(moment.step());
        KillableHost victim = strike(moment, random);
        long killedNanos = clock.nanoTime();
        long number = client.next();
        victim.kill();
        if (moment.back() == Back.AT_ONCE) {
            restart(victim);
        }
        Optional<String> standstill = Optional.empty();
        if (!comesTrue(ELECTION_LIMIT, () -> client.newest() >= number)) {
            standstill = Optional.of(sight());
        }
        boolean isBack = victim.host().isPresent();
        if (!isBack && (standstill.isPresent() || moment.back() == Back.AFTER_A_WRITE)) {
            restart(victim);
        }
        await("a write to be taken", () -> client.newest() >= number);
        Duration pause = Duration.ofNanos(clock.nanoTime() - killedNanos);
        bringInSpare();
        LogPosition last = reach(target, List.of());
        if (victim.host().isEmpty()) {
            restart(victim);
        }
        require(
                goes.host().orElseThrow().removeGroup(group, last.index()),
                goes + " to give up its replica");
        voters = List.copyOf(target);
        spare = goes;
        requireAllIsThere();
        return new Outcome(pause, standstill, strayed());
    }

    private static List<KillableHost> without(List<KillableHost> some, KillableHost one) {
        List<KillableHost> others = new ArrayList<>(some);
        others.remove(one);
        return others;
    }

    private static List<Peer> peers(List<KillableHost> some) {
        return some.stream().map(KillableHost::peer).toList();
    }

    private static Set<UUID> ids(Collection<KillableHost> some) {
        return some.stream().map(host -> host.peer().id()).collect(Collectors.toSet());
    }

    // ---- The steps ----

    /** Does what has to be done before a step. */
    private void comeTo(Step step) throws InterruptedException {
        if (step == Step.HAND_OVER) {
            return;
        }
        bringInSpare();
        if (step != Step.LEARN) {
            reach(voters, List.of(spare));
        }
        if (step == Step.REMOVE) {
            List<KillableHost> all = new ArrayList<>(voters);
            all.add(spare);
            reach(all, List.of());
        }
    }

    /** The spare host gets a replica that learns, if it has none. */
    private void bringInSpare() throws InterruptedException {
        if (spare.replica(group).isEmpty()) {
            LogPosition without = reach(voters, List.of());
            require(
                    spare.host()
                            .orElseThrow()
                            .createLearner(
                                    new RaftGroupMembers(group, peers(voters), Optional.empty()),
                                    spare.peer(),
                                    without),
                    spare + " to have a replica");
        }
    }

    /** Asks whoever leads until these are the members. */
    private LogPosition reach(List<KillableHost> nextVoters, List<KillableHost> learners)
            throws InterruptedException {
        List<LogPosition> reached = new ArrayList<>();
        await(
                "the members " + nextVoters + " and learners " + learners,
                () -> {
                    Optional<KillableHost> leader = leader();
                    if (leader.isPresent() && !nextVoters.contains(leader.get())) {
                        answer(handOver(leader.get()));
                    } else if (leader.isPresent()) {
                        answer(change(leader.get(), nextVoters, learners)).ifPresent(reached::add);
                    }
                    return !reached.isEmpty();
                });
        return reached.get(0);
    }

    private CompletableFuture<LogPosition> change(
            KillableHost leader, List<KillableHost> nextVoters, List<KillableHost> learners) {
        ReplicatedLog<Long> log = leader.replica(group).orElseThrow().log();
        Members now = log.status().members();
        requireAskedFor(now);
        return log.changeMembers(now.voters(), peers(nextVoters), peers(learners));
    }

    private void requireAskedFor(Members now) {
        Set<UUID> stay = ids(voters);
        stay.retainAll(ids(target));
        Set<UUID> all = ids(voters);
        all.addAll(ids(target));
        if (!now.voters().containsAll(stay)
                || !all.containsAll(now.voters())
                || !ids(List.of(spare)).containsAll(now.learners())) {
            throw broken("nobody asked for these members: " + now);
        }
    }

    private CompletableFuture<Boolean> handOver(KillableHost leader) {
        ReplicatedLog<Long> log = leader.replica(group).orElseThrow().log();
        return log.status()
                .successor()
                .map(next -> log.transferLeadership(next).thenApply(done -> true))
                .orElse(CompletableFuture.completedFuture(false));
    }

    /** Has the leader begin the step, and returns it when the moment has come to kill it. */
    private KillableHost strike(Moment moment, Random random) throws InterruptedException {
        KillableHost leader = awaitLeader();
        while (moment.step() != Step.HAND_OVER && !target.contains(leader)) {
            answer(handOver(leader));
            leader = awaitLeader();
        }
        List<KillableHost> others = without(hosts, leader);
        Collections.shuffle(others, random);
        others.subList(0, moment.deafOthers()).forEach(leader::loseTo);
        long before = configuration(leader);
        CompletableFuture<?> order =
                switch (moment.step()) {
                    case HAND_OVER -> handOver(leader);
                    case LEARN -> change(leader, voters, List.of(spare));
                    case REPLACE, REMOVE -> change(leader, target, List.of());
                };
        long orderedNanos = clock.nanoTime();
        while (!isSeen(moment.sight(), leader, others, before)
                && !order.isDone()
                && clock.nanoTime() - orderedNanos < SIGHT_LIMIT.toNanos()) {
            clock.pause(SIGHT_INTERVAL);
        }
        clock.pause(Duration.ofNanos(moment.delayMicros() * 1_000L));
        return leader;
    }

    private boolean isSeen(
            Sight sight, KillableHost leader, List<KillableHost> others, long before) {
        return switch (sight) {
            case ORDERED -> true;
            case APPENDED -> configuration(leader) > before;
            case RECEIVED -> others.stream().anyMatch(other -> configuration(other) > before);
            case DONE -> false;
        };
    }

    private long configuration(KillableHost host) {
        return host.status(group).map(ReplicaStatus::configurationIndex).orElse(-1L);
    }

    // ---- What must hold ----

    private void restart(KillableHost victim) {
        victim.start();
        if (!victim.host().orElseThrow().lostGroups().isEmpty()) {
            throw broken(victim + " lost its replica by a mere kill");
        }
    }

    private void requireAllIsThere() throws InterruptedException {
        Set<Long> acknowledged = client.acknowledged();
        KillableHost leader = awaitLeader();
        List<Long> expected = leader.replica(group).orElseThrow().ledger().numbers();
        Set<Long> lost = new HashSet<>(acknowledged);
        expected.forEach(lost::remove);
        if (!lost.isEmpty()) {
            throw broken("acknowledged and gone: " + lost);
        }
        for (KillableHost voter : voters) {
            NumberLedger ledger = voter.replica(group).orElseThrow().ledger();
            await(voter + " to follow", () -> ledger.numbers().size() >= expected.size());
            if (!ledger.numbers().subList(0, expected.size()).equals(expected)) {
                throw broken(voter + " holds something else than " + leader);
            }
            if (ledger.repeated().isPresent()) {
                throw broken(voter + " applied twice: " + ledger.repeated().get());
            }
        }
        if (client.staleRead().isPresent()) {
            throw broken(client.staleRead().get());
        }
        await(
                "the members to be " + voters,
                () -> leader().filter(this::knowsItsMembers).isPresent());
    }

    private boolean knowsItsMembers(KillableHost host) {
        Members expected = new Members(ids(voters), Set.of(), false);
        return host.status(group).filter(now -> now.members().equals(expected)).isPresent();
    }

    /** A replica counts votes by the members that it knows. */
    private Optional<String> strayed() throws InterruptedException {
        return comesTrue(ENTRY_LIMIT, () -> voters.stream().allMatch(this::knowsItsMembers))
                ? Optional.empty()
                : Optional.of(sight());
    }

    /** Of those that think they lead, the latest. */
    private Optional<KillableHost> leader() {
        return hosts.stream()
                .filter(host -> host.replica(group).filter(r -> r.log().leads()).isPresent())
                .max(
                        Comparator.comparingLong(
                                host -> host.status(group).map(ReplicaStatus::term).orElse(-1L)));
    }

    /** Waits for one that answers reads: it has applied all that was acknowledged before. */
    private KillableHost awaitLeader() throws InterruptedException {
        List<KillableHost> found = new ArrayList<>();
        await(
                "a leader that answers reads",
                () -> {
                    Optional<KillableHost> leader = leader();
                    if (leader.isPresent()) {
                        ReplicatedLog<Long> log = leader.get().replica(group).orElseThrow().log();
                        answer(log.readable().thenApply(done -> leader.get()))
                                .ifPresent(found::add);
                    }
                    return !found.isEmpty();
                });
        return found.get(0);
    }

    // ---- Waiting ----

    private interface Condition {
        boolean holds() throws InterruptedException;
    }

    private void await(String what, Condition condition) throws InterruptedException {
        if (!comesTrue(LIMIT, condition)) {
            throw broken("waited " + LIMIT.toSeconds() + " s in vain for " + what);
        }
    }

    /** A look counts by the time that it is to take: on a busy machine the group gets as little. */
    private boolean comesTrue(Duration limit, Condition condition) throws InterruptedException {
        long beginNanos = clock.nanoTime();
        Duration looked = Duration.ZERO;
        while (!condition.holds()) {
            for (KillableHost host : hosts) {
                if (host.failure().isPresent()) {
                    throw broken(host + " stopped by itself: " + host.failure().get());
                }
            }
            boolean late = clock.nanoTime() - beginNanos > LATE * limit.toNanos();
            if (late || looked.compareTo(limit) > 0) {
                return false;
            }
            clock.pause(LOOK_INTERVAL);
            looked = looked.plus(LOOK_INTERVAL);
        }
        return true;
    }

    /** What came of an order; empty if it was refused, or nobody knows. */
    private static <T> Optional<T> answer(CompletableFuture<T> order) throws InterruptedException {
        try {
            return Optional.of(order.get(ANSWER_SECONDS, TimeUnit.SECONDS));
        } catch (ExecutionException | TimeoutException e) {
            return Optional.empty();
        }
    }

    private void require(CompletableFuture<Void> order, String what) throws InterruptedException {
        try {
            order.get(LATE * LIMIT.toSeconds(), TimeUnit.SECONDS);
        } catch (ExecutionException | TimeoutException e) {
            throw broken("waited in vain for " + what + ": " + e);
        }
    }

    private BrokenGroupException broken(String what) {
        broken = true;
        return new BrokenGroupException(what + sight());
    }

    /** How the replicas stand, for people. */
    private String sight() {
        StringBuilder text = new StringBuilder();
        for (KillableHost host : hosts) {
            text.append("\n    ").append(host).append(' ').append(host.peer().id()).append(": ");
            text.append(
                    host.host().isEmpty()
                            ? "down"
                            : host.status(group).map(Object::toString).orElse("no replica"));
        }
        return text.toString();
    }

    /** The hosts go on without it; but a broken one's logs stay, as evidence. */
    @Override
    public void close() throws InterruptedException {
        client.close();
        for (KillableHost host : hosts) {
            if (!broken && host.host().isPresent()) {
                require(
                        host.host().orElseThrow().removeGroup(group, Long.MAX_VALUE),
                        host + " to give up its replica");
            }
        }
    }
}
