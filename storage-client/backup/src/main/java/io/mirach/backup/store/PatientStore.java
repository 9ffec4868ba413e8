package io.mirach.backup.store;

import io.mirach.protocol.MirachException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/** Waits out a store's throttling, and optionally its outages. */
public final class PatientStore implements ObjectStore {
    private final ObjectStore store;
    private final Patience patience;
    private final boolean outlastsOutages;

    // Until then an outage cannot be distinguished from a wrong address.
    private volatile boolean hasAnswered;

    PatientStore(ObjectStore store, Patience patience, boolean outlastsOutages) {
        this.store = store;
        this.patience = patience;
        this.outlastsOutages = outlastsOutages;
    }

    /**
     * Outages fail immediately: the leader reports and retries a job, and a promotion must learn of
     * them. The wait ends before the leader gives up on a question.
     */
    public static ObjectStore ofWorker(ObjectStore store, Consumer<String> messages) {
        Duration limit = Duration.ofSeconds(30);
        return new PatientStore(store, new Patience(limit, limit, messages), false);
    }

    /** For a command without a cluster, which cannot be resumed. */
    public static ObjectStore ofCommand(ObjectStore store, Consumer<String> messages) {
        return new PatientStore(
                store, new Patience(Duration.ofMinutes(3), Duration.ofHours(1), messages), true);
    }

    private <T> T call(Supplier<T> request) {
        T result = patience.outlast(this::mayPass, request);
        hasAnswered = true;
        return result;
    }

    private boolean mayPass(MirachException failure) {
        return StoreFault.THROTTLED.caused(failure)
                || (outlastsOutages
                        && hasAnswered
                        && (StoreFault.UNAVAILABLE.caused(failure)
                                || StoreFault.IO_ERROR.caused(failure)));
    }

    @Override
    public void put(String name, byte[] bytes, int lengthBytes, long lockedUntilMs) {
        call(
                () -> {
                    store.put(name, bytes, lengthBytes, lockedUntilMs);
                    return name;
                });
    }

    @Override
    public boolean create(String name, byte[] bytes, int lengthBytes, long lockedUntilMs) {
        return call(() -> store.create(name, bytes, lengthBytes, lockedUntilMs));
    }

    @Override
    public <T> Optional<T> get(String name, Function<byte[], T> reader) {
        return call(() -> store.get(name, reader));
    }

    @Override
    public List<String> list(String folder) {
        return call(() -> store.list(folder));
    }

    @Override
    public List<String> folders() {
        return call(store::folders);
    }

    @Override
    public void lock(String name, long untilMs) {
        call(
                () -> {
                    store.lock(name, untilMs);
                    return name;
                });
    }

    @Override
    public boolean delete(String name) {
        return call(() -> store.delete(name));
    }

    @Override
    public void close() {
        store.close();
    }
}
