package io.mirach.backup.chain;

import io.mirach.backup.format.Ranges;
import io.mirach.model.backup.Backup;
import io.mirach.model.backup.Manifest;
import io.mirach.model.backup.Piece;
import io.mirach.model.backup.Region;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;

/** Reads backups to find damage, at the rate of restores. A store that fails is no damage. */
public final class ChainVerification {
    private static final int DAYS = 30;

    /**
     * @param backups all kept ones that cannot be restored because of it
     * @param regions of the newest kept backup, which the next one must write whole
     */
    public record Damage(Set<Long> backups, Set<Integer> regions) {
        public static final Damage NONE = new Damage(Set.of(), Set.of());

        public Damage {
            backups = Set.copyOf(backups);
            regions = Set.copyOf(regions);
        }
    }

    private interface Check {
        boolean isSound(Backup backup, Region region, Piece piece);
    }

    private final StoredChain chain;
    private final Pace pace;
    private final Pace.Share memory;
    private final Meter meter;

    public ChainVerification(StoredChain chain, Pace pace, Meter meter) {
        this.chain = chain;
        this.pace = pace;
        this.memory = pace.share(chain.store);
        this.meter = meter;
    }

    /** Reads all of one backup, and compares its digests. */
    public Damage whole(long number, List<Long> kept) {
        Manifest manifest = StoredChain.ifSound(() -> chain.manifest(number)).orElse(null);
        if (manifest == null) {
            return new Damage(Set.of(number), Set.of());
        }
        MeteredBytes progress = new MeteredBytes(meter);
        progress.expect(
                manifest.regions().stream().map(Region::pieces).mapToLong(Rewrites::bytesOf).sum());
        Set<PieceId> bad = new HashSet<>();
        for (Region region : manifest.regions()) {
            int badBefore = bad.size();
            List<PieceHashes> pieces = new ArrayList<>();
            for (Piece piece : region.pieces()) {
                pieces.add(
                        new PieceHashes(
                                piece.parts(),
                                index -> {
                                    Optional<PieceHashes.Hashed> part =
                                            read(
                                                    () ->
                                                            PieceHashes.Hashed.of(
                                                                    chain.part(
                                                                            manifest.backup(),
                                                                            region.index(),
                                                                            piece,
                                                                            index)));
                                    part.ifPresentOrElse(
                                            sound -> count(sound.ranges(), progress),
                                            () -> bad.add(PieceId.of(region, piece)));
                                    return part;
                                }));
            }
            if (!PieceHashes.digest(pieces).equals(region.digest()) && bad.size() == badBefore) {
                // Any of them may be the wrong one.
                region.pieces().forEach(piece -> bad.add(PieceId.of(region, piece)));
            }
        }
        return bad.isEmpty()
                ? Damage.NONE
                : survey(kept, (backup, region, piece) -> !bad.contains(PieceId.of(region, piece)));
    }

    /**
     * Reads all manifests and that day's thirtieth of the parts, and sees that the others exist.
     */
    public Damage share(int day, List<Long> kept) {
        Set<String> present =
                new HashSet<>(
                        StoredChain.ifSound(() -> chain.store.list(chain.names.parts()))
                                .orElse(List.of()));
        return survey(
                kept,
                reading(
                        name ->
                                !present.contains(name)
                                        || Math.floorMod(name.hashCode(), DAYS)
                                                == Math.floorMod(day, DAYS)));
    }

    /**
     * Those of the suspects whose parts can all be read.
     *
     * @param sound a backup that has just been read, whose pieces are not read again
     */
    public List<Long> readable(List<Long> suspects, long sound) {
        Set<PieceId> known = new HashSet<>();
        for (Region region : chain.manifest(sound).regions()) {
            region.pieces().forEach(piece -> known.add(PieceId.of(region, piece)));
        }
        Check all = reading(name -> true);
        Damage left =
                survey(
                        suspects,
                        (backup, region, piece) ->
                                known.contains(PieceId.of(region, piece))
                                        || all.isSound(backup, region, piece));
        return suspects.stream().filter(number -> !left.backups().contains(number)).toList();
    }

    /**
     * What depends on the pieces that a restore or backup has found damaged. Reads only manifests.
     */
    public Damage encountered() {
        return chain.damaged.isEmpty()
                ? Damage.NONE
                : survey(
                        StoredChain.numbers(chain.store, chain.id()),
                        (backup, region, piece) ->
                                !chain.damaged.contains(PieceId.of(region, piece)));
    }

    private Check reading(Predicate<String> parts) {
        MeteredBytes progress = new MeteredBytes(meter);
        return (backup, region, piece) -> {
            for (int i = 0; i < piece.parts(); i++) {
                int index = i;
                if (parts.test(chain.names.part(region.index(), piece, index))) {
                    Optional<Ranges> ranges =
                            read(() -> chain.part(backup, region.index(), piece, index).ranges());
                    if (ranges.isEmpty()) {
                        return false;
                    }
                    count(ranges.get(), progress);
                }
            }
            return true;
        };
    }

    private <T> Optional<T> read(Blocking<T> part) {
        return StoredChain.ifSound(() -> memory.withPart(part));
    }

    private void count(Ranges read, MeteredBytes progress) {
        pace.restore.take(read.dataBytes());
        progress.advance(read.dataBytes());
    }

    /** Checks each piece once: the backups that name it follow each other. */
    private Damage survey(List<Long> kept, Check check) {
        Set<Long> backups = new HashSet<>();
        Set<Integer> regions = new HashSet<>();
        Map<PieceId, Boolean> before = Map.of();
        for (long number : new TreeSet<>(kept)) {
            Manifest manifest = StoredChain.ifSound(() -> chain.manifest(number)).orElse(null);
            if (manifest == null) {
                backups.add(number);
                continue;
            }
            regions.clear();
            Map<PieceId, Boolean> verdicts = new HashMap<>();
            for (Region region : manifest.regions()) {
                for (Piece piece : region.pieces()) {
                    PieceId id = PieceId.of(region, piece);
                    Boolean known = before.get(id);
                    boolean sound =
                            known != null ? known : check.isSound(manifest.backup(), region, piece);
                    verdicts.put(id, sound);
                    if (!sound) {
                        backups.add(number);
                        regions.add(region.index());
                    }
                }
            }
            before = verdicts;
        }
        return new Damage(backups, regions);
    }
}
