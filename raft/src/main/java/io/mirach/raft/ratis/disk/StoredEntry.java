package io.mirach.raft.ratis.disk;

import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.protocol.TermIndex;

/** Reads one entry of a segment file. */
public final class StoredEntry {
    private StoredEntry() {}

    /**
     * @param bytes of the entry with its length and checksum
     * @throws IOException also if the file has anything else there
     */
    public static LogEntryProto read(File file, long offsetBytes, int bytes, TermIndex wanted)
            throws IOException {
        byte[] stored = new byte[bytes];
        // No channel: an interrupt would fail the read.
        try (RandomAccessFile open = new RandomAccessFile(file, "r")) {
            open.seek(offsetBytes);
            open.readFully(stored);
        }
        EntryFrame frame = EntryFrame.at(stored, 0, bytes);
        if (!frame.intact()
                || frame.term() != wanted.getTerm()
                || frame.index() != wanted.getIndex()) {
            throw new IOException("entry " + wanted + " in " + file + " is damaged");
        }
        return frame.entry(stored, 0);
    }
}
