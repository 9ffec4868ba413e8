package io.mirach.server.move;

import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.chunk.MovePage;
import io.mirach.server.chunk.SlotCommand;
import io.mirach.server.chunk.SlotCommandCodec;
import io.mirach.server.chunk.service.PeerRoom;
import io.mirach.server.cluster.GroupOrders;
import io.mirach.server.maintenance.CopyPace;
import io.mirach.server.move.MoveMessages.Listing;
import io.mirach.server.move.MoveMessages.Span;
import io.mirach.server.move.MoveMessages.Stage;
import io.mirach.server.move.MoveMessages.Windows;
import io.mirach.server.store.format.MoveCursor;
import io.mirach.server.store.format.SlotState;
import io.mirach.server.store.format.SlotState.Phase;
import io.mirach.server.store.format.WriteWindow;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * The target's part of a move: rounds of copying, the comparisons, and the cutover. Confined to its
 * job's thread.
 */
final class MoveArrival implements MoveJob.Work {
    private static final int PAGE_BLOCKS = 128;
    private static final int PAGES_AHEAD = 4;
    // A round of at most so much is short enough for a cutover. Above a 32nd of it, only if rounds
    // have stopped shrinking.
    private static final long SHORT_ROUND_BYTES = 8 << 20;
    private static final long REST_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private static final long LAGGING_NANOS = TimeUnit.SECONDS.toNanos(10);

    private record Page(MoveCursor from, List<Span> spans) {}

    private final MoveJob job;
    private final PeerRoom peers;
    private final CopyPace pace;
    private final MoveSource source;
    private final Yielding yielding = new Yielding(Scheduler.nanoTime());
    // The entry of the target at which the comparison ended, and when that was.
    private long comparedIndex = -1;
    private long comparedNanos;
    private long lastRoundBytes = Long.MAX_VALUE / 4;

    MoveArrival(MoveJob job, GroupOrders groups, PeerRoom peers, CopyPace.Limit limit) {
        this.job = job;
        this.peers = peers;
        this.pace = new CopyPace(limit);
        this.source = new MoveSource(groups, job.task, pace::writeBytesPerSecond);
        pace.beginRound(false, Scheduler.nanoTime());
    }

    @Override
    public Stage run() {
        try {
            if (job.state().purges()) {
                new SlotPurge(job).run();
            }
            while (job.state().phase() == Phase.ARRIVING) {
                if (job.isDecided()) {
                    cutOver();
                } else if (catchUp()) {
                    if (comparedIndex < 0) {
                        // It takes time, so another round follows it.
                        Optional<MoveCursor> difference = compareBefore();
                        if (difference.isPresent()) {
                            return job.differsAt(difference.get());
                        }
                        comparedIndex = job.group.machine().visibleIndex();
                        comparedNanos = Scheduler.nanoTime();
                    } else if (job.group.isOnAllVoters(comparedIndex)) {
                        job.offerCutover(REST_NANOS);
                    } else if (Scheduler.nanoTime() - comparedNanos < LAGGING_NANOS) {
                        job.pause(REST_NANOS);
                    } else {
                        return Stage.DEGRADED;
                    }
                }
            }
            return prove();
        } catch (MirachException e) {
            if (e.code() == ErrorCode.NO_SPACE) {
                return Stage.FULL;
            }
            throw e;
        }
    }

    /** Copies a round. Returns whether the next one will be short. */
    private boolean catchUp() {
        long bytes = round();
        boolean shrinks = 2 * bytes < lastRoundBytes;
        lastRoundBytes = bytes;
        pace.beginRound(!shrinks && bytes > SHORT_ROUND_BYTES, Scheduler.nanoTime());
        return bytes <= (shrinks ? SHORT_ROUND_BYTES / 32 : SHORT_ROUND_BYTES);
    }

    /** Begins a round, or finishes the one under way. Returns its size. */
    private long round() {
        SlotState state = job.state();
        boolean begins = state.cursor().equals(MoveCursor.END);
        long since = begins ? state.until() : state.since();
        MoveCursor from = begins ? MoveCursor.START : state.cursor();
        Listing listing = source.changes(since, from);
        if (begins
                && since >= 0
                && listing.spans().isEmpty()
                && listing.end().equals(MoveCursor.END)) {
            return 0;
        }
        long until = begins ? listing.index() : state.until();
        long bytes = copy(since, until, from, listing);
        while (!listing.end().equals(MoveCursor.END)) {
            from = listing.end();
            listing = source.changes(since, from);
            bytes += copy(since, until, from, listing);
        }
        return bytes;
    }

    private long copy(long since, long until, MoveCursor from, Listing listing) {
        List<Page> pages = pages(from, listing.spans());
        Deque<CompletableFuture<ByteBuf>> fetched = new ArrayDeque<>();
        Deque<CompletableFuture<Void>> logged = new ArrayDeque<>();
        long bytes = 0;
        try {
            for (int i = 0; i < pages.size(); i++) {
                while (fetched.size() < PAGES_AHEAD && i + fetched.size() < pages.size()) {
                    fetched.add(source.page(pages.get(i + fetched.size()).spans()));
                }
                ByteBuf page = MoveJob.await(fetched.element());
                int size = page.readableBytes();
                MovePage.decode(page.slice()).verify();
                awaitTurn(size);
                MoveCursor to = i + 1 < pages.size() ? pages.get(i + 1).from() : listing.end();
                logged.add(
                        job.group.proposeInTurn(
                                SlotCommandCodec.putPage(
                                        job.task.root(),
                                        job.task.move(),
                                        new SlotCommand.Stretch(
                                                since, until, pages.get(i).from(), to),
                                        Scheduler.join(fetched.remove()))));
                if (logged.size() == PAGES_AHEAD) {
                    MoveJob.await(logged.remove());
                }
                bytes += size;
                job.copied(size);
            }
            logged.forEach(MoveJob::await);
            return bytes;
        } finally {
            fetched.forEach(unused -> unused.thenAccept(ByteBuf::release));
        }
    }

    /** At least one, so that the cursor moves on. */
    private static List<Page> pages(MoveCursor from, List<Span> spans) {
        List<Page> pages = new ArrayList<>(List.of(new Page(from, new ArrayList<>())));
        int free = PAGE_BLOCKS;
        for (Span span : spans) {
            for (int done = 0; done < span.blocks(); ) {
                if (free == 0) {
                    pages.add(new Page(span.at().plus(done), new ArrayList<>()));
                    free = PAGE_BLOCKS;
                }
                int blocks = Math.min(free, span.blocks() - done);
                pages.get(pages.size() - 1).spans().add(new Span(span.at().plus(done), blocks));
                done += blocks;
                free -= blocks;
            }
        }
        return pages;
    }

    /** Guests wait for the last round, so neither the rate nor a full disk stops it. */
    private void awaitTurn(int bytes) {
        long now = Scheduler.nanoTime();
        long paced = pace.taken(bytes, job.isDecided(), 0, now);
        job.pause(
                job.isDecided() || pace.hurries() || comparedIndex >= 0
                        ? paced
                        : yielding.waitNanos(
                                paced, job.group.clientBytes() + source.clientBytes(), now));
        while (true) {
            long waitNanos;
            try {
                waitNanos = job.group.admitPage(peers, bytes, job.isDecided());
            } catch (MirachException refusal) {
                if (job.isDecided()) {
                    return;
                }
                if (refusal.code() != ErrorCode.BACK_PRESSURED) {
                    throw refusal;
                }
                job.pause(REST_NANOS);
                continue;
            }
            job.pause(job.isDecided() ? 0 : waitNanos);
            return;
        }
    }

    private Optional<MoveCursor> compareBefore() {
        long copied = job.state().completeThrough();
        return SlotComparison.firstDifference(
                source::checksums, this::ownChecksums, from -> source.changes(copied, from));
    }

    private void cutOver() {
        source.freeze();
        if (!job.state().cursor().equals(MoveCursor.END)) {
            round();
        }
        // This one begins after the source's last write.
        round();
        for (MoveCursor from = MoveCursor.START; !from.equals(MoveCursor.END); ) {
            Windows page = source.windows(from);
            if (!page.windows().isEmpty()) {
                job.log(SlotCommandCodec.encode(taking(job.task.root(), job.task.move(), page)));
            }
            from = page.end();
        }
        job.log(
                SlotCommandCodec.encode(
                        new SlotCommand.Open(
                                job.task.root(), job.task.move(), job.state().completeThrough())));
    }

    static SlotCommand.PutWindows taking(VolumeId root, long move, Windows page) {
        return new SlotCommand.PutWindows(
                root,
                move,
                page.windows().stream()
                        .map(
                                each ->
                                        new SlotCommand.Window(
                                                each.volume(),
                                                each.epoch(),
                                                each.slot(),
                                                WriteWindow.decode(
                                                        Unpooled.wrappedBuffer(each.writes()))))
                        .toList());
    }

    /**
     * The source's copy may go once it equals the target's, and no replica of that can forget the
     * cutover.
     */
    private Stage prove() {
        long opened = job.state().until();
        Optional<MoveCursor> difference =
                SlotComparison.firstDifference(
                        source::checksums,
                        this::ownChecksums,
                        from -> own().changes(opened - 1, from));
        if (difference.isPresent()) {
            return job.differsAt(difference.get());
        }
        while (!job.group.isOnAllVoters(opened)) {
            job.pause(REST_NANOS);
            job.state();
        }
        return Stage.DONE;
    }

    private MovingBlocks.Checksums ownChecksums(MoveCursor from) {
        job.pause(0);
        return own().checksums(from);
    }

    private MovingBlocks own() {
        return new MovingBlocks(job.group.machine(), job.task.root(), job.task.move());
    }
}
