package io.mirach.server.keys;

import io.mirach.key.KeyWrapper;
import io.mirach.model.VolumeKey;
import io.mirach.model.backup.WrappedKey;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.scheduler.Scheduler;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;

/**
 * This node's calls to the holder of the master keys, on threads of their own: they may hang. It
 * keeps no key. Thread-safe; never blocks.
 */
public final class KeyService implements AutoCloseable {
    private static final int THREADS = 8;
    private static final int MAX_WAITING = 4096;

    private final Optional<KeyWrapper> holder;
    private final Random random;
    private final ExecutorService threads =
            Scheduler.workers(
                    THREADS,
                    Duration.ofMinutes(1),
                    new LinkedBlockingQueue<>(MAX_WAITING),
                    new DefaultThreadFactory("mirach-transit", true));
    // Gateways ask again while the service hangs. That must not build a backlog.
    private final Map<WrappedKey, CompletableFuture<byte[]>> unwrapping = new ConcurrentHashMap<>();

    /**
     * @param random draws data keys
     */
    public KeyService(Optional<KeyWrapper> holder, Random random) {
        this.holder = holder;
        this.random = random;
    }

    public boolean isConfigured() {
        return holder.isPresent();
    }

    public CompletableFuture<byte[]> unwrap(WrappedKey wrapped) {
        CompletableFuture<byte[]> plain =
                unwrapping.computeIfAbsent(wrapped, any -> call(keys -> keys.unwrap(wrapped)));
        return plain.whenComplete((bytes, failure) -> unwrapping.remove(wrapped, plain));
    }

    /** Random bytes under the newest version of a master key. */
    public CompletableFuture<WrappedKey> newSample(String masterKey) {
        return call(keys -> tested(keys, keys.wrap(masterKey, draw())));
    }

    /** A new data key, under the version that wrapped the sample. */
    public CompletableFuture<WrappedKey> newKeyLike(WrappedKey sample) {
        return call(keys -> tested(keys, keys.wrapLike(sample, draw())));
    }

    /** See {@link KeyWrapper#absence}. */
    public CompletableFuture<Optional<String>> absence(String masterKey) {
        return call(keys -> keys.absence(masterKey));
    }

    /** A policy may allow encrypting only, and what was written under such a key would be lost. */
    private static WrappedKey tested(KeyWrapper keys, WrappedKey wrapped) {
        keys.unwrap(wrapped);
        return wrapped;
    }

    private byte[] draw() {
        byte[] key = new byte[VolumeKey.BYTES];
        random.nextBytes(key);
        return key;
    }

    private <T> CompletableFuture<T> call(Function<KeyWrapper, T> request) {
        if (holder.isEmpty()) {
            return CompletableFuture.failedFuture(
                    new MirachException(
                                    ErrorCode.KEY_UNAVAILABLE,
                                    "a node has no key service in its configuration")
                            .withRemedy(
                                    "set 'transit' on every node, and restart it; see docs/encrypted-projects.md"));
        }
        try {
            return CompletableFuture.supplyAsync(() -> request.apply(holder.get()), threads);
        } catch (RejectedExecutionException full) {
            return CompletableFuture.failedFuture(
                    new MirachException(
                            ErrorCode.BACK_PRESSURED,
                            "too many requests wait for the key service"));
        }
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }
}
