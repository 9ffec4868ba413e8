package io.mirach.backup.chain;

import io.mirach.admin.backup.work.BackupJob;
import io.mirach.backup.format.ChainNames;
import io.mirach.backup.store.ObjectStore;
import io.mirach.model.backup.BackupId;
import io.mirach.model.backup.Successor;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * What sites tell each other about a chain's promotions and demotions. A mark's name says all,
 * since its reader may not have the writer's key. An instance shows the marks of one listing.
 */
public final class Marks {
    private static final Pattern PROMOTED = Pattern.compile(".*/([0-9]{1,18})-([-0-9a-f]+)");
    private static final Pattern REOPENED = Pattern.compile(".*/reopened-([0-9]{1,18})");

    private final ObjectStore store;
    private final String folder;
    private final List<String> names;

    public Marks(ObjectStore store, UUID chain) {
        this.store = store;
        this.folder = new ChainNames(chain).successors();
        this.names = store.list(folder);
    }

    public static void putPromoted(ObjectStore store, BackupId origin, UUID successor) {
        new Marks(store, origin.chain()).put(origin.number() + "-" + successor);
    }

    public static void putReopened(ObjectStore store, BackupId newest) {
        new Marks(store, newest.chain()).put("reopened-" + newest.number());
    }

    private void put(String mark) {
        String name = folder + "/" + mark;
        if (!names.contains(name)) {
            store.put(name, new byte[] {'\n'}, 1, 0);
        }
    }

    /** Whether a demotion was undone after that backup had begun. */
    public boolean reopenedAfter(long number) {
        return matching(REOPENED).anyMatch(mark -> Long.parseLong(mark.group(1)) >= number);
    }

    /** Of several, the one that began with the newest backup. */
    public Optional<Successor> successor(List<UUID> ignored) {
        return matching(PROMOTED)
                .flatMap(
                        mark ->
                                ChainNames.chainOf(mark.group(2))
                                        .map(
                                                chain ->
                                                        new Successor(
                                                                chain,
                                                                Long.parseLong(mark.group(1))))
                                        .stream())
                .filter(found -> !ignored.contains(found.chain()))
                .max(Comparator.comparingLong(Successor::ofNumber).thenComparing(Successor::chain));
    }

    /** A successor of an earlier chain has the number 0: it shares no backup with this chain. */
    public static Optional<Successor> successor(ObjectStore store, BackupJob.Watch watch) {
        Function<UUID, Optional<Successor>> look =
                chain ->
                        StoredChain.ifSound(() -> new Marks(store, chain))
                                .flatMap(marks -> marks.successor(watch.ignored()));
        return look.apply(watch.chain())
                .or(
                        () ->
                                watch.earlier().stream()
                                        .map(look)
                                        .flatMap(Optional::stream)
                                        .findFirst()
                                        .map(found -> new Successor(found.chain(), 0)));
    }

    private Stream<Matcher> matching(Pattern kind) {
        return names.stream().map(kind::matcher).filter(Matcher::matches);
    }
}
