package io.mirach.model;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.Objects;
import java.util.Optional;

/**
 * A volume as it was at one moment: the layer that was its head until then, with all older ones.
 *
 * @param id the number of the layer that it sealed: names it for life, in the whole cluster
 * @param name unique in the volume among those that are {@link #visible}
 * @param sizeBytes of the volume when it was taken
 * @param createdAtMs wall clock, milliseconds since 1970
 * @param scheduled whether the volume's schedule has taken it, and may delete it
 * @param base the snapshot that it rests on, if that is not the one before it in the volume's list
 * @param digest of the content, recorded by whoever has read all of it
 * @param set names all snapshots of one instant, of several volumes; empty if it was taken alone
 * @param digestConfirmed present if the digest was recorded for this id, and not for a name
 */
public record Snapshot(
        long id,
        String name,
        LayerId layer,
        long sizeBytes,
        State state,
        long createdAtMs,
        Optional<Base> base,
        Protection protection,
        Boolean scheduled,
        Optional<String> digest,
        Optional<Long> set,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Boolean> digestConfirmed) {
    /** As many layers may lie under a volume's head. */
    public static final int MAX_PER_VOLUME = 512;

    /** Where a snapshot is in its life. */
    public enum State {
        /** Not every placement group of the volume is known to have sealed its layer. */
        SEALING,
        /** Its layer never changes again: it can be read. */
        READY,
        /** It was deleted, or given up while it was taken. It leaves once its layer can go. */
        DROPPED
    }

    public Snapshot {
        VolumeName.check(name);
        Objects.requireNonNull(layer, "layer");
        Objects.requireNonNull(state, "state");
        // Absent from what releases without rollback, protection, backups and sets have written.
        base = Objects.requireNonNullElse(base, Optional.empty());
        protection =
                protection == null || protection.equals(Protection.NONE)
                        ? Protection.NONE
                        : protection;
        scheduled = Objects.requireNonNullElse(scheduled, false);
        digest = Objects.requireNonNullElse(digest, Optional.empty());
        set = Objects.requireNonNullElse(set, Optional.empty());
        digestConfirmed = Objects.requireNonNullElse(digestConfirmed, Optional.empty());
    }

    /** Whether users know of it. */
    public boolean visible() {
        return state != State.DROPPED;
    }

    public Snapshot in(State next) {
        return copy(next, base, protection, scheduled, digest, set);
    }

    public Snapshot on(Optional<Base> next) {
        return next.equals(base) ? this : copy(state, next, protection, scheduled, digest, set);
    }

    public Snapshot with(Protection next) {
        return copy(state, base, next, scheduled, digest, set);
    }

    /** As one that the volume's schedule has taken. */
    public Snapshot bySchedule() {
        return copy(state, base, protection, true, digest, set);
    }

    public Snapshot withDigest(String known) {
        return copy(state, base, protection, scheduled, Optional.of(known), set);
    }

    public Snapshot withConfirmedDigest(String known) {
        return new Snapshot(
                id,
                name,
                layer,
                sizeBytes,
                state,
                createdAtMs,
                base,
                protection,
                scheduled,
                Optional.of(known),
                set,
                Optional.of(true));
    }

    /** Its content may not be what it was. */
    public Snapshot withoutDigest() {
        return copy(state, base, protection, scheduled, Optional.empty(), set);
    }

    /** As one of those that are taken at one instant. */
    public Snapshot inSet(long id) {
        return copy(state, base, protection, scheduled, digest, Optional.of(id));
    }

    /** With all that can change. */
    private Snapshot copy(
            State newState,
            Optional<Base> newBase,
            Protection newProtection,
            boolean nowScheduled,
            Optional<String> newDigest,
            Optional<Long> newSet) {
        return new Snapshot(
                id,
                name,
                layer,
                sizeBytes,
                newState,
                createdAtMs,
                newBase,
                newProtection,
                nowScheduled,
                newDigest,
                newSet,
                newDigest.equals(digest) ? digestConfirmed : Optional.empty());
    }
}
