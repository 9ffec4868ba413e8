package io.mirach.server.chunk;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.Optional;

/** What one request reads from a group's store, once the log allows it. */
public interface TargetRead<R> {
    ReadTarget target();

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
}
