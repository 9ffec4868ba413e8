package io.mirach.server.chunk;

import java.util.Optional;

/** What one request reads from a group's store, once the log allows it. */
interface TargetRead<R> {
    ReadTarget target();

    /** The most that it reads. */
    int blockCount();

    /** Empty if what was to be read changed meanwhile, so that it has to be read again. */
    Optional<R> run(ChunkStateMachine machine);

    /** Each time the tables are newer, and their layers change rarely. */
    default R untilSteady(ChunkStateMachine machine) {
        while (true) {
            Optional<R> result = run(machine);
            if (result.isPresent()) {
                return result.get();
            }
        }
    }

    /** As {@link #run}, but also empty rather than wait for a disk. */
    default Optional<R> fromMemory(ChunkStateMachine machine) {
        return Optional.empty();
    }
}
