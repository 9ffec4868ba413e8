package io.mirach.raft.ratis;

import io.mirach.raft.ratis.disk.AppliedMark;
import io.mirach.raft.ratis.disk.MembersFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.UUID;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;

/**
 * The newest members that one replica knows to be committed, as its disk has them, and the mark of
 * how far it has applied its log, which it has as soon as there are members. Thread-safe.
 */
final class CommittedMembers {
    private final UUID groupId;
    private final Path storageDir;
    private volatile Optional<AppliedMark> mark = Optional.empty();
    // Both guarded by this.
    private Path directory;
    private Optional<LogEntryProto> newest = Optional.empty();

    /**
     * @param storageDir which has the replicas
     */
    CommittedMembers(UUID groupId, Path storageDir) {
        this.groupId = groupId;
        this.storageDir = storageDir;
    }

    /** Reads what is there; to be called before anything else. Blocks. */
    synchronized void open(Path logDirectory) throws IOException {
        directory = logDirectory;
        newest = MembersFile.read(logDirectory);
        if (MembersFile.exists(logDirectory)) {
            openMark();
        }
    }

    private void openMark() throws IOException {
        mark = Optional.of(AppliedMark.open(storageDir, groupId));
    }

    /**
     * Takes note of a configuration. Ratis writes what it applies, older entries too, over a newer
     * one that a leader's notice has named: then the newest is put in its place again. Blocks.
     */
    synchronized void committed(LogEntryProto configuration) throws IOException {
        LogEntryProto latest =
                newest.filter(known -> known.getIndex() > configuration.getIndex())
                        .orElse(configuration);
        newest = Optional.of(latest);
        MembersFile.write(directory, latest);
        if (mark.isEmpty()) {
            openMark();
        }
    }

    /** The replica has applied everything up to an index. Called by one thread. */
    void applied(long index) throws IOException {
        if (mark.isPresent()) {
            mark.get().raise(index);
        }
    }

    void close() throws IOException {
        if (mark.isPresent()) {
            mark.get().close();
        }
    }

    Optional<AppliedMark> mark() {
        return mark;
    }
}
