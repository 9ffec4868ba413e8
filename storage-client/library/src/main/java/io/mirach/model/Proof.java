package io.mirach.model;

import java.util.List;
import java.util.Objects;
import java.util.UUID;

/**
 * A comparison of a placement group's replicas, and how far it has found them equal.
 *
 * @param dataDirs the new replica of a certification; otherwise all that are compared
 * @param order the id of a verification; of a scrub, {@link ScrubTimes#orderedAtMs} when it began
 * @param beganAtMs of a scrub, wall clock
 */
public record Proof(Kind kind, List<UUID> dataDirs, long order, long beganAtMs, Cursor cursor) {
    /** Why replicas are compared. */
    public enum Kind {
        CERTIFICATION,
        SCRUB,
        VERIFICATION
    }

    /**
     * The sum of the pieces that are done.
     *
     * @param nextExtent extents with lower numbers are equal, in every layer
     * @param totalBlocks as the first piece counted them; 0 before that
     * @param bytes hashed
     * @param sha256 the chain of the pieces' digests, in hex
     */
    public record Cursor(
            long nextExtent, long doneBlocks, long totalBlocks, long bytes, String sha256) {
        /** Behind all extents. */
        public static final long END = Long.MAX_VALUE;

        public static final Cursor START = new Cursor(0, 0, 0, 0, "");

        public Cursor {
            Objects.requireNonNull(sha256, "sha256");
        }
    }

    public Proof {
        Objects.requireNonNull(kind, "kind");
        dataDirs = List.copyOf(dataDirs);
        Objects.requireNonNull(cursor, "cursor");
    }

    /** The certification of a replica of which nothing is proven. */
    public static Proof ofNewReplica(UUID dataDir) {
        return new Proof(Kind.CERTIFICATION, List.of(dataDir), 0, 0, Cursor.START);
    }

    public Proof at(Cursor reached) {
        return new Proof(kind, dataDirs, order, beganAtMs, reached);
    }

    public boolean complete() {
        return cursor.nextExtent() == Cursor.END;
    }

    /** A group has one scrub, one verification, and one certification for each new replica. */
    boolean replaces(Proof other) {
        return kind == other.kind
                && (kind != Kind.CERTIFICATION || dataDirs.equals(other.dataDirs));
    }
}
