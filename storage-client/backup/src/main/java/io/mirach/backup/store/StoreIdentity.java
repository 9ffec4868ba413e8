package io.mirach.backup.store;

import io.mirach.admin.backup.work.Problems;
import io.mirach.backup.format.ChainNames;
import io.mirach.model.backup.BackupStore;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.Json;
import io.mirach.protocol.MirachException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A store's {@code store.json}, which distinguishes it from an empty mount point and from others.
 */
public final class StoreIdentity {
    public static final String NAME = "store.json";

    private static final int FORMAT = 1;
    private static final int MAX_BYTES = 4096;
    private static final String TESTS = "probe/";
    private static final long TEST_LOCK_MS = Duration.ofMinutes(20).toMillis();

    private record Content(int format, @Nullable UUID id) {}

    private StoreIdentity() {}

    /** Tries what the store can do, and gives it an identity if it has none. */
    public static BackupStore probe(ObjectStore store, String name, String address) {
        if (store instanceof DirectoryStore directory) {
            directory.makeRoot();
        }
        Optional<UUID> known = find(store, Optional.empty());
        long nowMs = System.currentTimeMillis();
        String test = TESTS + nowMs + "-" + UUID.randomUUID();
        byte[] bytes = test.getBytes(StandardCharsets.UTF_8);
        List<String> earlier = store.list(TESTS);
        try {
            store.put(test, bytes, bytes.length, 0);
        } catch (MirachException failure) {
            if (known.isEmpty() || StoreFault.THROTTLED.caused(failure)) {
                throw failure;
            }
            // Also if it is full: its backups must be within reach.
            return new BackupStore(
                    name, address, known.get(), false, false, Optional.of(Problems.of(failure)));
        }
        expect(holds(store, test, bytes), "does not give back what was written");
        expect(store.list(TESTS).contains(test), "does not list what was written");
        // A bucket may lock all objects by default.
        expect(!store.delete(test) || !holds(store, test, bytes), "keeps what was deleted");
        boolean locks = locks(store, test + "-locked", bytes, nowMs + TEST_LOCK_MS);
        // Younger ones are locked, or are another worker's.
        earlier.stream()
                .filter(
                        old ->
                                old.matches(TESTS + "[0-9]{13}-.*")
                                        && old.compareTo(TESTS + (nowMs - TEST_LOCK_MS)) < 0)
                .forEach(store::delete);
        if (known.isEmpty() && find(store, Optional.empty()).isEmpty()) {
            byte[] json =
                    (Json.mapper().valueToTree(new Content(FORMAT, UUID.randomUUID())) + "\n")
                            .getBytes(StandardCharsets.UTF_8);
            store.put(NAME, json, json.length, 0);
        }
        return new BackupStore(name, address, read(store), true, locks, Optional.empty());
    }

    private static boolean locks(ObjectStore store, String test, byte[] bytes, long untilMs) {
        try {
            store.put(test, bytes, bytes.length, untilMs - 1000);
            if (store.delete(test) || !holds(store, test, bytes)) {
                return false;
            }
            store.lock(test, untilMs);
            return true;
        } catch (MirachException failure) {
            if (StoreFault.REFUSED.caused(failure)) {
                return false;
            }
            throw failure;
        }
    }

    private static boolean holds(ObjectStore store, String name, byte[] bytes) {
        return store.get(name, read -> Arrays.equals(read, bytes)).orElse(false);
    }

    private static void expect(boolean sound, String fault) {
        if (!sound) {
            throw new MirachException(ErrorCode.STORE_FAILED, "the backup store " + fault)
                    .withRemedy(
                            "use a store that shows each change at once, without a cache in between");
        }
    }

    /**
     * Fails with STORE_FAILED if it has none, and with UNSUPPORTED_VERSION for an unknown format.
     */
    public static UUID read(ObjectStore store) {
        return find(store, Optional.empty())
                .orElseThrow(() -> wrongPlace("this is not a backup store: it has no " + NAME));
    }

    /** The same, and also fails if it is another store. One request if all is well. */
    public static void require(ObjectStore store, BackupStore expected) {
        if (find(store, Optional.of(expected)).isEmpty()) {
            throw wrongPlace(
                    "backup store "
                            + expected.name()
                            + " has no "
                            + NAME
                            + " at "
                            + expected.address());
        }
    }

    /**
     * For readers, whose keys prove each object: a store that has chains may have a damaged
     * identity. Another store's identity, or an unknown format, still fails.
     *
     * @return what is wrong with the identity
     */
    public static Optional<String> requireReadable(
            ObjectStore store, Optional<BackupStore> expected) {
        try {
            expected.ifPresentOrElse(known -> require(store, known), () -> read(store));
            return Optional.empty();
        } catch (MirachException failure) {
            if (!StoreFault.mayBeOfOneObject(failure)
                    || store.folders().stream()
                            .allMatch(name -> ChainNames.chainOf(name).isEmpty())) {
                throw failure;
            }
            return Optional.of(String.valueOf(failure.getMessage()));
        }
    }

    private static Optional<UUID> find(ObjectStore store, Optional<BackupStore> expected) {
        try {
            return store.get(
                    NAME,
                    bytes -> {
                        try {
                            return parse(bytes, expected);
                        } catch (MirachException wrong) {
                            // Anybody can write a plausible one on top of the locked version.
                            throw new MirachException(ErrorCode.BACKUP_DAMAGED, NAME, wrong);
                        }
                    });
        } catch (MirachException failure) {
            if (failure.code() != ErrorCode.BACKUP_DAMAGED) {
                throw StoreFault.IO_ERROR.caused(failure) && expected.isPresent()
                        ? failure.withRemedy(
                                failure.remedy()
                                        + "; if only "
                                        + NAME
                                        + " is lost, "
                                        + rewrite(expected))
                        : failure;
            }
            throw failure.getCause() instanceof MirachException wrong ? wrong : damaged(expected);
        }
    }

    private static UUID parse(byte[] bytes, Optional<BackupStore> expected) {
        Content content;
        try {
            content =
                    bytes.length > MAX_BYTES ? null : Json.mapper().readValue(bytes, Content.class);
        } catch (IOException malformed) {
            throw damaged(expected);
        }
        if (content != null && content.format() != FORMAT) {
            throw new MirachException(
                            ErrorCode.UNSUPPORTED_VERSION,
                            "the backup store has format "
                                    + content.format()
                                    + ", and this release knows only "
                                    + FORMAT)
                    .withRemedy("use a newer release of Mirach");
        }
        if (content == null || content.id() == null) {
            throw damaged(expected);
        }
        if (expected.isPresent() && !expected.get().id().equals(content.id())) {
            throw wrongPlace(
                    expected.get().address()
                            + " is not the store that was added as "
                            + expected.get().name()
                            + ": its id is "
                            + content.id()
                            + ", not "
                            + expected.get().id());
        }
        return content.id();
    }

    private static MirachException damaged(Optional<BackupStore> expected) {
        return new MirachException(
                        ErrorCode.STORE_FAILED,
                        "the backup store's " + NAME + " is damaged",
                        StoreFault.IO_ERROR.of(new IOException("malformed")))
                .withRemedy(rewrite(expected));
    }

    private static String rewrite(Optional<BackupStore> expected) {
        return "write it again"
                + expected.map(
                                known ->
                                        " as "
                                                + Json.mapper()
                                                        .valueToTree(
                                                                new Content(FORMAT, known.id())))
                        .orElse("")
                + ": see docs/backup-stores.md";
    }

    private static MirachException wrongPlace(String why) {
        return new MirachException(ErrorCode.STORE_FAILED, why)
                .withRemedy("check the address, and that the right file system is mounted");
    }
}
