package io.mirach.raft.ratis;

import io.mirach.raft.LogPosition;
import io.mirach.raft.ratis.Recollection.Contact;
import io.mirach.raft.ratis.peer.PeerTransportFactory;
import io.mirach.raft.ratis.peer.Standing;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps the {@link Recollection} of each replica of one host. Thread-safe. */
@NullMarked
final class Recollections {
    private static final Logger LOG = LoggerFactory.getLogger(Recollections.class);
    private static final long TEND_MS = 200;
    private static final long TELL_AFTER_NANOS = TimeUnit.SECONDS.toNanos(10);

    /**
     * By host, the groups that this process has yet to be sure of. A host that starts again within
     * its process, as all do after a recovery of the metadata, has not been restored in between.
     */
    static final Map<UUID, Set<UUID>> DOUBTED = new ConcurrentHashMap<>();

    private final UUID self;
    private final RatisGroups groups;
    private final LongSupplier nanoTime;
    private final Map<UUID, Recollection> replicas = new ConcurrentHashMap<>();
    private final Set<UUID> lagging = ConcurrentHashMap.newKeySet();
    private final Set<UUID> asking = ConcurrentHashMap.newKeySet();
    private volatile Set<UUID> doubted = ConcurrentHashMap.newKeySet();
    // Confined to the thread that tends.
    private long startNanos;
    private boolean told;

    Recollections(UUID self, RatisGroups groups, LongSupplier nanoTime) {
        this.self = self;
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
        startNanos = nanoTime.getAsLong();
        thread.scheduleWithFixedDelay(this::tend, 0, TEND_MS, TimeUnit.MILLISECONDS);
    }

    private Recollection of(UUID id) {
        return replicas.computeIfAbsent(
                id, any -> new Recollection(!doubted.contains(id), nanoTime.getAsLong()));
    }

    boolean admits(UUID id, LogPosition candidatesLast) {
        return of(id).admits(candidatesLast);
    }

    /** A leader has sent entries. */
    void sent(UUID id, boolean committedLongAgo) {
        if (committedLongAgo) {
            lagging.add(id);
        } else {
            lagging.remove(id);
        }
    }

    Standing standing(UUID id) throws IOException {
        Optional<RatisGroup<?>> found = groups.find(id);
        if (found.isEmpty()) {
            return Standing.NONE;
        }
        RatisGroup<?> group = found.get();
        if (!group.alive()) {
            throw new IOException("the log of " + id + " is not open");
        }
        return group.stateMachine().isMixed() || !group.votingRight().mayVote()
                ? Standing.NONE
                : new Standing(group.lastEntry(), observed(group).isWitness(nanoTime.getAsLong()));
    }

    private Recollection observed(RatisGroup<?> group) {
        Recollection replica = of(group.groupId());
        replica.observe(contactOf(group), group.lastEntry(), nanoTime.getAsLong());
        return replica;
    }

    private Contact contactOf(RatisGroup<?> group) {
        if (group.leads()) {
            return Contact.LEADS;
        }
        if (group.leaderHint().isEmpty()) {
            return Contact.NONE;
        }
        return lagging.contains(group.groupId()) ? Contact.LAGS : Contact.KEEPS_UP;
    }

    private void tend() {
        replicas.keySet().removeIf(id -> groups.find(id).isEmpty());
        lagging.removeIf(id -> groups.find(id).isEmpty());
        for (RatisGroup<?> group : groups.all()) {
            try {
                if (group.alive()) {
                    tend(group);
                }
            } catch (RuntimeException e) {
                if (group.alive()) {
                    LOG.warn("The voters of {} were not asked: {}", group.groupId(), e.toString());
                }
            }
        }
    }

    private void tend(RatisGroup<?> group) {
        Recollection replica = observed(group);
        if (replica.isSure()) {
            doubted.remove(group.groupId());
            return;
        }
        if (!told
                && group.leader().isEmpty()
                && nanoTime.getAsLong() - startNanos > TELL_AFTER_NANOS) {
            told = true;
            LOG.warn(
                    "After a start, elections wait up to a minute for replicas that are away, which"
                            + " may have newer writes. Start all nodes");
        }
        if (!asking.contains(group.groupId())) {
            ask(group, replica);
        }
    }

    private void ask(RatisGroup<?> group, Recollection replica) {
        UUID id = group.groupId();
        List<CompletableFuture<Optional<Standing>>> answers =
                group.configurations().stream()
                        .flatMap(Set::stream)
                        .distinct()
                        .filter(voter -> !voter.equals(self))
                        .map(
                                voter ->
                                        PeerTransportFactory.standing(
                                                group.calls().server(), id, voter))
                        .toList();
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
}
