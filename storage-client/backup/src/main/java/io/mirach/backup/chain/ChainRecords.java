package io.mirach.backup.chain;

import io.mirach.backup.format.ChainNames;
import io.mirach.backup.format.Sealed;
import io.mirach.backup.store.ObjectStore;
import io.mirach.model.backup.ChainRecord;
import io.mirach.protocol.Json;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.BinaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The records of chains, and the links between chains, as of one listing. They share a folder, so
 * that a search by name needs no request for each chain. Immutable.
 */
public final class ChainRecords {
    private static final Pattern RECORD = Pattern.compile("(\\d{1,18})-[0-9a-f]{32}");
    private static final Pattern LINK = Pattern.compile("after-(\\d{1,18})-(.*)");

    /**
     * A chain that continues an earlier one, or took over its volume's name. No key is needed to
     * read it.
     */
    public record Link(UUID chain, long begunAtMs) {}

    private final Map<UUID, String> newest = new HashMap<>();
    private final Map<UUID, List<Link>> links = new HashMap<>();
    private final Set<UUID> unlisted;

    private ChainRecords(List<String> names, Set<UUID> unlisted) {
        this.unlisted = unlisted;
        for (String name : names) {
            String[] path = name.split("/", -1);
            if (path.length == 3) {
                ChainNames.chainOf(path[1]).ifPresent(chain -> add(chain, name, path[2]));
            }
        }
    }

    private void add(UUID chain, String name, String file) {
        Matcher link = LINK.matcher(file);
        if (link.matches()) {
            Link later = new Link(chain, Long.parseLong(link.group(1)));
            ChainNames.chainOf(link.group(2))
                    .ifPresent(
                            earlier ->
                                    links.computeIfAbsent(earlier, any -> new ArrayList<>())
                                            .add(later));
        } else if (RECORD.matcher(file).matches()) {
            // The names differ in length only by the digits of their times.
            newest.merge(
                    chain,
                    name,
                    BinaryOperator.maxBy(
                            Comparator.comparingInt(String::length)
                                    .thenComparing(Comparator.naturalOrder())));
        }
    }

    public static ChainRecords of(ObjectStore store) {
        Optional<List<String>> all = StoredChain.ifSound(() -> store.list(ChainNames.RECORDS));
        List<String> names = new ArrayList<>(all.orElse(List.of()));
        Set<UUID> unlisted = new HashSet<>();
        if (all.isEmpty()) {
            for (UUID chain : StoredChain.all(store)) {
                StoredChain.ifSound(() -> store.list(new ChainNames(chain).records()))
                        .ifPresentOrElse(names::addAll, () -> unlisted.add(chain));
            }
        }
        return new ChainRecords(names, unlisted);
    }

    public List<Link> after(UUID chain) {
        return List.copyOf(links.getOrDefault(chain, List.of()));
    }

    /** The name of a chain's newest record. */
    Optional<String> nameOf(UUID chain) {
        return Optional.ofNullable(newest.get(chain));
    }

    /**
     * When a chain's newest record was made, which its name tells without a key; 0 if it has none.
     */
    long recordedAtMs(UUID chain) {
        return nameOf(chain)
                .map(name -> name.substring(name.lastIndexOf('/') + 1, name.lastIndexOf('-')))
                .map(Long::parseLong)
                .orElse(0L);
    }

    /** Like {@link #nameOf}, but fails if the chain's folder is unreadable. */
    Optional<String> listedNameOf(UUID chain) {
        if (unlisted.contains(chain)) {
            throw Sealed.damaged(new ChainNames(chain).records(), "cannot be listed");
        }
        return nameOf(chain);
    }

    /** Empty for a chain that was written below level 5. */
    public static Optional<ChainRecord> newest(StoredChain chain) {
        return new ChainRecords(chain.store.list(chain.names.records()), Set.of())
                .nameOf(chain.id())
                .flatMap(name -> chain.json(name, ChainRecord.class));
    }

    /**
     * Writes the record and its links, unless they are there and sound. The name follows from the
     * content, so a late or reverted writer replaces nothing with other data.
     */
    public static void put(StoredChain chain, ChainRecord record, long lockedUntilMs) {
        String folder = chain.names.records();
        String name =
                folder
                        + "/"
                        + record.atMs()
                        + "-"
                        + chain.key.tag(Json.mapper().valueToTree(record).toString());
        if (StoredChain.ifSound(() -> chain.json(name, ChainRecord.class).isPresent())
                .orElse(false)) {
            return;
        }
        long untilMs = lockedUntilMs == 0 ? 0 : lockedUntilMs + Upload.LOCK_SPARE_MS;
        ChainRecord.Lineage lineage = record.lineage();
        List<String> present =
                StoredChain.ifSound(() -> chain.store.list(folder)).orElse(List.of());
        Stream.concat(lineage.predecessors().stream(), record.displaced().stream())
                .distinct()
                .map(earlier -> folder + "/after-" + lineage.begunAtMs() + "-" + earlier)
                .filter(link -> !present.contains(link))
                .forEach(link -> chain.store.put(link, new byte[] {'\n'}, 1, untilMs));
        chain.putJson(name, record, untilMs);
    }
}
