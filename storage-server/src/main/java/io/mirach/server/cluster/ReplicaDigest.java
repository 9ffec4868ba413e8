package io.mirach.server.cluster;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.UUID;

/**
 * The answer to DIGEST: what a replica of the receiver's holds as of an order's entry.
 *
 * @param index of that entry; of the newest one applied, if nothing is known of the order
 * @param sha256 in hex; empty unless read to the end. It leaves out damaged blocks
 * @param doneBlocks read and found intact
 * @param totalBlocks of the whole state; 0 until they are counted, and in pieces after the first
 * @param bytes hashed
 * @param detail what is damaged, or why there is no digest
 * @param nextExtent where the next piece begins, once this one is read to its end
 */
public record ReplicaDigest(
        State state,
        long index,
        String sha256,
        long doneBlocks,
        long totalBlocks,
        long bytes,
        String detail,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) OptionalLong nextExtent) {
    /** How far a digest is. */
    public enum State {
        RUNNING,
        DONE,
        /** Something is not intact. */
        DAMAGED,
        /** Given up. */
        FAILED,
        /**
         * Not ordered yet, or too long ago: a node keeps the newest few, and only while it runs.
         */
        UNKNOWN
    }

    /** The question. */
    public record Query(UUID dataDir, UUID raftGroupId, long id) {
        public Query {
            Objects.requireNonNull(dataDir, "dataDir");
            Objects.requireNonNull(raftGroupId, "raftGroupId");
        }
    }

    public ReplicaDigest {
        Objects.requireNonNull(state, "state");
        Objects.requireNonNull(sha256, "sha256");
        Objects.requireNonNull(detail, "detail");
        Objects.requireNonNull(nextExtent, "nextExtent");
    }

    /** The same without its damage. */
    public ReplicaDigest asDone() {
        return new ReplicaDigest(
                State.DONE, index, sha256, doneBlocks, totalBlocks, bytes, "", nextExtent);
    }
}
