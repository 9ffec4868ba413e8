package io.mirach.server.chunk.service;

import io.mirach.protocol.cluster.WriteGate;
import io.mirach.server.transport.LeaseChannel;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * Which voters of the groups led here are short of room on their disks, as they say when they
 * confirm them. A leader that did not ask would go on writing until a follower's log has no room
 * and its process ends. Thread-safe; never blocks.
 */
public final class PeerRoom implements LeaseChannel.RoomListener {
    // Who is silent for so long is away: it gets what was written meanwhile when it is back. Far
    // above the 100 ms between two answers, so that a lost one does not let writes through.
    private static final long FORGOTTEN_NANOS = TimeUnit.SECONDS.toNanos(5);

    private record Heard(WriteGate gate, long nanos) {}

    private final LongSupplier nanoTime;

    /** By group, the data dirs that are short of room, and when they last said so. Nearly empty. */
    private final Map<UUID, Map<UUID, Heard>> low = new ConcurrentHashMap<>();

    public PeerRoom(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    @Override
    public void heard(UUID dataDir, Set<UUID> groups, WriteGate gate) {
        if (gate == WriteGate.OPEN && low.isEmpty()) {
            return;
        }
        long now = nanoTime.getAsLong();
        for (UUID group : groups) {
            low.compute(
                    group,
                    (key, dirs) -> {
                        Map<UUID, Heard> after = dirs == null ? new ConcurrentHashMap<>() : dirs;
                        if (gate != WriteGate.OPEN) {
                            after.put(dataDir, new Heard(gate, now));
                        } else {
                            after.remove(dataDir);
                        }
                        return after.isEmpty() ? null : after;
                    });
        }
    }

    /** The strictest gate of the group's voters that were heard lately. */
    WriteGate gate(UUID group) {
        return low.containsKey(group)
                ? gates(group).reduce(WriteGate.OPEN, WriteGate::orStricter)
                : WriteGate.OPEN;
    }

    /** What a merge copies asks for no grant, so a voter that is in its reserve must allow it. */
    boolean admitsMerges(UUID group) {
        return gates(group).allMatch(gate -> gate.admitsWrites() || gate == WriteGate.MERGES_ONLY);
    }

    private Stream<WriteGate> gates(UUID group) {
        long now = nanoTime.getAsLong();
        return low.getOrDefault(group, Map.of()).values().stream()
                .filter(heard -> now - heard.nanos < FORGOTTEN_NANOS)
                .map(Heard::gate);
    }
}
