package io.mirach.server.chunk;

import io.mirach.model.Epoch;
import io.mirach.model.LayerId;
import io.mirach.model.Slot;
import io.mirach.model.VolumeId;
import io.mirach.protocol.cluster.SlotOrder;
import io.mirach.raft.NewerFormatException;
import io.mirach.server.store.format.MoveCursor;
import io.mirach.server.store.format.WriteWindow;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * The {@link SlotCommand}s as bytes. They begin like those of {@link ChunkCommandCodec}, and a list
 * is a u32 count and its items.
 *
 * <pre>
 * 40 open whole:  u64 volume, u64 version, u64 slot bits, list of: u32 n, a command of n bytes
 * 41 begin move:  u64 root, u64 move, u8 is target, u64 served bits, u64 moving bits, list of u64 volumes
 * 42 freeze:      u64 root, u64 move
 * 43 place:       u64 volume, u64 version, u64 slot bits, u8 discards
 * 44 stop moves:  u64 first, u64 last, u64 source index
 * 45 put page:    u64 root, u64 move, u64 since, u64 until, two cursors, {@link MovePage}
 * 46 put windows: u64 root, u64 move, list of: u64 volume, u64 epoch, u8 slot, u32 n, a window of n bytes
 * 47 open:        u64 root, u64 move, u64 until
 * 48 purge:       u64 volume, u64 version, list of: u64 layer, u64 extent; u8 is last
 * </pre>
 */
@NullMarked
public final class SlotCommandCodec {
    private static final int OPEN_WHOLE = 40;
    private static final int BEGIN_MOVE = 41;
    private static final int FREEZE = 42;
    private static final int PLACE = 43;
    private static final int STOP_MOVES = 44;
    private static final int PUT_PAGE = 45;
    private static final int PUT_WINDOWS = 46;
    private static final int OPEN = 47;
    private static final int PURGE = 48;

    private SlotCommandCodec() {}

    private static ByteBuf begin(int type) {
        return Unpooled.buffer().writeByte(ChunkCommandCodec.VERSION).writeByte(type);
    }

    private static ByteBuf begin(int type, VolumeId volume, long version) {
        return begin(type).writeLong(volume.value()).writeLong(version);
    }

    static ByteBuf encode(SlotOrder order) {
        if (order instanceof SlotOrder.OpenWhole open) {
            return list(
                    begin(OPEN_WHOLE, open.volume(), open.version()).writeLong(open.slotBits()),
                    open.orders(),
                    (out, each) ->
                            sized(out, ChunkCommandCodec.encode(each, ByteBufAllocator.DEFAULT)));
        }
        if (order instanceof SlotOrder.BeginMove move) {
            return list(
                    begin(BEGIN_MOVE, move.root(), move.move())
                            .writeBoolean(move.isTarget())
                            .writeLong(move.servedBits())
                            .writeLong(move.movingBits()),
                    move.family(),
                    (out, each) -> out.writeLong(each.value()));
        }
        if (order instanceof SlotOrder.Freeze freeze) {
            return begin(FREEZE, freeze.root(), freeze.move());
        }
        if (order instanceof SlotOrder.Place place) {
            return begin(PLACE, place.volume(), place.version())
                    .writeLong(place.slotBits())
                    .writeBoolean(place.discards());
        }
        SlotOrder.StopMoves stop = (SlotOrder.StopMoves) order;
        return begin(STOP_MOVES)
                .writeLong(stop.firstMove())
                .writeLong(stop.lastMove())
                .writeLong(stop.sourceIndex());
    }

    /** Takes ownership of an encoded {@link MovePage}: the command holds it uncopied. */
    public static ByteBuf putPage(
            VolumeId root, long move, SlotCommand.Stretch stretch, ByteBuf page) {
        ByteBuf head =
                begin(PUT_PAGE, root, move).writeLong(stretch.since()).writeLong(stretch.until());
        stretch.from().encode(head);
        stretch.to().encode(head);
        return Unpooled.wrappedBuffer(head, page);
    }

    public static ByteBuf encode(SlotCommand.PutWindows command) {
        return list(
                begin(PUT_WINDOWS, command.root(), command.move()),
                command.windows(),
                (out, each) -> {
                    ByteBuf writes = Unpooled.buffer();
                    each.writes().encode(writes);
                    sized(
                            out.writeLong(each.volume().value())
                                    .writeLong(each.epoch().value())
                                    .writeByte(each.slot().index()),
                            writes);
                });
    }

    public static ByteBuf encode(SlotCommand.Open command) {
        return begin(OPEN, command.root(), command.move()).writeLong(command.until());
    }

    public static ByteBuf encode(SlotCommand.Purge command) {
        return list(
                        begin(PURGE, command.volume(), command.version()),
                        command.extents(),
                        (out, each) -> out.writeLong(each.layer().value()).writeLong(each.extent()))
                .writeBoolean(command.isLast());
    }

    /** Borrows {@code in}, from behind the type on. */
    static SlotCommand decode(int type, ByteBuf in) {
        return switch (type) {
            case OPEN_WHOLE ->
                    new SlotCommand.OpenWhole(
                            volume(in),
                            in.readLong(),
                            in.readLong(),
                            list(in, () -> ChunkCommandCodec.decode(in.readSlice(in.readInt()))));
            case BEGIN_MOVE ->
                    new SlotCommand.BeginMove(
                            volume(in),
                            in.readLong(),
                            in.readBoolean(),
                            in.readLong(),
                            in.readLong(),
                            Set.copyOf(list(in, () -> volume(in))));
            case FREEZE -> new SlotCommand.Freeze(volume(in), in.readLong());
            case PLACE ->
                    new SlotCommand.Place(
                            volume(in), in.readLong(), in.readLong(), in.readBoolean());
            case STOP_MOVES ->
                    new SlotCommand.StopMoves(in.readLong(), in.readLong(), in.readLong());
            case PUT_PAGE ->
                    new SlotCommand.PutPage(
                            volume(in),
                            in.readLong(),
                            new SlotCommand.Stretch(
                                    in.readLong(),
                                    in.readLong(),
                                    MoveCursor.decode(in),
                                    MoveCursor.decode(in)),
                            MovePage.decode(in));
            case PUT_WINDOWS ->
                    new SlotCommand.PutWindows(
                            volume(in), in.readLong(), list(in, () -> window(in)));
            case OPEN -> new SlotCommand.Open(volume(in), in.readLong(), in.readLong());
            case PURGE ->
                    new SlotCommand.Purge(
                            volume(in),
                            in.readLong(),
                            list(
                                    in,
                                    () ->
                                            new SlotCommand.Extent(
                                                    new LayerId(in.readLong()), in.readLong())),
                            in.readBoolean());
            default -> throw new NewerFormatException("log command of type " + type);
        };
    }

    private static SlotCommand.Window window(ByteBuf in) {
        return new SlotCommand.Window(
                volume(in),
                new Epoch(in.readLong()),
                new Slot(in.readUnsignedByte()),
                WriteWindow.decode(in.readSlice(in.readInt())));
    }

    private static VolumeId volume(ByteBuf in) {
        return new VolumeId(in.readLong());
    }

    /** Takes ownership of {@code part}. */
    private static void sized(ByteBuf out, ByteBuf part) {
        out.writeInt(part.readableBytes()).writeBytes(part);
        part.release();
    }

    private static <T> ByteBuf list(ByteBuf out, List<T> items, BiConsumer<ByteBuf, T> item) {
        out.writeInt(items.size());
        items.forEach(each -> item.accept(out, each));
        return out;
    }

    private static <T> List<T> list(ByteBuf in, Supplier<T> item) {
        List<T> items = new ArrayList<>();
        for (int left = in.readInt(); left > 0; left--) {
            items.add(item.get());
        }
        return items;
    }
}
