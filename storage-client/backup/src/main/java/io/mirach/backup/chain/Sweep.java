package io.mirach.backup.chain;

import io.mirach.backup.format.ChainNames;
import io.mirach.model.backup.Piece;
import io.mirach.model.backup.Region;
import io.mirach.protocol.MirachException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;

/**
 * Deletes the parts that no backup needs. One sweep lists them and a later one deletes them, so a
 * reader of a backup that expires has the time between the two.
 */
public final class Sweep {
    private static final int NAMES_PER_LIST = 20_000;

    record Garbage(List<String> parts) {}

    private Sweep() {}

    /**
     * May be repeated. It spares every part that a damaged or missing manifest may name, and fails
     * before it deletes anything if a kept one has an unknown format.
     *
     * @param kept must have the backup on which the next one builds
     * @param upToNumber of the newest published backup; newer objects stay
     * @return the kept backups whose manifests cannot be read
     */
    public static Set<Long> run(
            StoredChain chain, long sweepNumber, List<Long> kept, long upToNumber) {
        Set<Long> damaged = new TreeSet<>();
        Set<String> unnamed = unnamed(chain, kept, upToNumber, damaged);
        Set<Long> numbers = new TreeSet<>(StoredChain.numbers(chain.store, chain.id()));
        numbers.addAll(StoredChain.published(chain.store, chain.id()));
        for (long number : numbers) {
            if (number <= upToNumber && !kept.contains(number)) {
                chain.unpublish(number);
            }
        }
        List<String> usedLists = new ArrayList<>();
        Set<String> toList = new TreeSet<>(unnamed);
        for (String list : chain.store.list(chain.names.garbage())) {
            boolean due = ChainNames.numberOf(list).orElse(Long.MAX_VALUE) < sweepNumber;
            // The parts of a damaged list are listed again, and so are those that are locked.
            List<String> parts =
                    StoredChain.ifSound(() -> chain.json(list, Garbage.class))
                            .flatMap(found -> found)
                            .map(Garbage::parts)
                            .orElse(List.of());
            for (String part : parts) {
                if (!due || (unnamed.remove(part) && chain.store.delete(part))) {
                    toList.remove(part);
                }
            }
            if (due) {
                usedLists.add(list);
            }
        }
        List<String> left = List.copyOf(toList);
        for (int at = 0; at < left.size(); at += NAMES_PER_LIST) {
            chain.putJson(
                    chain.names.garbage() + "/" + sweepNumber + "-" + UUID.randomUUID(),
                    new Garbage(left.subList(at, Math.min(left.size(), at + NAMES_PER_LIST))),
                    0);
        }
        usedLists.forEach(chain.store::delete);
        return damaged;
    }

    private static Set<String> unnamed(
            StoredChain chain, List<Long> kept, long upToNumber, Set<Long> damaged) {
        Set<String> unnamed = new HashSet<>(chain.store.list(chain.names.parts()));
        unnamed.removeIf(name -> ChainNames.numberOf(name).orElse(Long.MAX_VALUE) > upToNumber);
        Map<Integer, List<Piece>> seen = new HashMap<>();
        TreeSet<Long> numbers = new TreeSet<>(kept);
        for (long number : numbers) {
            for (Region region : regions(chain, number, damaged)) {
                List<Piece> fresh = new ArrayList<>(region.pieces());
                fresh.removeAll(seen.getOrDefault(region.index(), List.of()));
                seen.put(region.index(), region.pieces());
                for (Piece piece : fresh) {
                    for (int i = 0; i < piece.parts(); i++) {
                        unnamed.remove(chain.names.part(region.index(), piece, i));
                    }
                }
            }
        }
        // A backup names pieces of the kept one before it, and pieces that were written since.
        unnamed.removeIf(
                name ->
                        Optional.ofNullable(
                                        numbers.ceiling(ChainNames.numberOf(name).orElseThrow()))
                                .filter(damaged::contains)
                                .isPresent());
        return unnamed;
    }

    private static List<Region> regions(StoredChain chain, long number, Set<Long> damaged) {
        try {
            return chain.manifest(number).regions();
        } catch (MirachException e) {
            switch (e.code()) {
                case BACKUP_DAMAGED, NO_SUCH_BACKUP -> damaged.add(number);
                case UNSUPPORTED_VERSION ->
                        throw e.withRemedy(
                                "upgrade the worker, or remove backup "
                                        + number
                                        + " with 'mirach backup rm'");
                default -> throw e;
            }
            return List.of();
        }
    }
}
