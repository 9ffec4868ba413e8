package io.mirach.ops.chaos.fault;

import io.mirach.model.Block;
import io.mirach.ops.chaos.cluster.DiskErrors;
import io.mirach.ops.chaos.history.RegisterValue;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Bits of a store's files that are flipped while nobody has the files open: of RocksDB's, and of
 * the segments that the log has dropped. Confined to one thread.
 */
final class StoreFlips {
    private record Place(Path file, long position) {}

    private record Copy(Path file, long position, long value) {}

    private final List<Path> files;
    private final Random random;
    // With the bit that is flipped there; no place is flipped twice.
    private final Map<Place, Integer> flipped = new HashMap<>();

    /**
     * @param folder in which RocksDB's files lie
     */
    StoreFlips(Path folder, Random random) {
        this.random = random;
        try (Stream<Path> all = Files.walk(folder)) {
            this.files =
                    all.filter(file -> hasBlocks(file) || file.toString().endsWith(".sst"))
                            .sorted()
                            .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static boolean hasBlocks(Path file) {
        return file.toString().endsWith(".blob") || isSegment(file);
    }

    private static boolean isSegment(Path file) {
        return file.getParent().getParent().endsWith("segments");
    }

    /** Damage there would cost the replica at its start, before anybody reads. */
    private static boolean isInLog(Path file) {
        try {
            return (int) Files.getAttribute(file, "unix:nlink") > 1;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Flips a bit in every copy of the newest value of some of {@code blocks}: each of them is
     * damaged for certain.
     *
     * @param count at most so many blocks
     * @return the blocks
     */
    Set<Long> flipBlocks(Collection<Long> blocks, int count) {
        Map<Long, List<Copy>> found = newestCopies(Set.copyOf(blocks));
        List<Long> chosen = new ArrayList<>(found.keySet());
        Collections.shuffle(chosen, random);
        Set<Long> damaged = new TreeSet<>(chosen.subList(0, Math.min(count, chosen.size())));
        for (long block : damaged) {
            for (Copy copy : found.get(block)) {
                flip(new Place(copy.file(), copy.position() + random.nextInt(Block.BYTES)));
            }
        }
        return damaged;
    }

    /** A sector of a cold block, as the store has it. */
    record Sector(long block, Path file, long offset) {}

    /** One within the only copy of the newest value of one of {@code blocks}, if there is one. */
    Optional<Sector> someSector(Collection<Long> blocks) {
        List<Sector> sectors = new ArrayList<>();
        newestCopies(Set.copyOf(blocks))
                .forEach(
                        (block, copies) -> {
                            Copy copy = copies.get(0);
                            long middle = copy.position() + Block.BYTES / 2;
                            if (copies.size() == 1) {
                                sectors.add(
                                        new Sector(
                                                block,
                                                copy.file(),
                                                middle - middle % DiskErrors.SECTOR_BYTES));
                            }
                        });
        return sectors.isEmpty()
                ? Optional.empty()
                : Optional.of(sectors.get(random.nextInt(sectors.size())));
    }

    /** Flips bits anywhere, in the small files of keys as often as in those of blocks. */
    void flipAnywhere(int count) {
        List<Path> filled =
                files.stream()
                        .filter(file -> file.toFile().length() > 0 && !isInLog(file))
                        .toList();
        for (int i = 0; i < count && !filled.isEmpty(); i++) {
            Path file = filled.get(random.nextInt(filled.size()));
            flip(new Place(file, random.nextLong(file.toFile().length())));
        }
    }

    private void flip(Place place) {
        int bit = random.nextInt(Byte.SIZE);
        if (flipped.putIfAbsent(place, bit) == null) {
            StoppedNode.flip(place.file(), place.position(), bit);
        }
    }

    /**
     * Flips back what is still there in RocksDB's files. RocksDB never changes a file and never
     * gives its name to another one, so the files are what they were. In segments, nobody reads
     * what was repaired.
     */
    void undo() {
        flipped.keySet().removeIf(place -> isSegment(place.file()));
        flipped.forEach(
                (place, bit) -> {
                    try {
                        StoppedNode.flip(place.file(), place.position(), bit);
                    } catch (UncheckedIOException e) {
                        if (!(e.getCause() instanceof NoSuchFileException)) {
                            throw e;
                        }
                        // It was compacted, or its replica is gone.
                    }
                });
        flipped.clear();
    }

    /**
     * By block, where its newest value lies: more than once if it was moved, or entries were
     * applied again. Without those that the log still has.
     */
    private Map<Long, List<Copy>> newestCopies(Set<Long> blocks) {
        Map<Long, List<Copy>> newest = new TreeMap<>();
        for (Path file : files.stream().filter(StoreFlips::hasBlocks).toList()) {
            ByteBuffer bytes = read(file);
            for (int at = 0; at + Block.BYTES <= bytes.limit(); at++) {
                long block = bytes.getLong(at + Long.BYTES);
                if (blocks.contains(block) && RegisterValue.startsAt(bytes, at, block)) {
                    add(newest, block, new Copy(file, at, bytes.getLong(at)));
                    at += Block.BYTES - 1;
                }
            }
        }
        newest.values().removeIf(copies -> copies.stream().anyMatch(each -> isInLog(each.file())));
        return newest;
    }

    private static void add(Map<Long, List<Copy>> newest, long block, Copy copy) {
        List<Copy> known = newest.computeIfAbsent(block, key -> new ArrayList<>());
        if (!known.isEmpty() && known.get(0).value() < copy.value()) {
            known.clear();
        }
        if (known.isEmpty() || known.get(0).value() == copy.value()) {
            known.add(copy);
        }
    }

    private static ByteBuffer read(Path file) {
        try {
            return ByteBuffer.wrap(Files.readAllBytes(file));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public String toString() {
        long blocks = flipped.keySet().stream().filter(place -> hasBlocks(place.file())).count();
        return blocks
                + " bits in files of blocks and "
                + (flipped.size() - blocks)
                + " in .sst files";
    }
}
