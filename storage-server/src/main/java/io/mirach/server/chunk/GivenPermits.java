package io.mirach.server.chunk;

import io.mirach.model.Epoch;
import io.mirach.model.VolumeId;
import io.mirach.protocol.data.Permit;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.store.format.AdmissionRecord;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * The {@link Permit}s that a leader has given, and those that its predecessors may have. No
 * admission that ends a permit's promise is logged while that permit lasts. So only the epochs that
 * the admission in force leaves alone can have one. Thread-safe; never blocks.
 */
@NullMarked
public final class GivenPermits {
    private static final long KEPT_NANOS = 10 * Permit.LASTS_NANOS;

    private record Holder(VolumeId volume, Optional<Epoch> epoch) {}

    /** While these stay the same, nobody else's writes reach the holder's blocks in this group. */
    private record Premise(long admissionVersion, long placementVersion, long slotBits) {
        static Premise of(VolumeState state) {
            return new Premise(
                    state.admission().version(),
                    state.volume().slots().version(),
                    state.volume().slotBits());
        }
    }

    private record Given(Premise premise, long floor, long atNanos, boolean isReturned) {}

    private final Supplier<GroupTables> tables;
    private final LongSupplier appliedIndex;
    // All below is guarded by this.
    private final Map<Holder, Given> given = new HashMap<>();
    // The versions of admissions that wait, or are being logged.
    private final Map<VolumeId, Long> coming = new HashMap<>();
    private long electedNanos = Scheduler.nanoTime() - KEPT_NANOS;
    private long sweptNanos = Scheduler.nanoTime();

    /**
     * @param appliedIndex at least that of the entry whose tables were seen before
     */
    GivenPermits(Supplier<GroupTables> tables, LongSupplier appliedIndex) {
        this.tables = tables;
        this.appliedIndex = appliedIndex;
    }

    /** Before this replica answers as leader. All earlier permits were asked for by now. */
    synchronized void elected() {
        electedNanos = Scheduler.nanoTime();
        given.clear();
        coming.clear();
    }

    /**
     * Notes a permit, and returns its floor; empty if that reader gets none. A quorum must have
     * confirmed this leader since the reader asked.
     */
    public synchronized OptionalLong give(VolumeId volume, Optional<Epoch> epoch) {
        sweep();
        VolumeState state = tables.get().volume(volume).orElse(null);
        if (state == null || state.volume().slotBits() == 0) {
            return OptionalLong.empty();
        }
        Holder holder = new Holder(volume, epoch);
        Given before = given.get(holder);
        if (epoch.isPresent()
                && (!state.admission().leavesAlone(epoch.get())
                        || awaitsAdmission(state)
                        || (before != null && before.isReturned))) {
            return OptionalLong.empty();
        }
        // Followers lag, so a floor that rose with each renewal would keep them from answering.
        Premise premise = Premise.of(state);
        long floor =
                before != null && before.premise.equals(premise)
                        ? before.floor
                        : appliedIndex.getAsLong();
        given.put(holder, new Given(premise, floor, Scheduler.nanoTime(), false));
        return OptionalLong.of(floor);
    }

    /** That attachment will use no permit again, whoever gave it. */
    public synchronized void takeBack(VolumeId volume, Epoch epoch) {
        sweep();
        tables.get()
                .volume(volume)
                .filter(state -> state.admission().admitsReads(epoch))
                .ifPresent(
                        state ->
                                given.put(
                                        new Holder(volume, Optional.of(epoch)),
                                        new Given(
                                                Premise.of(state), 0, Scheduler.nanoTime(), true)));
    }

    /** Whether an admission may be logged now. Until it is in force, its volume gets no permits. */
    public synchronized boolean makeWayFor(AdmissionRecord next) {
        sweep();
        AdmissionRecord inForce =
                tables.get()
                        .volume(next.volume())
                        .map(VolumeState::admission)
                        .orElseGet(() -> AdmissionRecord.none(next.volume()));
        if (next.version() <= inForce.version()) {
            return true;
        }
        coming.merge(next.volume(), next.version(), Math::max);
        return inForce.epochs().stream()
                .filter(epoch -> inForce.leavesAlone(epoch) && !next.leavesAlone(epoch))
                .noneMatch(epoch -> mayHavePermit(new Holder(next.volume(), Optional.of(epoch))));
    }

    private boolean mayHavePermit(Holder holder) {
        Given last = given.get(holder);
        if (last != null && last.isReturned) {
            return false;
        }
        long sinceNanos = last == null ? electedNanos : last.atNanos;
        return Scheduler.nanoTime() - sinceNanos < Permit.SURELY_ENDED_NANOS;
    }

    private boolean awaitsAdmission(VolumeState state) {
        return coming.getOrDefault(state.volume().volume(), 0L) > state.admission().version();
    }

    private void sweep() {
        long now = Scheduler.nanoTime();
        if (now - sweptNanos >= KEPT_NANOS) {
            sweptNanos = now;
            given.values().removeIf(each -> now - each.atNanos >= KEPT_NANOS);
            coming.keySet()
                    .removeIf(
                            volume ->
                                    tables.get()
                                            .volume(volume)
                                            .filter(this::awaitsAdmission)
                                            .isEmpty());
        }
    }
}
