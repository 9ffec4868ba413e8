package io.mirach.server.chunk;

import static io.mirach.server.chunk.Commands.BLOCKS_PER_EXTENT;
import static io.mirach.server.chunk.Commands.EPOCH;
import static io.mirach.server.chunk.Commands.EXTENT_BYTES;
import static io.mirach.server.chunk.Commands.HEAD;
import static io.mirach.server.chunk.Commands.PG;
import static io.mirach.server.chunk.Commands.VOLUME;
import static io.mirach.server.chunk.Commands.filled;
import static io.mirach.server.chunk.Commands.order;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.model.Block;
import io.mirach.model.LayerId;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeKey;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.cluster.GroupOrder;
import io.mirach.protocol.cluster.SlotOrder;
import io.mirach.server.move.MovePages;
import io.mirach.server.store.StoreConfigs;
import io.mirach.server.store.format.LayerWork;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/** The source has slots 0 and 1 of a volume, and gives slot 1 to a target that has slot 2. */
abstract class TwoGroups {
    static final long MOVE = 50;
    static final long MOVING = 0b010;
    static final int BLOCK = BLOCKS_PER_EXTENT + 3;
    static final LayerId SECOND = new LayerId(101);
    static final LayerId THIRD = new LayerId(102);
    static final VolumeId CLONE = new VolumeId(12);
    static final LayerId CLONE_HEAD = new LayerId(200);

    @TempDir Path dir;
    Replica source;
    Replica target;
    long sequence;

    @BeforeEach
    void open() {
        source = new Replica(dir.resolve("source"), StoreConfigs.unflushed());
        target = new Replica(dir.resolve("target"), StoreConfigs.unflushed());
        ok(source, opening(VOLUME, HEAD, Optional.empty(), 0, 1), Commands.admit(VOLUME, 1, EPOCH));
        ok(target, opening(VOLUME, HEAD, Optional.empty(), 2), Commands.admit(VOLUME, 1, EPOCH));
    }

    @AfterEach
    void close() {
        source.close();
        target.close();
    }

    static ByteBuf opening(VolumeId volume, LayerId head, Optional<Long> parent, Integer... slots) {
        return order(
                new GroupOrder.OpenVolume(
                        PG,
                        volume,
                        EXTENT_BYTES,
                        1L << 40,
                        List.of(slots),
                        head,
                        parent,
                        Optional.empty(),
                        Optional.empty()));
    }

    static void ok(Replica group, ByteBuf... commands) {
        ok(group, List.of(commands));
    }

    static void ok(Replica group, List<ByteBuf> commands) {
        assertThat(group.apply(commands)).extracting(ChunkReply::code).containsOnly(ErrorCode.OK);
    }

    static ErrorCode code(Replica group, ByteBuf command) {
        return group.apply(command).get(0).code();
    }

    void inBoth(Supplier<ByteBuf> command) {
        ok(source, command.get());
        ok(target, command.get());
    }

    static LayerId head(Replica group) {
        return group.machine.tables().volume(VOLUME).orElseThrow().volume().head();
    }

    ByteBuf writing(Replica group, long block, int value, long number) {
        return Commands.write(
                Commands.identity(
                        block * Block.BYTES, number, Math.max(1, number - 1000), head(group)),
                block * Block.BYTES,
                filled(Block.BYTES, value),
                false);
    }

    void write(Replica group, long block, int value) {
        ok(group, writing(group, block, value, ++sequence));
    }

    static DataRead reading(LayerId version, long block) {
        return new DataRead(
                new ReadTarget(VOLUME, Optional.empty(), version, true, VolumeKey.NO_TAG, false),
                block,
                1,
                ByteBufAllocator.DEFAULT);
    }

    static int read(Replica group, LayerId version, long block) {
        ByteBuf data = reading(version, block).untilSteady(group.machine).data();
        int value = data.isReadable() ? data.getUnsignedByte(data.readerIndex()) : 0;
        data.release();
        return value;
    }

    static void assertRefused(ErrorCode code, Runnable request) {
        assertThatThrownBy(request::run)
                .isInstanceOfSatisfying(
                        MirachException.class, e -> assertThat(e.code()).isEqualTo(code));
    }

    MovePages pages() {
        return new MovePages(source.machine, target.machine, VOLUME, MOVE);
    }

    static ByteBuf beginning(boolean isTarget, long servedBits) {
        return order(
                new SlotOrder.BeginMove(
                        PG, VOLUME, MOVE, isTarget, servedBits, MOVING, List.of(VOLUME)));
    }

    void begin() {
        ok(source, beginning(false, 0b011));
        ok(target, beginning(true, 0b100));
    }

    void freeze() {
        ok(source, order(new SlotOrder.Freeze(PG, VOLUME, MOVE)));
    }

    void cutOver() {
        freeze();
        ok(target, pages().round());
        ok(
                target,
                pages().windows(),
                SlotCommandCodec.encode(
                        new SlotCommand.Open(VOLUME, MOVE, pages().state().completeThrough())));
    }

    static ByteBuf placing(long slotBits) {
        return order(new SlotOrder.Place(PG, VOLUME, MOVE + 9, slotBits, true));
    }

    static ByteBuf purging(LayerId layer) {
        return SlotCommandCodec.encode(
                new SlotCommand.Purge(
                        VOLUME, MOVE + 9, List.of(new SlotCommand.Extent(layer, 1)), true));
    }

    static ByteBuf merging(long fromBlock) {
        return ChunkCommandCodec.encode(
                new ChunkCommand.MergeLayers(HEAD, SECOND, LayerWork.Kind.DOWN, fromBlock, 1),
                ByteBufAllocator.DEFAULT);
    }
}
