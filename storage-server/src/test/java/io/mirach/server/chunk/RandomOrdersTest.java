package io.mirach.server.chunk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.mirach.model.Base;
import io.mirach.model.Epoch;
import io.mirach.model.LayerId;
import io.mirach.model.Slot;
import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.cluster.GroupOrder;
import io.mirach.protocol.data.WriteIdentity;
import io.mirach.server.store.StoreConfigs;
import io.mirach.server.store.format.LayerWork;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Whatever a leader was asked to log, its group can apply or refuse. */
class RandomOrdersTest {
    private static final long[] NUMBERS = {
        0,
        1,
        2,
        3,
        -1,
        4096,
        64 << 10,
        1 << 20,
        Long.MAX_VALUE,
        Long.MIN_VALUE,
        Long.MAX_VALUE - 4095
    };

    @TempDir Path dir;
    private final long seed = System.nanoTime();
    private final Random random = new Random(seed);

    @Test
    void noOrderEndsAReplica() {
        Set<ErrorCode> answers = EnumSet.noneOf(ErrorCode.class);
        try (Replica replica = new Replica(dir, StoreConfigs.unflushed())) {
            for (int i = 0; i < 3000; i++) {
                Optional<ByteBuf> command = command();
                if (command.isEmpty()) {
                    continue;
                }
                String what = "seed " + seed + ", command " + i + ": " + describe(command.get());
                assertThatCode(() -> answers.add(replica.apply(command.get()).get(0).code()))
                        .as(what)
                        .doesNotThrowAnyException();
            }
        }
        assertThat(answers).contains(ErrorCode.OK, ErrorCode.CONFLICT, ErrorCode.INVALID_ARGUMENT);
    }

    private static String describe(ByteBuf command) {
        return ChunkCommandCodec.decode(command.duplicate()).toString();
    }

    /** Empty for what is refused before it is logged. */
    private Optional<ByteBuf> command() {
        try {
            return Optional.of(encode(random.nextInt(13)));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    private ByteBuf encode(int kind) {
        ByteBufAllocator heap = ByteBufAllocator.DEFAULT;
        return switch (kind) {
            case 0, 1 ->
                    Commands.order(
                            new GroupOrder.OpenVolume(
                                    Commands.PG,
                                    volume(),
                                    random.nextBoolean() ? Commands.EXTENT_BYTES : (int) number(),
                                    random.nextBoolean() ? Commands.SIZE_BYTES : number(),
                                    random.nextBoolean()
                                            ? Commands.allSlots()
                                            : List.of(random.nextInt(66) - 1),
                                    layer(),
                                    random.nextInt(3) == 0
                                            ? Optional.of(number())
                                            : Optional.empty(),
                                    base(),
                                    Optional.empty()));
            case 2 -> Commands.drop(volume());
            case 3 -> Commands.admit(volume(), number(), epochs(), epochs());
            case 4, 5 ->
                    Commands.order(
                            new GroupOrder.SealLayer(
                                    Commands.PG, volume(), layer(), layer(), number(), base()));
            case 6 ->
                    Commands.order(
                            new GroupOrder.ResizeVolume(Commands.PG, volume(), number(), number()));
            case 7 ->
                    Commands.order(
                            new GroupOrder.KeepSnapshots(
                                    Commands.PG, volume(), number(), List.of(number(), number())));
            case 8 -> Commands.order(new GroupOrder.Flatten(Commands.PG, volume()));
            case 9 ->
                    ChunkCommandCodec.encode(
                            new ChunkCommand.MergeLayers(
                                    layer(),
                                    layer(),
                                    random.nextBoolean() ? LayerWork.Kind.UP : LayerWork.Kind.DOWN,
                                    0,
                                    64),
                            heap);
            case 10 -> ChunkCommandCodec.encode(new ChunkCommand.DeleteLayer(layer()), heap);
            case 11 -> Commands.zero(identity(), number(), (int) number());
            default ->
                    Commands.write(
                            identity(),
                            random.nextBoolean() ? number() : 0,
                            Commands.filled(4096, 7),
                            random.nextBoolean());
        };
    }

    private WriteIdentity identity() {
        return new WriteIdentity(
                volume(), epoch(), new Slot(random.nextInt(2)), number(), number(), layer());
    }

    private long number() {
        return NUMBERS[random.nextInt(NUMBERS.length)];
    }

    private VolumeId volume() {
        return new VolumeId(1 + random.nextInt(3));
    }

    private LayerId layer() {
        return new LayerId(1 + random.nextInt(12));
    }

    private Epoch epoch() {
        return new Epoch(1 + random.nextInt(2));
    }

    private List<Epoch> epochs() {
        List<Epoch> epochs = new ArrayList<>();
        for (int left = random.nextInt(3); left > 0; left--) {
            epochs.add(epoch());
        }
        return epochs;
    }

    private Optional<Base> base() {
        return random.nextInt(4) == 0
                ? Optional.of(new Base(random.nextInt(12), layer()))
                : Optional.empty();
    }
}
