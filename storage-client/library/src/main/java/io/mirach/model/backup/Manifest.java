package io.mirach.model.backup;

import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;

/**
 * All that a restore needs to know.
 *
 * @param regions ascending, without those that are all zero
 */
public record Manifest(Backup backup, List<Region> regions) {
    public Manifest {
        Objects.requireNonNull(backup, "backup");
        regions = List.copyOf(regions);
    }

    /** The previous one's regions with the changed ones in their places, up to the volume's end. */
    public static Manifest after(Optional<Manifest> previous, Backup backup, List<Region> changed) {
        TreeMap<Integer, Region> all = new TreeMap<>();
        previous.ifPresent(
                before -> before.regions.forEach(region -> all.put(region.index(), region)));
        changed.forEach(region -> all.put(region.index(), region));
        long count = Region.count(backup.volume().sizeBytes(), backup.terms().regionBytes());
        return new Manifest(
                backup,
                all.values().stream()
                        .filter(region -> region.index() < count && !region.pieces().isEmpty())
                        .toList());
    }

    public Optional<Region> region(int index) {
        return regions.stream().filter(region -> region.index() == index).findFirst();
    }

    public long dataBytes() {
        return regions.stream().mapToLong(Region::dataBytes).sum();
    }

    /** Of the objects that this backup added. */
    public long addedBytes() {
        return regions.stream()
                .flatMap(region -> region.pieces().stream())
                .filter(piece -> piece.number() == backup.id().number())
                .mapToLong(Piece::storedBytes)
                .sum();
    }
}
