package io.mirach.server.chunk;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.store.direct.ReadBatch;
import java.util.Optional;
import java.util.function.Supplier;

/** What one request reads from a group's store, once the log allows it. */
public interface TargetRead<R> {
    ReadTarget target();

    /** The most that it reads. */
    int blockCount();

    /** Empty if what was to be read changed meanwhile, so that it has to be read again. */
    Optional<R> run(ChunkStateMachine machine);

    /** As {@link #run}, in the two steps of a {@code ReaderThreads.Read}. */
    default Supplier<Optional<R>> begin(ChunkStateMachine machine, ReadBatch batch) {
        return () -> run(machine);
    }

    /** Each time the tables are newer, and their layers change rarely. */
    default R untilSteady(ChunkStateMachine machine) {
        while (true) {
            Optional<R> result = run(machine);
            if (result.isPresent()) {
                return result.get();
            }
        }
    }

    /**
     * To be taken before a read, for {@link #wasCopiedTo}. A read that a former leader began may be
     * late enough to meet a copy in place, whose blocks do not fit the tables.
     */
    static long copyToken(ChunkStateMachine machine) {
        long token = machine.store().inPlace().changes();
        if (machine.isMixed()) {
            throw new MirachException(ErrorCode.NOT_READY, "this replica is catching up");
        }
        return token;
    }

    static boolean wasCopiedTo(ChunkStateMachine machine, long token) {
        return machine.store().inPlace().changes() != token;
    }

    /** As {@link #run}, but also empty rather than wait for a disk. */
    default Optional<R> fromMemory(ChunkStateMachine machine) {
        return Optional.empty();
    }
}
