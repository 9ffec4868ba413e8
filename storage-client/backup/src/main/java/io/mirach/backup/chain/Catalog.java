package io.mirach.backup.chain;

import io.mirach.admin.backup.BackupView;
import io.mirach.admin.backup.StoredChainView;
import io.mirach.admin.backup.work.Candidate;
import io.mirach.admin.backup.work.Chosen;
import io.mirach.backup.store.ObjectStore;
import io.mirach.key.KeyWrapper;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Function;

/** What a store holds, whichever cluster wrote it. Thread-safe. It never keeps a key. */
public final class Catalog {
    private static final int SIDE_BY_SIDE = 8;

    private final ListedChain.Shared shared;

    public Catalog(ObjectStore store, KeyWrapper keys) {
        shared =
                new ListedChain.Shared(
                        store, keys, new ConcurrentHashMap<>(), new ConcurrentHashMap<>());
    }

    /** In the order of the ids' text. */
    public List<StoredChainView> chains(Optional<UUID> after, int limit) {
        String start = after.map(UUID::toString).orElse("");
        List<UUID> ids =
                StoredChain.all(shared.store()).stream()
                        .filter(id -> id.toString().compareTo(start) > 0)
                        .limit(limit)
                        .toList();
        ChainRecords records = ChainRecords.of(shared.store());
        return sideBySide(
                ids, id -> new ListedChain(shared, id).summary(records, name -> true).view());
    }

    /** Ascending. Of a backup whose manifest is damaged or lost, only the number is known. */
    public List<BackupView> backups(UUID chain) {
        ListedChain reader = new ListedChain(shared, chain);
        reader.open();
        reader.requireListed();
        return sideBySide(
                        reader.numbers,
                        number ->
                                StoredChain.ifSound(
                                                () ->
                                                        reader.header(number)
                                                                .map(ListedChain.Header::view))
                                        .orElse(
                                                Optional.of(
                                                        new BackupView(
                                                                number, 0, 0, 0, 0, 0, 0, true))))
                .stream()
                .flatMap(Optional::stream)
                .toList();
    }

    /**
     * The backup of that number, or else the newest one until that time whose set was finished.
     * Fails if the name is ambiguous, or if a backup that cannot be read would be the one.
     *
     * @param source a chain's id or a volume's name
     * @param excluded chains that count as absent
     * @param own the asking cluster's chain of that name. Only the same volume's chains can
     *     supersede it
     */
    public Chosen choose(
            String source,
            Optional<Long> atMs,
            Optional<Long> number,
            Set<UUID> excluded,
            Optional<Candidate> own) {
        return new Search(shared, source, atMs, number, excluded).run(own);
    }

    static <A, B> List<B> sideBySide(List<A> items, Function<A, B> work) {
        ExecutorService threads =
                Executors.newCachedThreadPool(new DefaultThreadFactory("backup-catalog", true));
        try (Pipeline pipeline = new Pipeline(threads, SIDE_BY_SIDE)) {
            return Blocking.call(
                    () -> {
                        List<B> results = new ArrayList<>();
                        for (A item : items) {
                            pipeline.start(() -> work.apply(item), results::add);
                        }
                        pipeline.finish();
                        return results;
                    });
        } finally {
            threads.shutdown();
        }
    }
}
