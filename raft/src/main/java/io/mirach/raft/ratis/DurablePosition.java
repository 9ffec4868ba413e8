package io.mirach.raft.ratis;

import io.mirach.raft.LogPosition;
import java.util.List;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.statemachine.SnapshotInfo;

/** How far a replica's state is durable, which Ratis takes for its snapshot. Thread-safe. */
final class DurablePosition {
    private volatile TermIndex durable;

    DurablePosition(LogPosition found) {
        durable = TermIndex.valueOf(found.term(), found.index());
    }

    /** Checkpoints and the installation of a state may end in any order. */
    synchronized void raise(LogPosition position) {
        if (position.index() > durable.getIndex()) {
            durable = TermIndex.valueOf(position.term(), position.index());
        }
    }

    LogPosition get() {
        TermIndex now = durable;
        return new LogPosition(now.getTerm(), now.getIndex());
    }

    /** Null while nothing is durable. */
    SnapshotInfo asSnapshot() {
        TermIndex now = durable;
        return now.getIndex() < 0 ? null : new DurableState(now);
    }

    /** A checkpoint has no files that Ratis could send. */
    private record DurableState(TermIndex termIndex) implements SnapshotInfo {
        @Override
        public TermIndex getTermIndex() {
            return termIndex;
        }

        @Override
        public List<FileInfo> getFiles() {
            return List.of();
        }
    }
}
