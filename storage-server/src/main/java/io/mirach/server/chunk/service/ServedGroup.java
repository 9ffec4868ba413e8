package io.mirach.server.chunk.service;

import io.mirach.model.LayerId;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Slot;
import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.FutureFailure;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.cluster.WriteGate;
import io.mirach.protocol.data.ReadPosition;
import io.mirach.protocol.data.WriteIdentity;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.raft.OutcomeUnknownException;
import io.mirach.raft.RefusedException;
import io.mirach.raft.ReplicaStatus;
import io.mirach.raft.ReplicatedLog;
import io.mirach.server.chunk.ChunkReply;
import io.mirach.server.chunk.ChunkStateMachine;
import io.mirach.server.store.format.SlotState;
import io.mirach.server.store.space.Claim;
import io.mirach.server.store.space.FreeSpace;
import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A placement group that this node serves: its log, its state, and what is under way in it. */
public final class ServedGroup {
    private static final Logger LOG = LoggerFactory.getLogger(ServedGroup.class);
    private static final long READ_ASIDE_SECONDS = 30;

    /** A backfill may slow writes, but none may wait or be refused for longer. */
    static final long LONGEST_BRAKED_NANOS = TimeUnit.SECONDS.toNanos(2);

    // The pages of all moves share a disk with the guests as one further volume.
    private static final VolumeId MOVES = new VolumeId(Long.MAX_VALUE);
    private static final CompletableFuture<Void> APPLIED = CompletableFuture.completedFuture(null);

    private record Brake(
            Set<VolumeId> family, long bytesPerSecond, long sinceNanos, WritePace pace) {}

    private final ServedDir dir;
    private final PlacementGroupId id;
    private final ReplicatedLog<ChunkReply> log;
    private final ChunkStateMachine machine;
    private final long maxBytesInFlight;
    private final AtomicLong bytesInFlight = new AtomicLong();
    private final Map<LayerId, CompletableFuture<Void>> seals = new ConcurrentHashMap<>();
    private final AtomicBoolean steppingAside = new AtomicBoolean();
    private final WritePace forSpace = new WritePace();
    // By the roots of the families that move.
    private final Map<VolumeId, Brake> brakes = new ConcurrentHashMap<>();
    private volatile boolean fitAsFollower;
    // The first and the last of a series of refusals. A race only shifts its start.
    private volatile long firstRefusedNanos;
    private volatile long refusedNanos = Scheduler.nanoTime() - LONGEST_BRAKED_NANOS;

    ServedGroup(
            ServedDir dir,
            PlacementGroupId id,
            ReplicatedLog<ChunkReply> log,
            ChunkStateMachine machine,
            long maxBytesInFlight) {
        this.dir = dir;
        this.id = id;
        this.log = log;
        this.machine = machine;
        this.maxBytesInFlight = maxBytesInFlight;
    }

    UUID dataDir() {
        return dir.id();
    }

    /** What clients have read and written in its data dir. */
    public long clientBytes() {
        return dir.traffic().bytes();
    }

    ServedDir dir() {
        return dir;
    }

    boolean isSameAs(ServedGroup other) {
        return log == other.log && machine == other.machine;
    }

    public PlacementGroupId id() {
        return id;
    }

    public ChunkStateMachine machine() {
        return machine;
    }

    /**
     * Admits a write, and returns for how many nanoseconds it has to wait first. Fails with
     * NO_SPACE or BACK_PRESSURED.
     *
     * @param essential whether it may use the reserve
     */
    long admit(PeerRoom peers, WriteIdentity write, int bytes, boolean essential) {
        long braked = brakes.isEmpty() ? 0 : brakedNanos(write, bytes);
        return Math.max(braked, admit(peers, write.volume(), bytes, essential));
    }

    /** The same for a page of a move. */
    public long admitPage(PeerRoom peers, int bytes, boolean essential) {
        return admit(peers, MOVES, bytes, essential);
    }

    /** Every replica stores the bytes, so the fullest disk counts. */
    private long admit(PeerRoom peers, VolumeId volume, int bytes, boolean essential) {
        FreeSpace space = machine.store().freeSpace();
        WriteGate gate = space.gate().orStricter(peers.gate(machine.groupId()));
        if (gate.isFull() && !essential) {
            throw new MirachException(
                            ErrorCode.NO_SPACE, "the disk of a storage node is nearly full")
                    .withRemedy(
                            "Delete volumes or discard blocks, or give the node a larger disk; see `mirach df`.");
        }
        long waitNanos =
                gate.isSlowed()
                        ? forSpace.turn(volume, bytes, gate.bytesPerSecond(), Scheduler.nanoTime())
                                .orElseThrow(this::freesSpace)
                        : 0;
        if (gate == WriteGate.WAIT
                || !space.grant(essential ? Claim.ESSENTIAL : Claim.BULK, bytes)) {
            throw freesSpace();
        }
        return waitNanos;
    }

    private MirachException freesSpace() {
        return new MirachException(
                ErrorCode.BACK_PRESSURED, "a disk of " + id + " is freeing space");
    }

    private long brakedNanos(WriteIdentity write, int bytes) {
        long now = Scheduler.nanoTime();
        brakes.values().removeIf(brake -> now - brake.sinceNanos() >= LONGEST_BRAKED_NANOS);
        for (var each : brakes.entrySet()) {
            Brake brake = each.getValue();
            if (brake.family().contains(write.volume()) && isLeaving(each.getKey(), write.slot())) {
                return brake.pace()
                        .turn(write.volume(), bytes, brake.bytesPerSecond(), now)
                        .orElseThrow(
                                () ->
                                        new MirachException(
                                                ErrorCode.BACK_PRESSURED,
                                                "a move out of " + id + " is catching up"));
            }
        }
        return 0;
    }

    private boolean isLeaving(VolumeId root, Slot slot) {
        return machine.tables()
                .volume(root)
                .map(state -> state.volume().slots())
                .filter(slots -> slots.phase() == SlotState.Phase.LEAVING)
                .filter(slots -> (slots.movingBits() >>> slot.index() & 1) != 0)
                .isPresent();
    }

    /** Whether a write is for another group. Only a leader can tell. */
    boolean hasLeft(WriteIdentity write) {
        return machine.tables()
                        .volume(write.volume())
                        .filter(state -> !state.volume().serves(write.slot()))
                        .isPresent()
                && leads();
    }

    /**
     * Slows writes to a family's moving slots for a moment, so that the move can catch up; 0 does
     * not.
     */
    public void brake(VolumeId root, long bytesPerSecond) {
        brakes.compute(
                root,
                (same, before) ->
                        bytesPerSecond == 0
                                ? null
                                : new Brake(
                                        machine.tables().descent(root),
                                        bytesPerSecond,
                                        Scheduler.nanoTime(),
                                        before == null ? new WritePace() : before.pace()));
    }

    /** As {@link #propose}, for a page of a move. Pages keep their order. */
    public CompletableFuture<Void> proposeInTurn(ByteBuf page) {
        return dir.writes()
                .submit(MOVES, page.readableBytes(), here -> propose(page), page::release);
    }

    /** Whether all voters have an entry on their disks. For the leader. */
    public boolean isOnAllVoters(long index) {
        ReplicaStatus status = log.status();
        return status.members().voters().stream()
                .allMatch(
                        voter ->
                                voter.equals(dataDir())
                                        || status.followers().stream()
                                                .anyMatch(
                                                        each ->
                                                                each.peer().equals(voter)
                                                                        && each.matchIndex()
                                                                                >= index));
    }

    /** Takes ownership of a command and logs it; fails with MirachException. */
    public CompletableFuture<Void> propose(ByteBuf command) {
        return propose(command, false);
    }

    /**
     * The same.
     *
     * @param here see {@link ReplicatedLog#proposeHere}
     */
    CompletableFuture<Void> propose(ByteBuf command, boolean here) {
        long size = command.readableBytes();
        if (bytesInFlight.addAndGet(size) > maxBytesInFlight && bytesInFlight.get() > size) {
            bytesInFlight.addAndGet(-size);
            command.release();
            refused();
            return CompletableFuture.failedFuture(
                    new MirachException(
                            ErrorCode.BACK_PRESSURED, "too many writes are in flight in " + id));
        }
        CompletableFuture<Void> outcome = new CompletableFuture<>();
        (here ? log.proposeHere(command) : log.propose(command))
                .whenComplete(
                        (reply, failure) -> {
                            bytesInFlight.addAndGet(-size);
                            if (failure != null) {
                                outcome.completeExceptionally(refusal(failure, true));
                            } else if (reply.code() != ErrorCode.OK) {
                                outcome.completeExceptionally(
                                        new MirachException(
                                                reply.code(), id + " refused the command"));
                            } else {
                                outcome.complete(null);
                            }
                        });
        return outcome;
    }

    private void refused() {
        long now = Scheduler.nanoTime();
        if (now - refusedNanos >= LONGEST_BRAKED_NANOS / 2) {
            firstRefusedNanos = now;
        } else if (now - firstRefusedNanos >= LONGEST_BRAKED_NANOS) {
            hurry();
        }
        refusedNanos = now;
    }

    void hurry() {
        log.hurry();
    }

    /** Reads for a thread that all data dirs share, and that a disk which hangs must not keep. */
    <R> CompletableFuture<R> readAside(Supplier<R> work) {
        return Scheduler.orTimeout(
                dir.readers().submit(work), READ_ASIDE_SECONDS, TimeUnit.SECONDS);
    }

    /** Whether this replica leads, as far as it knows. */
    public boolean leads() {
        return log.leads();
    }

    /**
     * Has a head sealed, once for all that wait for it at the same time. Completes, never fails:
     * what was asked for is judged by the tables as they are then.
     *
     * @param seal proposes it
     */
    CompletableFuture<Void> sealOnce(LayerId newHead, Supplier<CompletableFuture<Void>> seal) {
        CompletableFuture<Void> mine = new CompletableFuture<>();
        CompletableFuture<Void> underWay = seals.putIfAbsent(newHead, mine);
        if (underWay != null) {
            return underWay;
        }
        seal.get()
                .whenComplete(
                        (done, failure) -> {
                            seals.remove(newHead, mine);
                            if (failure != null) {
                                LOG.info("{} does not seal below {} yet", id, newHead, failure);
                            }
                            mine.complete(null);
                        });
        return mine;
    }

    /** The tables have that head now: whoever waits in {@link #sealOnce} goes on. */
    void sealed(LayerId newHead) {
        CompletableFuture<Void> awaited = seals.remove(newHead);
        if (awaited != null) {
            awaited.complete(null);
        }
    }

    /**
     * Completes when the store has all acknowledged writes to some blocks; see {@link
     * ReplicatedLog#whenApplied}. Fails with MirachException.
     */
    CompletableFuture<Void> applied(long firstBlock, long blockCount) {
        long index = machine.awaitedBy(firstBlock, blockCount);
        return index < 0 ? APPLIED : named(log.whenApplied(index));
    }

    /**
     * Completes when this replica may answer a strict read of some blocks; fails with
     * MirachException.
     */
    public CompletableFuture<Void> readable(long firstBlock, long blockCount) {
        return applied(firstBlock, blockCount).thenCompose(done -> named(log.readable()));
    }

    private CompletableFuture<Void> named(CompletableFuture<Void> ofLog) {
        return ofLog.exceptionally(
                failure -> {
                    throw refusal(failure, false);
                });
    }

    /** Whether it has a position's entry, or has {@link #applied} only to wait for. */
    boolean hasReached(ReadPosition position) {
        return position.dataDir().equals(dataDir())
                && position.raftGroup().equals(machine.groupId())
                && machine.committedIndex() >= position.index();
    }

    /** Whether its blocks and its disk are good enough to answer reads without leading. */
    boolean isFitAsFollower() {
        return fitAsFollower && !machine.damageListener().isBeyondRepair(machine.groupId());
    }

    void setFitAsFollower(boolean fit) {
        fitAsFollower = fit;
    }

    long term() {
        return log.currentTerm();
    }

    List<UUID> soundFollowers() {
        return log.soundFollowers();
    }

    /** Lets the replica that is furthest lead instead: it may have what is damaged here. */
    void stepAside() {
        ReplicaStatus status = log.status();
        if (status.role() != ReplicaStatus.Role.LEADER
                || !steppingAside.compareAndSet(false, true)) {
            return;
        }
        status.successor()
                .map(log::transferLeadership)
                .orElseGet(() -> CompletableFuture.completedFuture(null))
                .whenComplete(
                        (done, failure) -> {
                            steppingAside.set(false);
                            if (failure != null) {
                                LOG.warn("{} cannot hand leadership over", id, failure);
                            }
                        });
    }

    /**
     * @param mayHaveEffect whether a failure that says nothing else leaves the outcome open
     */
    private MirachException refusal(Throwable failure, boolean mayHaveEffect) {
        Throwable cause = FutureFailure.cause(failure);
        if (cause instanceof RefusedException refused) {
            return switch (refused.reason()) {
                case NOT_LEADER -> MirachException.notLeader(refused.leaderHint());
                case NOT_READY ->
                        new MirachException(
                                ErrorCode.NOT_READY, "the new leader of " + id + " still waits");
                case BACK_PRESSURED -> {
                    refused();
                    yield new MirachException(
                            ErrorCode.BACK_PRESSURED, "the log of " + id + " is busy");
                }
                case NO_SUCH_GROUP ->
                        new MirachException(
                                ErrorCode.NO_SUCH_PLACEMENT_GROUP, id + " is not served here");
            };
        }
        if (cause instanceof OutcomeUnknownException || mayHaveEffect) {
            if (!(cause instanceof OutcomeUnknownException)) {
                LOG.error("a command of {} failed", id, cause);
            }
            return new MirachException(
                    ErrorCode.UNKNOWN_OUTCOME, "the command may yet take effect in " + id, cause);
        }
        return new MirachException(ErrorCode.NOT_READY, id + " cannot prove that it leads", cause);
    }
}
