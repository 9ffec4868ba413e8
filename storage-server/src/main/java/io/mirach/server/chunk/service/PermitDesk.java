package io.mirach.server.chunk.service;

import io.mirach.protocol.MirachException;
import io.mirach.protocol.cluster.GroupOrder;
import io.mirach.protocol.cluster.SlotOrder;
import io.mirach.protocol.data.Permit;
import io.mirach.protocol.data.PermitCodec;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.chunk.ChunkStateMachine;
import io.mirach.server.store.format.AdmissionRecord;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Gives {@link Permit}s for the groups that this node leads, and holds back the admissions that
 * would break them. Thread-safe; never blocks.
 */
@NullMarked
final class PermitDesk {
    // A returned permit ends the wait early.
    private static final long LOOK_MS = 10;

    private final ServedGroups groups;
    private volatile boolean open;

    PermitDesk(ServedGroups groups) {
        this.groups = groups;
    }

    /** No later leader can be of release 0.6.0, which would ignore permits. */
    void open() {
        open = true;
    }

    /** Answers GET_PERMIT. */
    CompletableFuture<ByteBuf> give(Permit.Reader reader) {
        ServedGroup group = groups.get(reader.placementGroup());
        if (group == null || !open) {
            return CompletableFuture.completedFuture(Unpooled.EMPTY_BUFFER);
        }
        return group.readable(0, 0).thenApply(leads -> permit(group, reader));
    }

    private static ByteBuf permit(ServedGroup group, Permit.Reader reader) {
        ChunkStateMachine machine = group.machine();
        OptionalLong floor = machine.permits().give(reader.volume(), reader.epoch());
        return floor.isEmpty()
                ? Unpooled.EMPTY_BUFFER
                : PermitCodec.encode(
                        new Permit(
                                machine.groupId(),
                                floor.getAsLong(),
                                group.dataDir(),
                                group.soundFollowers()));
    }

    /** Answers RETURN_PERMIT. */
    CompletableFuture<ByteBuf> takeBack(Permit.Reader reader) {
        ServedGroup group = groups.get(reader.placementGroup());
        if (group != null && reader.epoch().isPresent()) {
            group.machine().permits().takeBack(reader.volume(), reader.epoch().get());
        }
        return CompletableFuture.completedFuture(Unpooled.EMPTY_BUFFER);
    }

    /** Proposes an order once it breaks no permit, and takes ownership of its command. */
    static CompletableFuture<Void> propose(ServedGroup group, GroupOrder order, ByteBuf command) {
        List<AdmissionRecord> admissions = admissionsOf(order).toList();
        if (admissions.isEmpty()) {
            return group.propose(command);
        }
        long term = group.term();
        return group.readable(0, 0)
                .thenCompose(leads -> awaitWay(group, term, admissions))
                .whenComplete(
                        (free, failure) -> {
                            if (failure != null) {
                                command.release();
                            }
                        })
                .thenCompose(free -> group.propose(command))
                // The command may have waited in the log's queue while another leader gave permits.
                .thenCompose(
                        logged ->
                                group.term() == term
                                        ? CompletableFuture.completedFuture(null)
                                        : CompletableFuture.runAsync(
                                                () -> {},
                                                Scheduler.delayed(
                                                        Permit.SURELY_ENDED_NANOS,
                                                        TimeUnit.NANOSECONDS)));
    }

    private static Stream<AdmissionRecord> admissionsOf(GroupOrder order) {
        if (order instanceof SlotOrder.OpenWhole whole) {
            return whole.orders().stream().flatMap(PermitDesk::admissionsOf);
        }
        return order instanceof GroupOrder.Admit admit
                ? Stream.of(
                        new AdmissionRecord(
                                admit.volume(),
                                admit.version(),
                                admit.readWrite(),
                                admit.readOnly()))
                : Stream.empty();
    }

    private static CompletableFuture<Void> awaitWay(
            ServedGroup group, long term, List<AdmissionRecord> admissions) {
        boolean isFree = admissions.stream().allMatch(group.machine().permits()::makeWayFor);
        if (group.term() != term) {
            return CompletableFuture.failedFuture(MirachException.notLeader(Optional.empty()));
        }
        CompletableFuture<Void> now = CompletableFuture.completedFuture(null);
        return isFree
                ? now
                : now.thenComposeAsync(
                        later -> awaitWay(group, term, admissions),
                        Scheduler.delayed(LOOK_MS, TimeUnit.MILLISECONDS));
    }
}
