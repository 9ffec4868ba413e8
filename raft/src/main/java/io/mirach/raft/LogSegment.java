package io.mirach.raft;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;

/** One of the files of this replica's log. Immutable. */
public interface LogSegment {
    /** Names the segment within the log; later ones have higher numbers. */
    long number();

    /**
     * Gives the file a further name, so that what is in it stays when the log drops it. Durable
     * once the folder of that name is synced. Any thread; waits for the file system, but not for
     * the disk.
     *
     * @param name in the file system of the log; no change if it stands for this segment already
     * @return false if the log has dropped the segment, or the name stands for something else
     */
    boolean keepAs(Path name) throws IOException;

    /**
     * Confirms the place of data in an entry that is being applied, by checksums of what was
     * written there. It finds a wrong place, not damage. Never waits for the disk.
     *
     * @param data borrowed; its position stays
     * @return false also if only the file can tell
     */
    default boolean isKnownToHave(long offsetBytes, ByteBuffer data) {
        return false;
    }

    /**
     * Gives segments back to the log, which deletes them or writes over them; any that were kept of
     * it, not only this one. Blocks for some milliseconds each.
     *
     * @param names in one folder; nobody reads these files any more, by any name
     */
    void recycle(List<Path> names) throws IOException;
}
