package io.mirach.server.chunk;

import io.mirach.model.SlotBits;
import io.mirach.model.VolumeId;
import io.mirach.server.metadata.HeldVolume;
import io.mirach.server.store.format.VolumeRecord;
import io.netty.buffer.ByteBuf;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Lets the simulation look into placement groups. */
public final class SimulatedChunks {
    private SimulatedChunks() {}

    public static Map<VolumeId, HeldVolume> volumesOf(ChunkStateMachine machine) {
        return HeldVolumes.of(machine.tables(), 0).volumes().stream()
                .collect(Collectors.toMap(HeldVolumes.Entry::volume, HeldVolumes.Entry::held));
    }

    public static String nameOf(ByteBuf command) {
        ChunkCommand decoded = ChunkCommandCodec.decode(command.slice());
        return (decoded instanceof ChunkCommand.OfSlots slots ? slots.command() : decoded)
                .getClass()
                .getSimpleName();
    }

    public static Stream<String> commandNames() {
        return Stream.of(ChunkCommand.class, SlotCommand.class)
                .flatMap(type -> Stream.of(type.getPermittedSubclasses()))
                .filter(type -> type != ChunkCommand.OfSlots.class)
                .map(Class::getSimpleName);
    }

    /** The slots in which a volume's own layers have any block. */
    public static long heldSlots(ChunkStateMachine machine, VolumeRecord volume) {
        return machine.tables().layersOf(volume.volume()).stream()
                .flatMap(
                        layer ->
                                machine
                                        .store()
                                        .layerReads()
                                        .extents(
                                                layer,
                                                volume.blocksPerExtent(),
                                                SlotBits.ALL,
                                                0,
                                                Integer.MAX_VALUE)
                                        .records()
                                        .entrySet()
                                        .stream())
                .filter(
                        each ->
                                !each.getValue().present().isEmpty()
                                        || !each.getValue().zero().isEmpty())
                .mapToLong(each -> SlotBits.ofExtent(each.getKey()))
                .reduce(0, (one, other) -> one | other);
    }
}
