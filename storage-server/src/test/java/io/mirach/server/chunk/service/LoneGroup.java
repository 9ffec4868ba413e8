package io.mirach.server.chunk.service;

import io.mirach.model.PlacementGroupId;
import io.mirach.server.chunk.ChunkStateMachine;
import io.mirach.server.chunk.DirectLog;

/** A served group without a data dir, for tests of other packages. */
public final class LoneGroup {
    private LoneGroup() {}

    /** Enough to read its store and to log commands. */
    public static ServedGroup of(PlacementGroupId id, DirectLog log, ChunkStateMachine machine) {
        return new ServedGroup(null, id, log, machine, Long.MAX_VALUE);
    }
}
