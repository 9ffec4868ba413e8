package io.mirach.backup.chain;

import io.mirach.admin.backup.BackupView;
import io.mirach.admin.backup.StoredChainView;
import io.mirach.backup.format.ChainNames;
import io.mirach.backup.key.KeyWrapper;
import io.mirach.backup.store.ObjectStore;
import io.mirach.model.backup.Backup;
import io.mirach.model.backup.BackupId;
import io.mirach.model.backup.Manifest;
import io.mirach.model.backup.Problem;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** What a store holds, whichever cluster wrote it. Thread-safe. It never keeps a key. */
public final class Catalog {
    private static final int SIDE_BY_SIDE = 8;
    private static final int MAX_CACHED = 4096;

    private record Header(Backup backup, BackupView view) {}

    /** A chain with its newest readable backup, or with the reason why it has none. */
    private record Found(
            Reader chain, Optional<Backup> newest, Optional<MirachException> failure) {}

    private final ObjectStore store;
    private final KeyWrapper keys;
    private final Map<BackupId, Header> cache = new ConcurrentHashMap<>();

    public Catalog(ObjectStore store, KeyWrapper keys) {
        this.store = store;
        this.keys = keys;
    }

    /** In the order of the ids' text. */
    public List<StoredChainView> chains(Optional<UUID> after, int limit) {
        String start = after.map(UUID::toString).orElse("");
        List<UUID> ids =
                StoredChain.all(store).stream()
                        .filter(id -> id.toString().compareTo(start) > 0)
                        .limit(limit)
                        .toList();
        return sideBySide(
                ids,
                id -> {
                    Found found = look(id, backup -> true);
                    return new StoredChainView(
                            id,
                            found.chain().numbers.size(),
                            found.newest(),
                            found.failure()
                                    .map(
                                            e ->
                                                    new Problem(
                                                            e.code().name(),
                                                            String.valueOf(e.getMessage()),
                                                            e.remedy())));
                });
    }

    /** Ascending. Of a backup whose manifest is damaged, only the number is known. */
    public List<BackupView> backups(UUID chain) {
        Reader reader = new Reader(chain);
        reader.open();
        return sideBySide(
                        reader.numbers,
                        number ->
                                StoredChain.ifSound(() -> reader.header(number).map(Header::view))
                                        .orElse(
                                                Optional.of(
                                                        new BackupView(
                                                                number, 0, 0, 0, 0, 0, 0, true))))
                .stream()
                .flatMap(Optional::stream)
                .toList();
    }

    /**
     * The backup of that number, or else the newest one until that time whose set is finished. Of
     * several chains of a name it takes the one that was begun last. Fails with CONFLICT if their
     * projects differ, or if another went on after that.
     *
     * @param source a chain's id or a volume's name
     * @param excluded chains that count as absent
     */
    public Backup find(
            String source, Optional<Long> atMs, Optional<Long> number, Set<UUID> excluded) {
        long untilMs = atMs.orElse(Long.MAX_VALUE);
        String wanted =
                "the store has no backup "
                        + number.map(n -> n + " ").orElse("")
                        + "of '"
                        + source
                        + "'"
                        + atMs.map(at -> " from " + Instant.ofEpochMilli(at) + " or before")
                                .orElse("");
        // A volume's name may look like an id.
        Optional<Reader> byId =
                ChainNames.chainOf(source)
                        .filter(id -> !excluded.contains(id))
                        .map(Reader::new)
                        .filter(chain -> !chain.numbers.isEmpty());
        if (byId.isPresent()) {
            return byId.get()
                    .choose(untilMs, number)
                    .orElseThrow(() -> notFound(wanted, List.of()));
        }
        Predicate<Backup> named = backup -> backup.volume().name().equals(source);
        List<Found> all =
                sideBySide(
                        StoredChain.all(store).stream()
                                .filter(id -> !excluded.contains(id))
                                .toList(),
                        id -> look(id, named));
        all.forEach(found -> requireKeyInReach(source, found));
        List<Found> candidates =
                all.stream()
                        .filter(
                                found ->
                                        found.newest().filter(named).isPresent()
                                                && begunAtMs(found) <= untilMs)
                        .sorted(Comparator.comparingLong(Catalog::begunAtMs).reversed())
                        .toList();
        for (Found candidate : candidates) {
            Optional<Backup> backup = candidate.chain().choose(untilMs, number);
            if (backup.isPresent()) {
                requireNoRival(source, candidate, candidates, untilMs);
                return backup.get();
            }
            if (number.isPresent()) {
                break;
            }
        }
        throw notFound(
                wanted,
                candidates.isEmpty()
                        ? all.stream().flatMap(found -> found.failure().stream()).toList()
                        : List.of());
    }

    /** Such a chain may be the volume's newest, and an older one is no substitute. */
    private static void requireKeyInReach(String name, Found found) {
        Optional<MirachException> failure =
                found.failure().filter(e -> e.code() == ErrorCode.KEY_UNAVAILABLE);
        if (failure.isPresent()) {
            throw new MirachException(
                            ErrorCode.KEY_UNAVAILABLE,
                            "chain %s may be of '%s', and cannot be opened: %s"
                                    .formatted(found.chain().id, name, failure.get().getMessage()),
                            failure.get())
                    .withRemedy(
                            failure.get().remedy()
                                    + "; or give a chain's id in place of the volume's name");
        }
    }

    private static long begunAtMs(Found found) {
        return found.newest().orElseThrow().terms().begunAtMs();
    }

    private static String project(Found found) {
        return found.newest().orElseThrow().volume().labels().project();
    }

    private static void requireNoRival(String name, Found chosen, List<Found> all, long untilMs) {
        Predicate<Backup> later = backup -> backup.takenAtMs() > begunAtMs(chosen);
        List<String> rivals =
                all.stream()
                        .filter(
                                other ->
                                        other.equals(chosen)
                                                || !project(other).equals(project(chosen))
                                                || (other.newest().filter(later).isPresent()
                                                        && other.chain()
                                                                .choose(untilMs, Optional.empty())
                                                                .filter(later)
                                                                .isPresent()))
                        .map(
                                rival ->
                                        "%s (project %s, begun %s)"
                                                .formatted(
                                                        rival.chain().id,
                                                        project(rival),
                                                        Instant.ofEpochMilli(begunAtMs(rival))))
                        .toList();
        if (rivals.size() > 1) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            "several chains have backups of '"
                                    + name
                                    + "': "
                                    + String.join(", ", rivals))
                    .withRemedy("give the chain's id in place of the volume's name");
        }
    }

    private static MirachException notFound(String wanted, List<MirachException> unreadable) {
        if (unreadable.isEmpty()) {
            return new MirachException(ErrorCode.NO_SUCH_BACKUP, wanted);
        }
        MirachException first = unreadable.get(0);
        return new MirachException(
                        first.code(),
                        "%s that can be read; %d of its chains cannot be opened: %s"
                                .formatted(wanted, unreadable.size(), first.getMessage()),
                        first)
                .withRemedy(first.remedy());
    }

    /**
     * @param matters whether to make sure that the key of a cached backup still exists
     */
    private Found look(UUID id, Predicate<Backup> matters) {
        Reader chain = new Reader(id);
        Optional<MirachException> failure = Optional.empty();
        for (int i = chain.numbers.size() - 1; i >= 0; i--) {
            try {
                Optional<Backup> backup = chain.header(chain.numbers.get(i)).map(Header::backup);
                if (backup.isPresent()) {
                    if (matters.test(backup.get())) {
                        chain.open();
                    }
                    return new Found(chain, backup, Optional.empty());
                }
            } catch (MirachException e) {
                if (e.code() == ErrorCode.STORE_FAILED) {
                    throw e;
                }
                failure = Optional.of(failure.orElse(e));
                if (chain.opened == null) {
                    break;
                }
            }
        }
        return new Found(chain, Optional.empty(), failure);
    }

    private boolean isFinished(Backup backup) {
        return backup.others().stream()
                .allMatch(
                        other -> {
                            List<Long> numbers = StoredChain.numbers(store, other.chain());
                            return numbers.isEmpty()
                                    ? store.list(new ChainNames(other.chain()).keys()).isEmpty()
                                    : numbers.get(numbers.size() - 1) >= other.number();
                        });
    }

    private static <A, B> List<B> sideBySide(List<A> items, Function<A, B> work) {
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

    /** One chain, for the time of one call. */
    private final class Reader {
        private final UUID id;
        private final List<Long> numbers;
        private volatile @Nullable StoredChain opened;

        Reader(UUID id) {
            this.id = id;
            numbers = StoredChain.numbers(store, id);
        }

        synchronized StoredChain open() {
            if (opened == null) {
                opened = StoredChain.open(store, id, keys);
            }
            return opened;
        }

        /** Empty if it has expired since the listing. */
        Optional<Header> header(long number) {
            BackupId backup = new BackupId(id, number);
            Header known = cache.get(backup);
            if (known != null) {
                return Optional.of(known);
            }
            Optional<Header> read =
                    open().json(new ChainNames(id).manifest(number), Manifest.class)
                            .map(
                                    manifest ->
                                            new Header(manifest.backup(), BackupView.of(manifest)));
            if (cache.size() >= MAX_CACHED) {
                cache.clear();
            }
            read.ifPresent(header -> cache.put(backup, header));
            return read;
        }

        /**
         * Fails at a damaged manifest that may be the wanted one: an older one is no substitute.
         */
        Optional<Backup> choose(long untilMs, Optional<Long> number) {
            open();
            if (number.isPresent()) {
                return number.filter(numbers::contains).flatMap(this::header).map(Header::backup);
            }
            for (int i = firstAfter(untilMs) - 1; i >= 0; i--) {
                Optional<Backup> backup =
                        header(numbers.get(i))
                                .map(Header::backup)
                                .filter(found -> found.takenAtMs() <= untilMs && isFinished(found));
                if (backup.isPresent()) {
                    return backup;
                }
            }
            return Optional.empty();
        }

        /** An index from which on all backups are newer than that. */
        private int firstAfter(long untilMs) {
            int low = 0;
            int high = numbers.size();
            while (low < high && untilMs != Long.MAX_VALUE) {
                int middle = (low + high) >>> 1;
                Optional<Header> header =
                        StoredChain.ifSound(() -> header(numbers.get(middle)))
                                .flatMap(found -> found);
                if (header.isPresent() && header.get().backup().takenAtMs() > untilMs) {
                    high = middle;
                } else {
                    low = middle + 1;
                }
            }
            return high;
        }
    }
}
