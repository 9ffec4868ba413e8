package io.mirach.backup.chain;

import io.mirach.admin.backup.work.BackupJob;
import io.mirach.backup.format.ChainKey;
import io.mirach.backup.format.ChainNames;
import io.mirach.backup.format.KeyObject;
import io.mirach.backup.format.Part;
import io.mirach.backup.format.Sealed;
import io.mirach.backup.store.ObjectStore;
import io.mirach.key.KeyWrapper;
import io.mirach.model.BlockRange;
import io.mirach.model.backup.Backup;
import io.mirach.model.backup.Manifest;
import io.mirach.model.backup.Piece;
import io.mirach.model.backup.Region;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;

/** The objects of one chain in a store, with the key that opens them. Thread-safe. */
public final class StoredChain {

    final ObjectStore store;
    final ChainNames names;
    final ChainKey key;

    /** What restores and backups have found through this instance. */
    final Set<PieceId> damaged = ConcurrentHashMap.newKeySet();

    /** Makes no request. */
    public StoredChain(ObjectStore store, UUID id, byte[] key) {
        this.store = store;
        this.names = new ChainNames(id);
        this.key = new ChainKey(key);
    }

    /** By the newest of its wrapped keys that unwraps. If none does, it fails as the newest did. */
    public static StoredChain open(ObjectStore store, UUID id, KeyWrapper wrapper) {
        ChainNames names = new ChainNames(id);
        List<Long> numbers = numbersIn(store, names.keys());
        MirachException failure = null;
        for (int i = numbers.size() - 1; i >= 0; i--) {
            String name = names.key(numbers.get(i));
            try {
                Optional<byte[]> key =
                        anyVersion(
                                store,
                                name,
                                bytes ->
                                        ChainKeys.unwrap(
                                                name, KeyObject.parse(name, bytes), wrapper));
                if (key.isPresent()) {
                    return new StoredChain(store, id, key.get());
                }
            } catch (MirachException e) {
                if (e.code() == ErrorCode.STORE_FAILED) {
                    throw e;
                }
                failure = failure == null ? e : failure;
            }
        }
        if (failure != null) {
            throw failure;
        }
        throw numbers(store, id).isEmpty()
                ? new MirachException(ErrorCode.NO_SUCH_BACKUP, "the store has no chain " + id)
                : Sealed.damaged(names.key(1), "is missing");
    }

    /**
     * Tries older versions whatever the reader has against a newer one: else an object that claims
     * an unknown format or key would hide a locked one.
     */
    static <T> Optional<T> anyVersion(ObjectStore store, String name, Function<byte[], T> reader) {
        AtomicReference<MirachException> refusal = new AtomicReference<>();
        try {
            return store.get(
                    name,
                    bytes -> {
                        try {
                            return reader.apply(bytes);
                        } catch (MirachException e) {
                            if (e.code() != ErrorCode.BACKUP_DAMAGED || refusal.get() == null) {
                                refusal.set(e);
                            }
                            throw new MirachException(
                                    ErrorCode.BACKUP_DAMAGED, name + " was refused", e);
                        }
                    });
        } catch (MirachException e) {
            throw e.code() == ErrorCode.BACKUP_DAMAGED
                    ? Objects.requireNonNullElse(refusal.get(), e)
                    : e;
        }
    }

    /** In the order of their text. */
    public static List<UUID> all(ObjectStore store) {
        return store.folders().stream()
                .sorted()
                .flatMap(name -> ChainNames.chainOf(name).stream())
                .toList();
    }

    /** Of its manifests, ascending. */
    public static List<Long> numbers(ObjectStore store, UUID id) {
        return numbersIn(store, new ChainNames(id).manifests());
    }

    /** The numbers that must have a manifest, ascending; none if the receipts cannot be listed. */
    public static List<Long> published(ObjectStore store, UUID id) {
        return ifSound(() -> numbersIn(store, new ChainNames(id).receipts())).orElse(List.of());
    }

    static List<Long> numbersIn(ObjectStore store, String folder) {
        return store.list(folder).stream()
                .flatMapToLong(
                        name ->
                                ChainNames.numberOf(name).stream()
                                        .filter(number -> name.equals(folder + "/" + number)))
                .sorted()
                .boxed()
                .toList();
    }

    /** False if locks left something. A backup whose manifest is left can still be restored. */
    public static boolean remove(ObjectStore store, UUID id) {
        ChainNames names = new ChainNames(id);
        // A receipt is locked as long as its manifest.
        store.list(names.receipts()).forEach(store::delete);
        for (String folder :
                List.of(
                        names.manifests(),
                        names.receipts(),
                        names.garbage(),
                        names.successors(),
                        names.parts(),
                        names.records(),
                        names.keys())) {
            boolean gone = true;
            for (String name : store.list(folder)) {
                gone &= store.delete(name);
            }
            if (!gone) {
                return false;
            }
        }
        return true;
    }

    public UUID id() {
        return names.chain();
    }

    /** Whether the store lists all parts that a backup added to these regions. */
    public boolean hasParts(long number, List<Region> regions) {
        Set<String> listed = Set.copyOf(ifSound(() -> store.list(names.parts())).orElse(List.of()));
        for (Region region : regions) {
            for (Piece piece : region.pieces()) {
                for (int i = 0; piece.number() == number && i < piece.parts(); i++) {
                    if (!listed.contains(names.part(region.index(), piece, i))) {
                        return false;
                    }
                }
            }
        }
        return true;
    }

    /** Fails with NO_SUCH_BACKUP if it is absent. */
    public Manifest manifest(long number) {
        return json(names.manifest(number), Manifest.class)
                .orElseThrow(
                        () ->
                                new MirachException(
                                        ErrorCode.NO_SUCH_BACKUP,
                                        "chain " + id() + " has no backup " + number));
    }

    /** Whether the store has a readable backup of that number with other content. */
    public boolean holdsOther(Manifest manifest) {
        return !ifSound(() -> manifest(manifest.backup().id().number()))
                .orElse(manifest)
                .equals(manifest);
    }

    /** False if the store holds another backup under that number, which then stays. */
    public boolean publishFirst(Manifest manifest) {
        String name = names.manifest(manifest.backup().id().number());
        byte[] bytes = Sealed.ofJson(key, name, manifest);
        if (!store.create(name, bytes, bytes.length, manifest.backup().lockedUntilMs())) {
            if (holdsOther(manifest)) {
                return false;
            }
            publish(manifest);
        }
        return true;
    }

    public void publish(Manifest manifest) {
        Backup backup = manifest.backup();
        if (!backup.id().chain().equals(id())) {
            throw new IllegalArgumentException(backup.id() + " is not of chain " + id());
        }
        putJson(names.manifest(backup.id().number()), manifest, backup.lockedUntilMs());
    }

    /** Once all manifests of the backup's set are written. */
    public void putReceipt(Backup backup) {
        store.put(
                names.receipt(backup.id().number()), new byte[] {'\n'}, 1, backup.lockedUntilMs());
    }

    /** False if it is locked. */
    public boolean unpublish(long number) {
        return store.delete(names.receipt(number)) && store.delete(names.manifest(number));
    }

    /** Locks its wrapped keys, its records and {@code store.json}. */
    public void lockKeys(long untilMs) {
        store.list(names.keys()).forEach(name -> store.lock(name, untilMs));
        ifSound(() -> store.list(names.records()))
                .orElse(List.of())
                .forEach(name -> store.lock(name, untilMs));
        store.lock(ChainNames.STORE, untilMs);
    }

    /** For as long as its backups, of which a reverted or recovered cluster knows only some. */
    public void lockKeys(BackupJob.Upkeep job) {
        List<Long> stored = job.store().locks() ? numbers(store, id()) : List.of();
        List<Long> unknown = stored.stream().filter(each -> !job.backups().contains(each)).toList();
        long untilMs = Math.max(job.lockedUntilMs(), lockedUntilMs(unknown));
        if (untilMs > 0) {
            lockKeys(untilMs + Upload.LOCK_SPARE_MS);
        }
    }

    /** The latest end of a lock among those that can be read; 0 if none has one. */
    long lockedUntilMs(List<Long> numbers) {
        return numbers.stream()
                .mapToLong(
                        number ->
                                ifSound(() -> manifest(number).backup().lockedUntilMs()).orElse(0L))
                .max()
                .orElse(0);
    }

    <T> Optional<T> json(String name, Class<T> type) {
        return anyVersion(store, name, bytes -> Sealed.open(key, name, bytes).json(type));
    }

    void putJson(String name, Object value, long lockedUntilMs) {
        byte[] bytes = Sealed.ofJson(key, name, value);
        store.put(name, bytes, bytes.length, lockedUntilMs);
    }

    /** Only with a lease for a part: see {@link Pace.Share}. */
    Part part(Backup backup, int region, Piece piece, int index) {
        String name = names.part(region, piece, index);
        return anyVersion(
                        store,
                        name,
                        bytes -> new Part(Sealed.open(key, name, bytes), blocksOf(backup, region)))
                .orElseThrow(
                        () ->
                                Sealed.damaged(
                                        name,
                                        "is missing: it was lost, or its backup has expired"));
    }

    /** Remembers the piece if the request shows that it is damaged. */
    <T> T noting(PieceId piece, Blocking<T> request) {
        try {
            return Blocking.call(request);
        } catch (MirachException e) {
            if (e.code() == ErrorCode.BACKUP_DAMAGED) {
                damaged.add(piece);
            }
            throw e;
        }
    }

    /** Of a region, up to the volume's end. */
    static BlockRange blocksOf(Backup backup, int region) {
        long regionBytes = backup.terms().regionBytes();
        long offset = region * regionBytes;
        return BlockRange.covering(
                offset, Math.min(regionBytes, backup.volume().sizeBytes() - offset));
    }

    /**
     * Empty if an object is missing or damaged. A chain keeps its format, so another version within
     * it is damage too. A store that fails says nothing about its objects: that is thrown.
     */
    static <T> Optional<T> ifSound(Blocking<T> read) {
        try {
            return Optional.of(Blocking.call(read));
        } catch (MirachException e) {
            return switch (e.code()) {
                case BACKUP_DAMAGED, UNSUPPORTED_VERSION, NO_SUCH_BACKUP -> Optional.empty();
                default -> throw e;
            };
        }
    }
}
