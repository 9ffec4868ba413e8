package io.mirach.server.move;

import io.mirach.model.PlacementGroupId;
import io.mirach.model.VolumeId;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.metadata.move.SlotMove;
import io.mirach.server.metadata.move.SlotMoves;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/** What the meta leader has heard of moves. None of it is logged. Thread-safe. */
public final class MoveNotes {
    private static final long REST_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long REMEMBERED_NANOS = TimeUnit.MINUTES.toNanos(1);

    private record Setback(String why, long atNanos) {}

    private final Map<SlotMove, Long> arrivedAtNanos = new ConcurrentHashMap<>();
    private final Map<Long, Long> copiedBytes = new ConcurrentHashMap<>();
    private final Map<VolumeId, Setback> setbacks = new ConcurrentHashMap<>();

    /** Of a move under way. It counts anew when the target gets another leader. */
    public long copiedBytes(SlotMove move) {
        return Math.min(move.bytes(), copiedBytes.getOrDefault(move.id(), 0L));
    }

    /** Why a family's last move was given up or could not begin, if that was lately. */
    public Optional<String> setback(VolumeId root) {
        return Optional.ofNullable(setbacks.get(root)).map(Setback::why);
    }

    void copied(SlotMove move, long bytes) {
        copiedBytes.put(move.id(), bytes);
        setbacks.remove(move.root());
    }

    void arrived(SlotMove move) {
        arrivedAtNanos.put(move, Scheduler.nanoTime());
    }

    /** What moves have brought a group so lately that its count of live bytes may lack it. */
    long arrivedBytes(PlacementGroupId group) {
        arrivedAtNanos.values().removeIf(atNanos -> Scheduler.nanoTime() - atNanos > REST_NANOS);
        return arrivedAtNanos.keySet().stream()
                .filter(move -> move.target().equals(group))
                .mapToLong(SlotMove::bytes)
                .sum();
    }

    void setBack(VolumeId root, String why) {
        setbacks.put(root, new Setback(why, Scheduler.nanoTime()));
    }

    /** Whether a family is left alone for a while after a setback. */
    boolean rests(VolumeId root) {
        Setback last = setbacks.get(root);
        return last != null && Scheduler.nanoTime() - last.atNanos() < REST_NANOS;
    }

    void forgetOld(SlotMoves moves) {
        copiedBytes
                .keySet()
                .retainAll(moves.underWay().values().stream().map(SlotMove::id).toList());
        setbacks.values()
                .removeIf(each -> Scheduler.nanoTime() - each.atNanos() > REMEMBERED_NANOS);
    }
}
