package io.mirach.server.move;

import io.mirach.protocol.JsonBody;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.cluster.SlotOrder;
import io.mirach.server.chunk.MovePage;
import io.mirach.server.cluster.GroupOrders;
import io.mirach.server.move.MoveMessages.Address;
import io.mirach.server.move.MoveMessages.Listing;
import io.mirach.server.move.MoveMessages.Read;
import io.mirach.server.move.MoveMessages.Span;
import io.mirach.server.move.MoveMessages.Task;
import io.mirach.server.move.MoveMessages.Wanted;
import io.mirach.server.move.MoveMessages.Windows;
import io.mirach.server.store.format.MoveCursor;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;

/** The source of a move, as its target asks it. Thread-safe. */
final class MoveSource {
    private final GroupOrders groups;
    private final Task task;
    private final Address at;
    private final LongSupplier brake;
    private volatile long clientBytes;

    MoveSource(GroupOrders groups, Task task, LongSupplier brake) {
        this.groups = groups;
        this.task = task;
        this.at = task.source().orElseThrow();
        this.brake = brake;
    }

    private CompletableFuture<ByteBuf> read(
            Wanted wanted, long since, MoveCursor from, List<Span> spans) {
        return groups.call(
                at.group(),
                Opcode.READ_MOVING_SLOTS,
                new Read(
                        at,
                        task.root(),
                        task.move(),
                        wanted,
                        since,
                        from,
                        spans,
                        brake.getAsLong()),
                () -> true);
    }

    /** Blocks, as all below but {@link #page}. */
    Listing changes(long since, MoveCursor from) {
        return MoveJob.await(
                read(Wanted.CHANGES, since, from, List.of())
                        .thenApply(body -> JsonBody.decode(body, Listing.class)));
    }

    /** An encoded {@link MovePage}, which the caller owns. */
    CompletableFuture<ByteBuf> page(List<Span> spans) {
        return spans.isEmpty()
                ? CompletableFuture.completedFuture(emptyPage())
                : read(Wanted.BLOCKS, 0, MoveCursor.START, spans)
                        .thenApply(
                                body -> {
                                    clientBytes = body.readLong();
                                    return body;
                                });
    }

    /** What clients had read and written in its leader's data dir at the last page. */
    long clientBytes() {
        return clientBytes;
    }

    private static ByteBuf emptyPage() {
        ByteBuf page = Unpooled.buffer();
        MovePage.encode(List.of(), page);
        return page;
    }

    MovingBlocks.Checksums checksums(MoveCursor from) {
        return MoveJob.await(
                read(Wanted.CHECKSUMS, 0, from, List.of())
                        .thenApply(
                                body -> {
                                    try {
                                        MoveCursor end = MoveCursor.decode(body);
                                        return new MovingBlocks.Checksums(
                                                MovePage.decode(body).pieces(), end);
                                    } finally {
                                        body.release();
                                    }
                                }));
    }

    Windows windows(MoveCursor from) {
        return MoveJob.await(
                read(Wanted.WINDOWS, 0, from, List.of())
                        .thenApply(body -> JsonBody.decode(body, Windows.class)));
    }

    /** Returns when no leader of the source, of whatever term, serves the slots any more. */
    void freeze() {
        MoveJob.await(
                groups.log(
                        new SlotOrder.Freeze(at.group(), task.root(), task.move()),
                        at.raftGroupId()));
    }
}
