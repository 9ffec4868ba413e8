package io.mirach.server.maintenance;

import io.mirach.model.Proof;
import io.mirach.protocol.cluster.DigestPiece;
import io.mirach.protocol.cluster.WriteGate;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.chunk.DamageListener;
import io.mirach.server.chunk.DigestOrder;
import io.mirach.server.cluster.ReplicaDigest;
import io.mirach.server.store.copy.OwnRecords;
import io.mirach.server.store.copy.StateDigest;
import io.mirach.server.store.copy.StateExport;
import io.mirach.server.store.copy.StatePiece;
import io.mirach.server.store.failure.DamagedBlockException;
import io.mirach.server.store.failure.StoreException;
import io.netty.buffer.ByteBufAllocator;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Hashes one replica as of one order, a page at a time. One thread takes the steps; any may ask, or
 * give it up.
 */
final class DigestJob {
    private static final Logger LOG = LoggerFactory.getLogger(DigestJob.class);
    private static final int PAGE_BYTES = 1 << 20;
    // From here on, a group may write less than 8 MiB/s.
    private static final double HIGH_PRESSURE = 0.5;
    private static final String JOB = "verification";

    final UUID group;
    final DigestOrder order;
    private final Supplier<WriteGate> gate;
    private final StateExport state;
    private final DamageListener damageListener;
    // Guarded by this.
    private ReplicaDigest answer;
    // Confined to the thread that takes the steps.
    private final StateDigest digest;
    private final OwnRecords own;
    private Optional<StatePiece> piece = Optional.empty();
    private long heldSinceNanos = Scheduler.nanoTime();
    private long totalBlocks;
    private long damagedBlocks;
    private String firstDamage = "";

    DigestJob(
            UUID group,
            DigestOrder order,
            StateExport state,
            Supplier<WriteGate> gate,
            DamageListener damageListener) {
        this.group = group;
        this.order = order;
        this.state = state;
        this.digest = new StateDigest(order.piece().condenses());
        this.own = new OwnRecords(state);
        this.gate = gate;
        this.damageListener = damageListener;
        this.answer =
                new ReplicaDigest(
                        ReplicaDigest.State.RUNNING,
                        state.position().index(),
                        "",
                        0,
                        0,
                        0,
                        "",
                        OptionalLong.empty());
    }

    synchronized ReplicaDigest answer() {
        return answer;
    }

    synchronized boolean isRunning() {
        return answer.state() == ReplicaDigest.State.RUNNING;
    }

    /**
     * The lowest goes first: what is only to be closed, what a vote waits for, other
     * certifications, the rest.
     */
    int rank() {
        if (!isRunning()) {
            return -1;
        }
        return isOfRecords() ? 0 : order.urgent() ? 1 : 2;
    }

    /**
     * A replica can leave a full disk only once it is certified, so those pieces are hashed there
     * too. None begins while writers wait for the cleaner, which needs the segments that a piece
     * holds. The records are quick, and a vote waits for them.
     */
    boolean lacksSpace() {
        WriteGate now = gate.get();
        if (order.urgent()) {
            return now == WriteGate.WAIT && piece.isEmpty() && !isOfRecords();
        }
        return !now.admitsWrites();
    }

    /**
     * Whether it has kept the cleaner from deleting segments for too long, while writers depend on
     * that. {@link Comparison} then orders a shorter piece.
     */
    boolean holdsBackWriters(Duration maxHold, long nowNanos) {
        return state.isOpen()
                && nowNanos - heldSinceNanos >= maxHold.toNanos()
                && gate.get().pressure() >= HIGH_PRESSURE;
    }

    /** No shorter piece could replace such a one, so only its waits for a turn are limited. */
    void tookTurn(long nowNanos) {
        if (order.piece().blocks() <= Comparison.MIN_BLOCKS) {
            heldSinceNanos = nowNanos;
        }
    }

    private boolean isOfRecords() {
        return order.piece().equals(DigestPiece.RECORDS);
    }

    /** Does not wait for a step. */
    synchronized void giveUp(String because) {
        if (isRunning()) {
            answer =
                    new ReplicaDigest(
                            ReplicaDigest.State.FAILED,
                            answer.index(),
                            "",
                            answer.doneBlocks(),
                            answer.totalBlocks(),
                            answer.bytes(),
                            because,
                            OptionalLong.empty());
        }
    }

    /** Lets go of the state. May wait for the disk, so no lock must be held. */
    void close() {
        state.close();
    }

    /** Hashes a page, or ends the job. Blocks on the disk; returns the bytes that it read. */
    long step(ByteBufAllocator allocator) {
        long before = digest.bytes() + own.bytes();
        try {
            hash(allocator);
        } catch (StoreException e) {
            if (e.isCorruption()) {
                tell(
                        ReplicaDigest.State.DAMAGED,
                        "",
                        String.valueOf(e.getMessage()),
                        OptionalLong.empty());
            }
            // The replica was closed, or its disk fails.
            giveUp(String.valueOf(e.getMessage()));
            state.job(JOB).failed(e);
        } catch (RuntimeException e) {
            LOG.error("group {} could not be hashed", group, e);
            giveUp(String.valueOf(e));
            state.job(JOB).failed(e);
        }
        return digest.bytes() + own.bytes() - before;
    }

    private void hash(ByteBufAllocator allocator) {
        if (piece.isEmpty()) {
            if (order.piece().fromExtent() == 0) {
                totalBlocks = state.countBlocks();
            }
            piece = Optional.of(StatePiece.of(state, order.piece()));
        }
        StatePiece pages = piece.get();
        if (pages.hasMore()) {
            pages.hashPage(digest, PAGE_BYTES, allocator, this::damaged);
            tell(ReplicaDigest.State.RUNNING, "", "", OptionalLong.empty());
            return;
        }
        if (beginsScrub() && own.hasMore()) {
            // That takes minutes in a large group, and the snapshot would hold the cleaner up.
            state.close();
            own.readPage();
            return;
        }
        if (pages.nextExtent() == Proof.Cursor.END) {
            state.job(JOB).succeeded();
        }
        OptionalLong next = OptionalLong.of(pages.nextExtent());
        if (damagedBlocks == 0) {
            tell(ReplicaDigest.State.DONE, digest.end(), "", next);
        } else {
            String count = damagedBlocks == 1 ? "" : damagedBlocks + " blocks, the first of them: ";
            tell(ReplicaDigest.State.DAMAGED, digest.end(), count + firstDamage, next);
        }
    }

    /** A replica that is being certified has only just written its own records. */
    private boolean beginsScrub() {
        return !order.urgent() && order.piece().fromExtent() == 0;
    }

    private void damaged(DamagedBlockException found) {
        damageListener.damaged(group, found.layer(), found.block(), found.getMessage());
        if (damagedBlocks++ == 0) {
            firstDamage = found.getMessage();
        }
    }

    /** Only the first end counts. */
    private synchronized void tell(
            ReplicaDigest.State reached, String sha256, String detail, OptionalLong nextExtent) {
        if (isRunning()) {
            answer =
                    new ReplicaDigest(
                            reached,
                            answer.index(),
                            sha256,
                            digest.blocks(),
                            totalBlocks,
                            digest.bytes(),
                            detail,
                            nextExtent);
        }
    }
}
