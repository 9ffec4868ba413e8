package io.mirach.server.maintenance;

import io.mirach.client.transport.NodeRequests;
import io.mirach.model.LayerId;
import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.raft.ReplicatedLog;
import io.mirach.server.chunk.ChunkStateMachine;
import io.mirach.server.chunk.DamageListener;
import io.mirach.server.chunk.Repair;
import io.mirach.server.cluster.observation.NodeHeartbeat;
import io.mirach.server.maintenance.ReplicaDamage.BlockAddress;
import io.mirach.server.store.copy.BlockCopy;
import io.mirach.server.store.failure.DamagedBlockException;
import io.mirach.server.store.failure.StoreException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Remembers what is damaged in a data dir's replicas, and puts it right by copies from the others.
 * Until then a damaged block is not served here, and a replica that has one hands leadership to one
 * that has none. A copy shows which entries it is as of, and is used only where it is certain that
 * no entry in between changed the block. A block is <b>lost</b> while a quorum has it damaged and
 * no replica offers a copy. Thread-safe; never blocks its caller.
 */
public final class Repairs implements DamageListener, AutoCloseable {
    /** So many damaged blocks of one replica are remembered; one with more is to be made anew. */
    public static final int MAX_BLOCKS = 1_000;

    private static final Logger LOG = LoggerFactory.getLogger(Repairs.class);
    private static final long LOST_RETRY_MS = 10_000;
    private static final long APPLY_TIMEOUT_MS = 5_000;
    private static final int MAX_COPIES = 5;
    private static final long FIRST_RETRY_MS = 500;
    private static final long LAST_RETRY_MS = 30_000;
    private static final long HAND_OVER_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final int MAX_LOGGED = 20;
    private static final long END_SECONDS = 10;

    /** A replica of this node. */
    public record Held(UUID dataDir, ChunkStateMachine machine, ReplicatedLog<?> log) {}

    /** Finds them. */
    public interface Replicas {
        Optional<Held> find(UUID raftGroupId);
    }

    private final Replicas replicas;
    private final RepairPeers peers;
    private final ByteBufAllocator allocator;
    private final Map<UUID, ReplicaDamage> damages = new HashMap<>();
    private final ScheduledExecutorService thread = Scheduler.timer("mirach-repair");
    // Its own: two nodes that ask each other must not wait for each other.
    private final ScheduledExecutorService sourceThread = Scheduler.timer("mirach-repair-source");

    /**
     * @param addressOfDataDir the native address of the node that holds a data dir
     */
    public Repairs(
            Replicas replicas,
            NodeRequests channel,
            Function<UUID, Optional<String>> addressOfDataDir,
            ByteBufAllocator allocator) {
        this.replicas = replicas;
        this.peers = new RepairPeers(channel, addressOfDataDir, allocator);
        this.allocator = allocator;
    }

    // ---- What is damaged ----

    @Override
    public synchronized void damaged(UUID groupId, LayerId layer, long block, String how) {
        ReplicaDamage damage = damages.computeIfAbsent(groupId, id -> new ReplicaDamage());
        BlockAddress address = new BlockAddress(layer, block);
        if (damage.blocks.contains(address) || damage.lost.containsKey(address)) {
            return;
        }
        if (damage.blocks.size() >= MAX_BLOCKS) {
            damage.overflowed = true;
            return;
        }
        damage.blocks.add(address);
        if (damage.blocks.size() + damage.lost.size() <= MAX_LOGGED) {
            LOG.error(
                    "Block {} of {} in group {} is damaged here and not served until it is"
                            + " repaired from another replica; the disk may be failing: {}",
                    block,
                    layer,
                    groupId,
                    how);
        }
        damage.retryMs = FIRST_RETRY_MS;
        if (!damage.underWay) {
            damage.underWay = true;
            repairLater(groupId, 0);
        }
    }

    @Override
    public synchronized void recordsDamaged(UUID groupId, String how) {
        beyondRepair(
                groupId,
                damages.computeIfAbsent(groupId, id -> new ReplicaDamage()),
                "records cannot be read: " + how);
    }

    @Override
    public synchronized void mayDiffer(UUID groupId, String why) {
        beyondRepair(groupId, damages.computeIfAbsent(groupId, id -> new ReplicaDamage()), why);
    }

    private static void beyondRepair(UUID groupId, ReplicaDamage damage, String because) {
        if (damage.beyondRepair.isEmpty()) {
            damage.beyondRepair = Optional.of(because);
            LOG.error("The replica of {} here is to be rebuilt: {}", groupId, because);
        }
    }

    /** The replica is gone, or its state is. */
    public synchronized void forget(UUID groupId) {
        damages.remove(groupId);
    }

    /** How a replica of this node is. */
    public synchronized NodeHeartbeat.Damage damageOf(UUID groupId) {
        ReplicaDamage damage = damages.get(groupId);
        return damage == null ? NodeHeartbeat.Damage.NONE : damage.report();
    }

    private synchronized Set<BlockAddress> blocks(UUID groupId) {
        ReplicaDamage damage = damages.get(groupId);
        return damage == null ? Set.of() : new LinkedHashSet<>(damage.blocks);
    }

    @Override
    public synchronized boolean isBeyondRepair(UUID groupId) {
        return damages.containsKey(groupId) && damages.get(groupId).beyondRepair.isPresent();
    }

    @Override
    public boolean hasLostBlocks(UUID groupId) {
        return lostCount(groupId) > 0;
    }

    private synchronized int lostCount(UUID groupId) {
        return damages.containsKey(groupId) ? damages.get(groupId).lost.size() : 0;
    }

    @Override
    public synchronized boolean isLost(UUID groupId, LayerId layer, long block) {
        return damages.containsKey(groupId)
                && damages.get(groupId).lost.containsKey(new BlockAddress(layer, block));
    }

    /** After an attempt to repair. A rebuild would not bring lost blocks back. */
    private synchronized void judgeOverflow(UUID groupId) {
        ReplicaDamage damage = damages.get(groupId);
        if (damage != null && damage.overflowed) {
            damage.overflowed = false;
            if (damage.lost.isEmpty()) {
                beyondRepair(groupId, damage, "more than " + MAX_BLOCKS + " blocks are damaged");
            }
        }
    }

    // ---- The other side ----

    CompletableFuture<ByteBuf> answer(RepairMessages.Ask ask) {
        try {
            return CompletableFuture.supplyAsync(
                    () -> RepairMessages.encode(copy(ask), allocator), sourceThread);
        } catch (RejectedExecutionException e) {
            return CompletableFuture.failedFuture(
                    new MirachException(ErrorCode.SHUTTING_DOWN, "this node is stopping", e));
        }
    }

    static MirachException notHere(RepairMessages.Ask ask) {
        return new MirachException(
                ErrorCode.NO_SUCH_PLACEMENT_GROUP, "group " + ask.raftGroupId() + " is not here");
    }

    private RepairMessages.Answer copy(RepairMessages.Ask ask) {
        Held held = replicas.find(ask.raftGroupId()).orElseThrow(() -> notHere(ask));
        Optional<BlockCopy> copy;
        try {
            copy = held.machine().copy(new LayerId(ask.layer()), ask.block());
        } catch (DamagedBlockException e) {
            // Replicas that have to forget lost blocks would remind each other without end.
            if (lostCount(ask.raftGroupId()) < MAX_BLOCKS) {
                damaged(ask.raftGroupId(), e.layer(), e.block(), e.getMessage());
            }
            copy = Optional.empty();
        } catch (StoreException e) {
            throw new MirachException(ErrorCode.NOT_READY, e.getMessage(), e);
        }
        return new RepairMessages.Answer(
                damageOf(ask.raftGroupId()).weight() + lostCount(ask.raftGroupId()), copy);
    }

    // ---- On the thread ----

    private void repairLater(UUID groupId, long delayMs) {
        later(() -> ended(groupId, run(groupId, blocks(groupId))), delayMs);
    }

    private void later(Runnable task, long delayMs) {
        try {
            thread.schedule(task, delayMs, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException e) {
            LOG.debug("stopping; what is damaged is found again", e);
        }
    }

    /** A replica with a copy may come back, and a lost block may be overwritten or deleted. */
    private synchronized void retryLostLater(
            UUID groupId, ReplicaDamage damage, Set<BlockAddress> tried) {
        boolean progress = !damage.lost.keySet().containsAll(tried);
        damage.retriesLost = damage.equals(damages.get(groupId)) && !damage.lost.isEmpty();
        if (damage.retriesLost) {
            Set<BlockAddress> some = damage.nextLost();
            later(
                    () -> {
                        run(groupId, some);
                        retryLostLater(groupId, damage, some);
                    },
                    progress ? 0 : LOST_RETRY_MS);
        }
    }

    /** Returns as {@link #repairAll}. */
    private String run(UUID groupId, Set<BlockAddress> addresses) {
        String failure = "its replica is not served here";
        try {
            Optional<Held> held = replicas.find(groupId);
            if (held.isPresent()) {
                failure = repairAll(held.get(), groupId, addresses);
            }
        } catch (InterruptedException e) {
            return "";
        } catch (StoreException e) {
            // Closed, to be moved or made anew; or its disk fails.
            failure = e.getMessage();
        } catch (RuntimeException e) {
            failure = e.toString();
            LOG.error("group {} cannot be repaired yet", groupId, e);
        }
        judgeOverflow(groupId);
        return failure;
    }

    /** Returns why something is left; empty if it was only found meanwhile. */
    private String repairAll(Held held, UUID groupId, Set<BlockAddress> addresses)
            throws InterruptedException {
        if (!blocks(groupId).isEmpty()) {
            held.machine().holdGarbageCollection(true);
        }
        String failure = "";
        Map<UUID, String> silent = new HashMap<>();
        for (BlockAddress address : addresses) {
            if (!held.machine().hasLayer(address.layer())) {
                // Merged with another, or deleted: nobody has a copy.
                repaired(groupId, address, Repair.NO_LAYER, held.dataDir());
                continue;
            }
            String why = repair(held, groupId, address, silent);
            judgeOverflow(groupId);
            failure = why.isEmpty() ? failure : why;
        }
        // A compaction that meets a lost block may cost this replica, so it waits for the others.
        if (blocks(groupId).isEmpty()
                && (!hasLostBlocks(groupId) || held.log().status().members().voters().size() > 2)) {
            clear(held, groupId);
        }
        return failure;
    }

    /** All is repaired; what was there before must go. */
    private void clear(Held held, UUID groupId) {
        for (BlockAddress address : replaced(groupId)) {
            held.machine().dropReplaced(address.layer(), address.block());
        }
        held.machine().holdGarbageCollection(false);
    }

    private synchronized List<BlockAddress> replaced(UUID groupId) {
        ReplicaDamage damage = damages.get(groupId);
        if (damage == null) {
            return List.of();
        }
        List<BlockAddress> replaced = List.copyOf(damage.replaced);
        damage.replaced.clear();
        return replaced;
    }

    private synchronized void ended(UUID groupId, String failure) {
        ReplicaDamage damage = damages.get(groupId);
        if (damage == null) {
            return;
        }
        if (damage.blocks.isEmpty()) {
            damage.underWay = false;
            LOG.info(
                    "Group {} has no block left to repair here; {} were repaired since the start",
                    groupId,
                    damage.repaired);
            return;
        }
        if (failure.isEmpty()) {
            repairLater(groupId, 0);
            return;
        }
        if (damage.retryMs == FIRST_RETRY_MS) {
            LOG.warn(
                    "{} damaged blocks of group {} are not repaired yet, tried again: {}",
                    damage.blocks.size(),
                    groupId,
                    failure);
        }
        repairLater(groupId, damage.retryMs);
        damage.retryMs = Math.min(2 * damage.retryMs, LAST_RETRY_MS);
    }

    /**
     * Returns why it is not repaired; empty if it is, or if it is lost.
     *
     * @param silent why peers have not answered in this pass; they are not asked again
     */
    private String repair(Held held, UUID groupId, BlockAddress address, Map<UUID, String> silent)
            throws InterruptedException {
        String failure = "no other replica is known";
        Set<UUID> damagedOn = new HashSet<>(Set.of(held.dataDir()));
        boolean offered = false;
        for (UUID peer : RepairPeers.of(held)) {
            failure = silent.getOrDefault(peer, failure);
            for (int copies = 0; copies < MAX_COPIES && !silent.containsKey(peer); copies++) {
                RepairMessages.Answer answer;
                try {
                    answer = peers.ask(held, peer, address);
                } catch (MirachException e) {
                    failure = e.getMessage();
                    silent.put(peer, failure);
                    break;
                }
                if (answer.damagedBlocks() == 0) {
                    handOver(held, groupId, peer);
                }
                if (answer.copy().isEmpty()) {
                    // Otherwise it only lacks the layer.
                    if (answer.damagedBlocks() > 0) {
                        damagedOn.add(peer);
                    }
                    failure =
                            "data dir " + peer + " has no intact copy of block " + address.block();
                    break;
                }
                offered = true;
                Repair outcome = install(held, answer.copy().get());
                if (outcome != Repair.OUTDATED) {
                    repaired(groupId, address, outcome, peer);
                    return "";
                }
                failure = "block " + address.block() + " lies where much is written";
            }
        }
        Set<UUID> voters = held.log().status().members().voters();
        damagedOn.retainAll(voters);
        if (offered || 2 * damagedOn.size() <= voters.size()) {
            return failure;
        }
        try {
            // It may have been overwritten since.
            held.machine().copy(address.layer(), address.block());
            repaired(groupId, address, Repair.NO_LAYER, held.dataDir());
        } catch (DamagedBlockException e) {
            held.machine()
                    .volumeOf(address.layer())
                    .ifPresent(volume -> lose(groupId, address, volume));
        }
        return "";
    }

    private synchronized void lose(UUID groupId, BlockAddress address, VolumeId volume) {
        ReplicaDamage damage = damages.get(groupId);
        if (damage != null && damage.lose(address, volume) && !damage.retriesLost) {
            LOG.error(
                    "No replica of group {} has an intact copy of block {} of {}; see mirach status",
                    groupId,
                    address.block(),
                    volume);
            retryLostLater(groupId, damage, Set.of());
        }
    }

    /** Whoever leads serves, and this replica cannot serve everything. */
    private void handOver(Held held, UUID groupId, UUID peer) {
        if (!RepairPeers.canTakeOver(held.log().status(), peer)) {
            return;
        }
        synchronized (this) {
            ReplicaDamage damage = damages.get(groupId);
            if (damage == null || Scheduler.nanoTime() - damage.handOverFromNanos < 0) {
                return;
            }
            damage.handOverFromNanos = Scheduler.nanoTime() + HAND_OVER_NANOS;
        }
        held.log()
                .transferLeadership(peer)
                .whenComplete(
                        (done, failure) -> {
                            if (failure != null) {
                                LOG.warn("{} cannot hand leadership over", groupId, failure);
                            }
                        });
    }

    private static Repair install(Held held, BlockCopy copy) throws InterruptedException {
        CompletableFuture<Repair> outcome = held.machine().repair(copy);
        try {
            return Scheduler.get(outcome, APPLY_TIMEOUT_MS, TimeUnit.MILLISECONDS);
        } catch (ExecutionException e) {
            throw new IllegalStateException(e.getCause());
        } catch (TimeoutException e) {
            // This replica is too far behind that one; later it is not.
            return Repair.OUTDATED;
        } finally {
            outcome.cancel(false);
        }
    }

    private synchronized void repaired(
            UUID groupId, BlockAddress address, Repair outcome, UUID peer) {
        ReplicaDamage damage = damages.get(groupId);
        if (damage == null || !damage.remove(address)) {
            return;
        }
        damage.replaced.add(address);
        if (outcome == Repair.DONE) {
            damage.repaired++;
            LOG.info(
                    "Block {} of {} in group {} is repaired from data dir {}",
                    address.block(),
                    address.layer(),
                    groupId,
                    peer);
        }
    }

    void stop() {
        // An interrupt waits for the read that it meets, and the disk may hang.
        Scheduler.start(
                "mirach-repair-stop",
                () -> {
                    thread.shutdownNow();
                    sourceThread.shutdownNow();
                });
    }

    /** Waits for what is under way. */
    @Override
    public void close() {
        stop();
        try {
            if (!thread.awaitTermination(END_SECONDS, TimeUnit.SECONDS)) {
                LOG.warn("a repair takes long to break off");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
