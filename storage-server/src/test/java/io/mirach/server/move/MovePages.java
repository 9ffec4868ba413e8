package io.mirach.server.move;

import io.mirach.model.VolumeId;
import io.mirach.server.chunk.ChunkStateMachine;
import io.mirach.server.chunk.SlotCommand;
import io.mirach.server.chunk.SlotCommandCodec;
import io.mirach.server.store.format.MoveCursor;
import io.mirach.server.store.format.SlotState;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** The work of a move's target, step by step and without a network. */
public record MovePages(
        ChunkStateMachine source, ChunkStateMachine target, VolumeId root, long move) {
    private MovingBlocks at(ChunkStateMachine group) {
        return new MovingBlocks(group, root, move);
    }

    public SlotState state() {
        return MovingBlocks.stateOf(target.tables(), root, move);
    }

    /** The commands of the next round, a span in each. */
    public List<ByteBuf> round() {
        long since = state().until();
        long until = source.visibleIndex();
        List<ByteBuf> commands = new ArrayList<>();
        MoveCursor from = MoveCursor.START;
        for (MoveCursor listed = from; !listed.equals(MoveCursor.END); ) {
            MoveMessages.Listing listing = at(source).changes(since, listed);
            for (MoveMessages.Span span : listing.spans()) {
                MoveCursor to = span.at().plus(span.blocks());
                commands.add(page(new SlotCommand.Stretch(since, until, from, to), List.of(span)));
                from = to;
            }
            listed = listing.end();
        }
        commands.add(page(new SlotCommand.Stretch(since, until, from, MoveCursor.END), List.of()));
        return commands;
    }

    private ByteBuf page(SlotCommand.Stretch stretch, List<MoveMessages.Span> spans) {
        return SlotCommandCodec.putPage(
                root, move, stretch, at(source).page(spans, ByteBufAllocator.DEFAULT));
    }

    public ByteBuf windows() {
        return SlotCommandCodec.encode(
                MoveArrival.taking(root, move, at(source).windows(MoveCursor.START)));
    }

    public Optional<MoveCursor> difference() {
        return SlotComparison.firstDifference(
                at(source)::checksums,
                at(target)::checksums,
                from -> at(source).changes(state().completeThrough(), from));
    }
}
