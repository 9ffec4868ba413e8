package io.mirach.server.chunk;

import io.mirach.model.VolumeId;
import io.mirach.server.metadata.HeldVolume;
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
        return ChunkCommandCodec.decode(command.slice()).getClass().getSimpleName();
    }

    public static Stream<String> commandNames() {
        return Stream.of(ChunkCommand.class.getPermittedSubclasses()).map(Class::getSimpleName);
    }
}
