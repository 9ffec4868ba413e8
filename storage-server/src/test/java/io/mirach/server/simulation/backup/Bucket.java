package io.mirach.server.simulation.backup;

import io.mirach.backup.store.ObjectStore;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * The objects of the store that both sites use. Thread-safe, since catalogs read on real threads.
 */
final class Bucket {
    enum Damage {
        UNREADABLE,
        TRUNCATED
    }

    /** Sees each change before it happens. */
    interface Watcher {
        void putting(String name, Optional<byte[]> old, byte[] next);

        void deleting(String name);
    }

    final Map<String, Damage> damaged = new ConcurrentSkipListMap<>();
    private final NavigableMap<String, byte[]> objects = new ConcurrentSkipListMap<>();
    private final Watcher watcher;

    Bucket(Watcher watcher) {
        this.watcher = watcher;
    }

    boolean hasDamageIn(UUID chain) {
        return damaged.keySet().stream().anyMatch(name -> name.contains(chain.toString()));
    }

    List<String> namesOf(UUID chain) {
        return objects.keySet().stream().filter(name -> name.contains(chain.toString())).toList();
    }

    /** For checks: it always answers, and shows no damage. */
    ObjectStore intact() {
        return new Connection(Map.of(), () -> true, () -> {});
    }

    /**
     * @param afterChange may end the connection, so that the change is not acknowledged
     */
    ObjectStore connect(BooleanSupplier answers, Runnable afterChange) {
        return new Connection(damaged, answers, afterChange);
    }

    private final class Connection implements ObjectStore {
        private final Map<String, Damage> seen;
        private final BooleanSupplier answers;
        private final Runnable afterChange;

        Connection(Map<String, Damage> seen, BooleanSupplier answers, Runnable afterChange) {
            this.seen = seen;
            this.answers = answers;
            this.afterChange = afterChange;
        }

        private void requireAnswer() {
            if (!answers.getAsBoolean()) {
                throw new MirachException(ErrorCode.STORE_FAILED, "the store is out of reach");
            }
        }

        private void changed(String name) {
            damaged.remove(name);
            afterChange.run();
            requireAnswer();
        }

        @Override
        public void put(String name, byte[] bytes, int lengthBytes, long lockedUntilMs) {
            requireAnswer();
            byte[] next = Arrays.copyOf(bytes, lengthBytes);
            watcher.putting(name, Optional.ofNullable(objects.get(name)), next);
            objects.put(name, next);
            changed(name);
        }

        @Override
        public <T> Optional<T> get(String name, Function<byte[], T> reader) {
            requireAnswer();
            if (seen.get(name) == Damage.UNREADABLE) {
                throw new MirachException(ErrorCode.BACKUP_DAMAGED, name + " cannot be read");
            }
            return Optional.ofNullable(objects.get(name))
                    .map(
                            bytes ->
                                    Arrays.copyOf(
                                            bytes,
                                            seen.containsKey(name)
                                                    ? bytes.length / 2
                                                    : bytes.length))
                    .map(reader);
        }

        @Override
        public List<String> list(String folder) {
            requireAnswer();
            String prefix = folder.endsWith("/") ? folder : folder + "/";
            return List.copyOf(objects.subMap(prefix, prefix + Character.MAX_VALUE).keySet());
        }

        @Override
        public List<String> folders() {
            requireAnswer();
            return objects.keySet().stream()
                    .filter(name -> name.contains("/"))
                    .map(name -> name.substring(0, name.indexOf('/')))
                    .distinct()
                    .toList();
        }

        @Override
        public void lock(String name, long untilMs) {
            throw new MirachException(ErrorCode.STORE_FAILED, "the store has no locks");
        }

        @Override
        public boolean delete(String name) {
            requireAnswer();
            watcher.deleting(name);
            objects.remove(name);
            changed(name);
            return true;
        }

        @Override
        public void close() {}
    }
}
