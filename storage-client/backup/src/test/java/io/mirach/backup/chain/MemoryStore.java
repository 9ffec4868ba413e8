package io.mirach.backup.chain;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.backup.store.ObjectStore;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * A store that notes its requests. It has locks, and takes a second content for a part as a bug.
 */
final class MemoryStore implements ObjectStore {
    final Map<String, byte[]> objects = new ConcurrentSkipListMap<>();
    final Map<String, Long> locks = new ConcurrentHashMap<>();
    final List<String> requests = Collections.synchronizedList(new ArrayList<>());

    /** Newer versions, which somebody else wrote. */
    final Map<String, byte[]> onTop = new ConcurrentHashMap<>();

    long nowMs;
    volatile Consumer<String> beforeRequest = request -> {};

    /** Runs work against a store that fails after so many requests; whether it got through. */
    boolean survives(int count, Runnable work) {
        AtomicInteger left = new AtomicInteger(count);
        beforeRequest =
                request -> {
                    if (left.decrementAndGet() < 0) {
                        throw new MirachException(ErrorCode.STORE_FAILED, "made to fail");
                    }
                };
        try {
            work.run();
            return true;
        } catch (MirachException e) {
            if (e.code() != ErrorCode.STORE_FAILED) {
                throw e;
            }
            return false;
        } finally {
            beforeRequest = request -> {};
        }
    }

    private void note(String request) {
        beforeRequest.accept(request);
        requests.add(request);
    }

    @Override
    public void put(String name, byte[] bytes, int lengthBytes, long lockedUntilMs) {
        note("PUT " + name);
        assertThat(lengthBytes).isLessThanOrEqualTo(MAX_BYTES);
        byte[] before = objects.put(name, Arrays.copyOf(bytes, lengthBytes));
        assertThat(before != null && name.contains("/data/")).as("%s again", name).isFalse();
        locks.put(name, lockedUntilMs);
    }

    @Override
    public <T> Optional<T> get(String name, Function<byte[], T> reader) {
        note("GET " + name);
        if (onTop.containsKey(name)) {
            try {
                return Optional.of(reader.apply(onTop.get(name).clone()));
            } catch (MirachException e) {
                if (e.code() != ErrorCode.BACKUP_DAMAGED) {
                    throw e;
                }
            }
        }
        return Optional.ofNullable(objects.get(name)).map(byte[]::clone).map(reader);
    }

    @Override
    public List<String> list(String folder) {
        note("LIST " + folder);
        return objects.keySet().stream().filter(name -> name.startsWith(folder + "/")).toList();
    }

    @Override
    public List<String> folders() {
        note("LIST");
        return objects.keySet().stream()
                .map(name -> name.replaceFirst("/.*", ""))
                .distinct()
                .toList();
    }

    @Override
    public void lock(String name, long untilMs) {
        note("LOCK " + name);
        if (!objects.containsKey(name)) {
            throw new MirachException(ErrorCode.BACKUP_DAMAGED, name + " is missing");
        }
        locks.merge(name, untilMs, Math::max);
    }

    @Override
    public boolean delete(String name) {
        note("DELETE " + name);
        if (locks.getOrDefault(name, 0L) > nowMs) {
            return false;
        }
        objects.remove(name);
        return true;
    }

    @Override
    public void close() {}
}
