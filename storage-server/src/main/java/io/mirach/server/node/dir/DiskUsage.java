package io.mirach.server.node.dir;

import io.mirach.raft.FileStores;
import java.io.IOException;
import java.nio.file.FileStore;
import java.util.Optional;

/**
 * Measures the space of one data dir, at a fixed cost for each look. So the walk of a large dir
 * takes minutes. Between walks its figure follows that of the file system, if that holds little
 * else. Blocks; confined to the thread that measures.
 */
final class DiskUsage implements AutoCloseable {
    private static final int FILES_PER_LOOK = 1000;
    private static final int LOOKS_PER_WALK = 5;
    // Spent at once when the dir opens.
    private static final int FIRST_LOOKS = 20;
    // A large dir is walked again only after the file system's figure has moved so far.
    private static final long IDLE_BYTES = 16 << 20;

    /** See {@link io.mirach.server.cluster.observation.NodeHeartbeat.DirUsage}. */
    record Space(
            long capacityBytes,
            long usedBytes,
            long logBytes,
            long availableBytes,
            long reservedBytes) {}

    /**
     * What a walk found.
     *
     * @param otherBytes used on the file system, but not by this dir
     */
    private record Count(long bytes, long logBytes, long otherBytes, boolean isLarge) {}

    private final NodeDir dir;
    private final int filesPerLook;
    private Optional<FolderWalk> walk = Optional.empty();
    // A dir that is too large for the first look is assumed to have the file system to itself.
    private Count last = new Count(0, 0, 0, true);
    // These four: since the newest walk began.
    private long looks;
    private long diskBytesAtFirst;
    private double diskBytesSum;
    private boolean hasChanged;

    DiskUsage(NodeDir dir) {
        this(dir, FILES_PER_LOOK);
    }

    DiskUsage(NodeDir dir, int filesPerLook) {
        this.dir = dir;
        this.filesPerLook = filesPerLook;
    }

    Space measure() throws IOException {
        FileStore store = FileStores.of(dir.path());
        long capacityBytes = store.getTotalSpace();
        long availableBytes = store.getUsableSpace();
        long freeBytes = store.getUnallocatedSpace();
        long usedBytes =
                store instanceof FileStores.Dedicated
                        ? capacityBytes - freeBytes
                        : look(capacityBytes - freeBytes);
        long reservedBytes = Math.max(0, freeBytes - availableBytes);
        return new Space(capacityBytes, usedBytes, last.logBytes(), availableBytes, reservedBytes);
    }

    /**
     * Returns the bytes that the dir uses.
     *
     * @param diskBytes used on the whole file system
     */
    long look(long diskBytes) throws IOException {
        boolean isFirst = looks == 0;
        hasChanged |= Math.abs(diskBytes - diskBytesAtFirst) >= IDLE_BYTES;
        boolean isDue = looks >= LOOKS_PER_WALK && (hasChanged || !last.isLarge());
        if (isFirst || (walk.isEmpty() && isDue)) {
            walk = Optional.of(new FolderWalk(dir.path(), dir.raftPath()));
            looks = 0;
            diskBytesAtFirst = diskBytes;
            diskBytesSum = 0;
            hasChanged = false;
        }
        looks++;
        diskBytesSum += (double) diskBytes;
        if (walk.isPresent() && walk.get().advance(filesPerLook * (isFirst ? FIRST_LOOKS : 1))) {
            long bytes = walk.get().bytes();
            // The walk saw each file at another moment, so it is compared with the mean.
            long otherBytes = (long) (diskBytesSum / (double) looks) - bytes;
            last = new Count(bytes, walk.get().logBytes(), otherBytes, looks > LOOKS_PER_WALK);
            walk = Optional.empty();
        }
        // Used and available bytes must be of one moment: their sum gives the usable capacity.
        return last.otherBytes() <= last.bytes() / 2
                ? Math.max(0, diskBytes - Math.max(0, last.otherBytes()))
                : last.bytes();
    }

    /** Open folders would keep the disk from being unmounted. */
    @Override
    public void close() {
        walk.ifPresent(FolderWalk::close);
    }
}
