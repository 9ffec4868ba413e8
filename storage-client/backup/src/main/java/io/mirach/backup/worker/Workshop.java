package io.mirach.backup.worker;

import io.mirach.backup.BackupSettings;
import io.mirach.backup.chain.Catalog;
import io.mirach.backup.chain.ChainRecords;
import io.mirach.backup.chain.Pace;
import io.mirach.backup.chain.StoredChain;
import io.mirach.backup.chain.Upload;
import io.mirach.backup.store.ObjectStore;
import io.mirach.backup.store.StoreIdentity;
import io.mirach.client.MirachClient;
import io.mirach.client.MirachClientConfig;
import io.mirach.client.MirachClients;
import io.mirach.key.KeyFiles;
import io.mirach.key.KeyWrapper;
import io.mirach.model.backup.BackupStore;
import io.mirach.model.trust.Sha256;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.transfer.VolumeConnection;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/** What the jobs of a worker share. A simulation overrides its I/O. Thread-safe; blocks. */
class Workshop implements AutoCloseable {

    private static final long LISTING_NANOS = Duration.ofSeconds(10).toNanos();

    private record Place(String name, String address) {}

    private record Listing(long atNanos, ChainRecords records) {}

    private final BackupSettings settings;
    private final MirachClientConfig clientConfig;
    private final Pace pace;
    private final Map<Place, ObjectStore> stores = new ConcurrentHashMap<>();
    private final Map<BackupStore, Catalog> catalogs = new ConcurrentHashMap<>();
    private final Map<BackupStore, Listing> listings = new ConcurrentHashMap<>();
    private final Map<UUID, Long> keysLockedUntilMs = new ConcurrentHashMap<>();
    // Guarded by this. A worker that never gets a job does not connect.
    private Optional<CompletableFuture<MirachClient>> client = Optional.empty();

    Workshop(WorkerConfig config, MirachClientConfig clientConfig) {
        this.settings = config.settings();
        this.clientConfig = clientConfig;
        this.pace = new Pace(config.backupBytesPerSecond(), config.restoreBytesPerSecond());
    }

    Pace pace() {
        return pace;
    }

    KeyWrapper keys() {
        return settings.keys();
    }

    /** Of the worker's own file of that key. */
    Optional<String> identityOf(String key) {
        return settings.holder(key) instanceof KeyFiles files
                ? files.identityOf(key)
                : Optional.empty();
    }

    ObjectStore unchecked(String name, String address) {
        return stores.computeIfAbsent(
                new Place(name, address), place -> settings.open(name, address));
    }

    /**
     * Fails unless it is there: an empty mount point must not pass for a store that lacks things.
     */
    ObjectStore checked(BackupStore store) {
        ObjectStore objects = unchecked(store.name(), store.address());
        StoreIdentity.require(objects, store);
        return objects;
    }

    Catalog catalog(BackupStore store) {
        ObjectStore objects = unchecked(store.name(), store.address());
        StoreIdentity.requireReadable(objects, Optional.of(store));
        return catalogs.computeIfAbsent(store, same -> new Catalog(objects, keys()));
    }

    /**
     * Unless it must be fresh, the polls of all standbys share a listing, which grows with the
     * store.
     */
    ChainRecords records(BackupStore store, boolean fresh) {
        Listing last = listings.get(store);
        if (fresh || last == null || Scheduler.nanoTime() - last.atNanos() > LISTING_NANOS) {
            last =
                    new Listing(
                            Scheduler.nanoTime(),
                            ChainRecords.of(unchecked(store.name(), store.address())));
            listings.put(store, last);
        }
        return last.records();
    }

    void lockKeys(StoredChain chain, long untilMs) {
        if (untilMs > keysLockedUntilMs.getOrDefault(chain.id(), 0L)) {
            chain.lockKeys(untilMs + Upload.LOCK_SPARE_MS);
            keysLockedUntilMs.put(chain.id(), untilMs + Upload.LOCK_SPARE_MS);
        }
    }

    String ownerProofSha256() {
        return Sha256.ofText(clientConfig.ownerSecret());
    }

    MirachClient client() throws InterruptedException {
        return VolumeConnection.get(connecting());
    }

    private synchronized CompletableFuture<MirachClient> connecting() {
        client =
                client.filter(last -> !last.isCompletedExceptionally())
                        .or(() -> Optional.of(MirachClients.connect(clientConfig)));
        return client.orElseThrow();
    }

    @Override
    public synchronized void close() {
        client.ifPresent(connecting -> connecting.thenAcceptAsync(MirachClient::close));
        pace.close();
        stores.values().forEach(ObjectStore::close);
    }
}
