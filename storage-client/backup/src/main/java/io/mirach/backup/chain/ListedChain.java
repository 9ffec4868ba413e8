package io.mirach.backup.chain;

import io.mirach.admin.backup.BackupView;
import io.mirach.admin.backup.StoredChainView;
import io.mirach.admin.backup.work.Candidate;
import io.mirach.admin.backup.work.Problems;
import io.mirach.backup.format.ChainNames;
import io.mirach.backup.format.Sealed;
import io.mirach.backup.store.ObjectStore;
import io.mirach.key.KeyWrapper;
import io.mirach.model.backup.Backup;
import io.mirach.model.backup.BackupId;
import io.mirach.model.backup.ChainRecord;
import io.mirach.model.backup.Manifest;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** One chain in a store, for the time of one call of the {@link Catalog}. Thread-safe. */
final class ListedChain {
    private static final int MAX_CACHED = 16_384;

    record Header(Backup backup, BackupView view) {}

    /** What readers keep between calls. It has no chain's key. */
    record Shared(
            ObjectStore store,
            KeyWrapper keys,
            Map<BackupId, Header> headers,
            Map<String, ChainRecord> records) {}

    /**
     * @param newest the newest backup that can be read
     * @param failure why the key, the record or a newer manifest cannot be read
     * @param identified whether the volume's last name is certain
     */
    record Summary(
            ListedChain chain,
            Optional<Backup> newest,
            Optional<ChainRecord> record,
            Optional<MirachException> failure,
            boolean identified) {
        StoredChainView view() {
            return new StoredChainView(
                    chain.id, chain.numbers.size(), newest, failure.map(Problems::of), record);
        }

        Optional<Candidate> candidate() {
            // An unreadable manifest of a running chain may be of any time.
            boolean open =
                    failure.isPresent()
                            && record.filter(own -> own.status().end().isEmpty()).isPresent();
            return newest.filter(any -> identified)
                    .map(
                            backup ->
                                    new Candidate(
                                            chain.id,
                                            view().volumeName().orElseThrow(),
                                            backup.volume().labels().project(),
                                            backup.terms(),
                                            open ? Long.MAX_VALUE : backup.takenAtMs(),
                                            record));
        }
    }

    final UUID id;

    /** Ascending, with those whose manifests are lost. */
    final List<Long> numbers;

    private final Shared shared;
    private final ChainNames names;
    private final Set<Long> published;
    private final Set<Long> listed;
    // Why the manifests cannot be listed; at most one.
    private final List<MirachException> unlisted = new ArrayList<>();
    private @Nullable StoredChain opened;

    ListedChain(Shared shared, UUID id) {
        this.shared = shared;
        this.id = id;
        names = new ChainNames(id);
        published = Set.copyOf(StoredChain.published(shared.store(), id));
        listed =
                Set.copyOf(
                        noting(unlisted, () -> Optional.of(StoredChain.numbers(shared.store(), id)))
                                .orElse(List.of()));
        numbers = Stream.concat(published.stream(), listed.stream()).distinct().sorted().toList();
    }

    synchronized StoredChain open() {
        if (opened == null) {
            opened = StoredChain.open(shared.store(), id, shared.keys());
        }
        return opened;
    }

    boolean isEmpty() {
        return numbers.isEmpty() && unlisted.isEmpty();
    }

    void requireListed() {
        if (!unlisted.isEmpty()) {
            throw unlisted.get(0);
        }
    }

    boolean hasManifest(long number) {
        return listed.contains(number);
    }

    /** Whether all manifests of that backup's set are known to have been written. */
    boolean hasReceipt(long number) {
        return published.contains(number);
    }

    /** Whether it has reached that number, or was removed; true if that cannot be told. */
    boolean isPast(long number) {
        if (!unlisted.isEmpty()) {
            return true;
        }
        return numbers.isEmpty()
                ? StoredChain.ifSound(() -> shared.store().list(names.keys()).isEmpty())
                        .orElse(true)
                : numbers.get(numbers.size() - 1) >= number;
    }

    /**
     * Fails only if the store does.
     *
     * @param matters for which volume names to make sure that the key of a cached chain still
     *     exists
     */
    Summary summary(ChainRecords records, Predicate<String> matters) {
        List<MirachException> failures = new ArrayList<>();
        Optional<ChainRecord> record =
                noting(failures, () -> records.listedNameOf(id).flatMap(this::record));
        boolean identified = failures.isEmpty();
        failures.addAll(unlisted);
        Optional<Backup> newest = Optional.empty();
        for (int i = numbers.size() - 1;
                i >= 0
                        && newest.isEmpty()
                        && (i == numbers.size() - 1 || failures.isEmpty() || isOpen());
                i--) {
            long number = numbers.get(i);
            newest = noting(failures, () -> header(number).map(Header::backup));
        }
        if (newest.isPresent() && record.isPresent() && record.get().isOutdatedBy(newest.get())) {
            record = Optional.empty();
        }
        // A chain without backups is just beginning, or being removed.
        Summary summary =
                new Summary(
                        this,
                        newest,
                        record,
                        failures.stream().findFirst().filter(any -> !isEmpty()),
                        identified);
        if (newest.isPresent()
                && summary.view().volumeName().filter(matters).isPresent()
                && noting(failures, () -> Optional.of(open())).isEmpty()) {
            return new Summary(
                    this, Optional.empty(), Optional.empty(), failures.stream().findFirst(), false);
        }
        return summary;
    }

    private synchronized boolean isOpen() {
        return opened != null;
    }

    /** Empty if the read fails for a reason that concerns only its chain. */
    static <T> Optional<T> noting(List<MirachException> failures, Supplier<Optional<T>> read) {
        try {
            return read.get();
        } catch (MirachException e) {
            if (e.code() == ErrorCode.STORE_FAILED || e.code() == ErrorCode.SHUTTING_DOWN) {
                throw e;
            }
            failures.add(e);
            return Optional.empty();
        }
    }

    private Optional<ChainRecord> record(String name) {
        return Optional.ofNullable(shared.records().get(name))
                .or(
                        () ->
                                open().json(name, ChainRecord.class)
                                        .map(read -> cached(shared.records(), name, read)));
    }

    private static <K, V> V cached(Map<K, V> cache, K key, V value) {
        if (cache.size() >= MAX_CACHED) {
            cache.clear();
        }
        cache.put(key, value);
        return value;
    }

    /** Empty if it has expired since the listing. */
    Optional<Header> header(long number) {
        return Optional.ofNullable(shared.headers().get(new BackupId(id, number)))
                .filter(any -> hasManifest(number))
                .or(() -> read(number));
    }

    /** Bypasses the cache: a reverted cluster can reuse the number of a removed backup. */
    Optional<Header> read(long number) {
        BackupId backup = new BackupId(id, number);
        shared.headers().remove(backup);
        Optional<Manifest> manifest = open().json(names.manifest(number), Manifest.class);
        // Expiry deletes the receipt first.
        if (manifest.isEmpty() && StoredChain.published(shared.store(), id).contains(number)) {
            throw Sealed.damaged(names.manifest(number), "was published, and is missing");
        }
        return manifest.map(
                read ->
                        cached(
                                shared.headers(),
                                backup,
                                new Header(read.backup(), BackupView.of(read))));
    }

    /**
     * The newest acceptable backup until that time. Fails at a damaged or lost manifest that may be
     * the wanted one: an older one is no substitute.
     */
    Optional<Backup> newest(long untilMs, Predicate<Backup> acceptable) {
        requireListed();
        for (int i = firstAfter(untilMs) - 1; i >= 0; i--) {
            Optional<Backup> backup =
                    read(numbers.get(i))
                            .map(Header::backup)
                            .filter(found -> found.takenAtMs() <= untilMs)
                            .filter(acceptable);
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
            // A damaged backup is no older than the last sound one before it.
            int sound = middle + 1;
            Optional<Header> header = Optional.empty();
            while (header.isEmpty() && sound > low) {
                long number = numbers.get(--sound);
                header = StoredChain.ifSound(() -> header(number)).flatMap(found -> found);
            }
            if (header.isPresent() && header.get().backup().takenAtMs() > untilMs) {
                high = sound;
            } else {
                low = middle + 1;
            }
        }
        return high;
    }
}
