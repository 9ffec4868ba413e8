package io.mirach.raft.ratis;

import io.mirach.raft.LogPosition;
import io.mirach.raft.RaftHostConfig;
import io.mirach.raft.ratis.Recollection.Contact;
import io.mirach.raft.ratis.disk.DiskCounters;
import io.mirach.raft.ratis.peer.PeerTransportFactory;
import io.mirach.raft.ratis.peer.Standing;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps the {@link Recollection} of each replica of one host. Thread-safe. */
@NullMarked
final class Recollections {
    private static final Logger LOG = LoggerFactory.getLogger(Recollections.class);
    private static final long TEND_MS = 200;
    private static final long TENDS_PER_COUNT = 3_000 / TEND_MS;
    private static final long TENDS_PER_WARNING = 60_000 / TEND_MS;

    /**
     * By host, the groups that this process has yet to be sure of. A host that starts again within
     * its process, as all do after a recovery of the metadata, has not been restored in between.
     */
    static final Map<UUID, Set<UUID>> DOUBTED = new ConcurrentHashMap<>();

    private final UUID self;
    private final RatisGroups groups;
    private final LongSupplier nanoTime;
    private final DiskCounters counters;
    private final Map<UUID, Recollection> replicas = new ConcurrentHashMap<>();
    // By group, the commit that a replica which fell far behind has to reach.
    private final Map<UUID, Long> lagging = new ConcurrentHashMap<>();
    private final Set<UUID> asking = ConcurrentHashMap.newKeySet();
    private volatile Set<UUID> doubted = ConcurrentHashMap.newKeySet();
    private volatile BooleanSupplier mayCount = () -> false;
    // Confined to the thread that tends.
    private long tends;
    private long tellFrom = 10_000 / TEND_MS;

    /** Blocks. */
    Recollections(RaftHostConfig config, RatisGroups groups, LongSupplier nanoTime)
            throws IOException {
        this.self = config.peerId();
        this.counters = DiskCounters.open(config.storageDir().resolveSibling("counters"), self);
        this.groups = groups;
        this.nanoTime = nanoTime;
    }

    /** Before any replica votes. Those that are made later have nothing to forget. */
    void found(Set<UUID> onDisk) {
        doubted =
                DOUBTED.computeIfAbsent(
                        self,
                        first -> {
                            Set<UUID> all = ConcurrentHashMap.newKeySet();
                            all.addAll(onDisk);
                            return all;
                        });
    }

    void start(ScheduledExecutorService thread) {
        thread.scheduleWithFixedDelay(this::tend, 0, TEND_MS, TimeUnit.MILLISECONDS);
    }

    /** See {@link io.mirach.raft.RaftHost#keepCounters}. */
    void keepCounters(BooleanSupplier allowed) {
        mayCount = allowed;
    }

    private Recollection of(UUID id) {
        return replicas.computeIfAbsent(
                id, any -> new Recollection(!doubted.contains(id), nanoTime.getAsLong()));
    }

    boolean wentBack() {
        return counters.wentBack();
    }

    boolean admits(UUID id, LogPosition candidatesLast) {
        return of(id).admits(candidatesLast);
    }

    void lags(UUID id, long committed) {
        lagging.put(id, committed);
    }

    Standing standing(UUID id, UUID asker) throws IOException {
        Optional<RatisGroup<?>> found = groups.find(id);
        if (found.filter(group -> !group.alive()).isPresent()) {
            throw new IOException("the log of " + id + " is not open");
        }
        Optional<RatisGroup<?>> able =
                found.filter(
                        group -> !group.stateMachine().isMixed() && group.votingRight().mayVote());
        return new Standing(
                able.map(RatisGroup::lastEntry).orElse(LogPosition.NONE),
                able.filter(group -> observed(group).isWitness(nanoTime.getAsLong())).isPresent(),
                counters.own(),
                counters.of(asker));
    }

    private Recollection observed(RatisGroup<?> group) {
        Recollection replica = of(group.groupId());
        replica.observe(
                contactOf(group), group.lastEntry(), counters.wentBack(), nanoTime.getAsLong());
        return replica;
    }

    private Contact contactOf(RatisGroup<?> group) {
        if (group.leads()) {
            return Contact.LEADS;
        }
        if (group.leaderHint().isEmpty()) {
            return Contact.NONE;
        }
        return group.lastEntry().index() < lagging.getOrDefault(group.groupId(), -1L)
                ? Contact.LAGS
                : Contact.KEEPS_UP;
    }

    private void tend() {
        replicas.keySet().removeIf(id -> groups.find(id).isEmpty());
        lagging.keySet().removeIf(id -> groups.find(id).isEmpty());
        boolean counts = ++tends % TENDS_PER_COUNT == 0 && mayCount.getAsBoolean();
        Set<UUID> asked = new HashSet<>();
        for (RatisGroup<?> group : groups.all()) {
            try {
                if (group.alive()) {
                    tend(group);
                    if (counts) {
                        others(group).filter(asked::add).forEach(voter -> ask(group, voter));
                    }
                }
            } catch (RuntimeException e) {
                if (group.alive()) {
                    LOG.warn("The voters of {} were not asked: {}", group.groupId(), e.toString());
                }
            }
        }
        if (counts) {
            count();
        }
    }

    private void count() {
        try {
            counters.store(
                    groups.all().stream().map(RatisGroup::groupId).noneMatch(doubted::contains));
        } catch (IOException e) {
            // A disk that is full or fails is reported by those that need it.
            LOG.debug("The counters were not stored", e);
        }
    }

    private void tend(RatisGroup<?> group) {
        UUID id = group.groupId();
        Recollection replica = observed(group);
        if (replica.isSure()) {
            doubted.remove(id);
            return;
        }
        if (tends >= tellFrom && group.leader().isEmpty() && !replica.admits(group.lastEntry())) {
            tellFrom = tends + TENDS_PER_WARNING;
            LOG.warn(
                    counters.wentBack()
                            ? "This data directory has gone back in time, so {} waits for the"
                                    + " replicas that are away. Start all nodes. If they are lost,"
                                    + " see docs/recovery.md#data-directory-from-a-backup"
                            : "After a start, {} waits up to a minute for the replicas that are"
                                    + " away, which may have newer writes",
                    id);
        }
        if (asking.contains(id)) {
            return;
        }
        List<CompletableFuture<Optional<Standing>>> answers =
                others(group).map(voter -> ask(group, voter)).toList();
        asking.add(id);
        CompletableFuture.allOf(answers.toArray(CompletableFuture<?>[]::new))
                .thenRun(
                        () -> {
                            replica.heard(
                                    answers.stream().flatMap(each -> each.join().stream()).toList(),
                                    answers.size());
                            asking.remove(id);
                        });
    }

    private Stream<UUID> others(RatisGroup<?> group) {
        return group.configurations().stream()
                .flatMap(Set::stream)
                .distinct()
                .filter(voter -> !voter.equals(self));
    }

    private CompletableFuture<Optional<Standing>> ask(RatisGroup<?> group, UUID voter) {
        return PeerTransportFactory.standing(group.calls().server(), group.groupId(), voter)
                .thenApply(
                        answer -> {
                            answer.ifPresent(
                                    told -> {
                                        counters.heard(voter, told.counter());
                                        counters.heard(self, told.askersCounter());
                                    });
                            return answer;
                        });
    }
}
