package io.mirach.server.simulation.world;

import io.mirach.server.store.space.FreeSpace;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The disk of one data dir. Its segments take space, and so may another program. RocksDB's files
 * take none, since their sizes depend on its real threads.
 */
public final class SimulatedDisk extends SimulatedFileStore {
    /** With these sizes, the reserve does not depend on the node's write buffers. */
    public static final List<Long> SIZES = List.of(64L << 20, 256L << 20, 100L << 30);

    private final World world;
    private final Path folder;
    private final long totalBytes;
    private long foreignBytes;
    private long ownBytes;
    private long countedAtNanos;

    public SimulatedDisk(World world, Path folder, long totalBytes) {
        super(folder);
        this.world = world;
        this.folder = folder;
        this.totalBytes = totalBytes;
    }

    public Path storePath() {
        return folder.resolve("store");
    }

    /** With less free space, the node refuses writes. */
    public long reserveBytes() {
        return FreeSpace.leastReserveBytes(totalBytes);
    }

    /** Another program takes all but so much. */
    public void fill(long leftBytes) {
        world.trace("leaves " + leftBytes + " bytes on " + name());
        count();
        foreignBytes = totalBytes - ownBytes - leftBytes;
    }

    /** The other program's files are deleted. */
    public void free() {
        foreignBytes = 0;
    }

    public boolean isFilled() {
        return foreignBytes > 0;
    }

    /** Whether not even a merge may take space. */
    boolean isExhausted() {
        return getUsableSpace() < reserveBytes() / 2;
    }

    @Override
    public long getTotalSpace() {
        return totalBytes;
    }

    @Override
    public long getUsableSpace() {
        // Counting is costly, and matters only near the reserve.
        if (world.now() - countedAtNanos > (isFilled() ? 300 * World.MS : 20 * World.SECOND)) {
            count();
        }
        return Math.max(0, totalBytes - ownBytes - foreignBytes);
    }

    private void count() {
        List<Path> files = new ArrayList<>(keptSegments());
        addFiles(folder.resolve("raft"), files);
        Map<Object, Long> sizes = new HashMap<>();
        try {
            for (Path file : files) {
                BasicFileAttributes found = Files.readAttributes(file, BasicFileAttributes.class);
                sizes.put(found.fileKey(), found.size());
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        ownBytes = sizes.values().stream().mapToLong(Long::longValue).sum();
        countedAtNanos = world.now();
    }

    /** The files in which the store's blocks lie, in a fixed order. */
    public List<Path> keptSegments() {
        List<Path> files = new ArrayList<>();
        addFiles(storePath().resolve("segments"), files);
        return files.stream().sorted().toList();
    }

    private static void addFiles(Path path, List<Path> files) {
        String[] names = path.toFile().list();
        if (names != null) {
            List.of(names).forEach(name -> addFiles(path.resolve(name), files));
        } else if (Files.exists(path)) {
            files.add(path);
        }
    }
}
