package io.mirach.raft.ratis;

import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;

/** Spares a test the minute for which replicas wait after a start if one of them is away. */
public final class WarmStart {
    private WarmStart() {}

    /** The data dir starts as if this process had run it before. */
    public static void of(UUID dataDir) {
        Recollections.DOUBTED.put(dataDir, ConcurrentHashMap.newKeySet());
    }
}
