package io.mirach.backup.chain;

import io.mirach.backup.format.ChainKey;
import io.mirach.backup.format.ChainNames;
import io.mirach.backup.format.KeyObject;
import io.mirach.backup.format.Sealed;
import io.mirach.backup.store.ObjectStore;
import io.mirach.key.KeyVersion;
import io.mirach.key.KeyWrapper;
import io.mirach.model.backup.WrappedKey;
import io.mirach.model.trust.Sha256;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;

/**
 * The wrapped copies of one chain's key, as its store had them when they were read.
 *
 * <p>Any cluster may add a copy. The name of an added copy follows from the wrapping key's version,
 * so writers that race, or that go by an outdated log, never replace a copy of another version.
 */
public final class ChainKeys {
    private static final long NUMBERS_PER_RANK = 10_000_000_000L;

    /** One that has been unwrapped. */
    public record Copy(WrappedKey wrapped, KeyVersion version) {}

    private final ObjectStore store;
    private final ChainNames names;
    private final KeyWrapper wrapper;
    private final List<Long> numbers = new ArrayList<>();
    private final List<KeyObject> parsed = new ArrayList<>();
    private final List<Copy> copies = new ArrayList<>();
    private Optional<MirachException> failure = Optional.empty();

    /** Reads them. */
    public ChainKeys(ObjectStore store, UUID chain, KeyWrapper wrapper) {
        this(store, chain, wrapper, key -> true);
    }

    /**
     * @param wanted the wrapping keys to unwrap with
     */
    ChainKeys(ObjectStore store, UUID chain, KeyWrapper wrapper, Predicate<String> wanted) {
        this.store = store;
        this.names = new ChainNames(chain);
        this.wrapper = wrapper;
        attempt(() -> numbers.addAll(StoredChain.numbersIn(store, names.keys())));
        for (long number : numbers) {
            String name = names.key(number);
            attempt(
                    () ->
                            StoredChain.anyVersion(store, name, bytes -> open(name, bytes, wanted))
                                    .ifPresent(copies::add));
        }
    }

    /** Notes a failure that concerns only this chain. One that may pass takes precedence. */
    private void attempt(Runnable read) {
        try {
            read.run();
        } catch (MirachException e) {
            switch (e.code()) {
                case BACKUP_DAMAGED, UNSUPPORTED_VERSION, NO_SUCH_KEY, KEY_UNAVAILABLE ->
                        failure =
                                failure.filter(known -> known.code() == ErrorCode.KEY_UNAVAILABLE)
                                        .or(() -> Optional.of(e));
                default -> throw e;
            }
        }
    }

    private Copy open(String name, byte[] bytes, Predicate<String> wanted) {
        KeyObject found = KeyObject.parse(name, bytes);
        parsed.add(found);
        if (!wanted.test(found.wrapped().key())) {
            throw new MirachException(ErrorCode.NO_SUCH_KEY, name + " is under another key");
        }
        unwrap(name, found, wrapper);
        return new Copy(found.wrapped(), wrapper.versionOf(found.wrapped()));
    }

    static byte[] unwrap(String name, KeyObject found, KeyWrapper wrapper) {
        byte[] key = wrapper.unwrap(found.wrapped());
        if (!found.proof().equals(KeyObject.proofOf(name, new ChainKey(key)))) {
            throw Sealed.damaged(name, "was changed, or written with another name");
        }
        return key;
    }

    public boolean isEmpty() {
        return numbers.isEmpty() && failure.isEmpty();
    }

    /** The copy of the latest version that unwraps. */
    public Optional<Copy> newest() {
        return copies.stream().max(Comparator.comparingInt(copy -> copy.version().rank()));
    }

    /**
     * The oldest copy of some undamaged chain under that key. Every chain begins under a checked
     * version, so no later one is returned.
     */
    public static Optional<WrappedKey> anyChecked(
            ObjectStore store, KeyWrapper wrapper, String key) {
        return StoredChain.all(store).stream()
                .map(chain -> new ChainKeys(store, chain, wrapper, key::equals))
                .filter(chain -> chain.parsed.size() >= chain.numbers.size())
                .flatMap(
                        chain ->
                                chain.copies.stream()
                                        .min(Comparator.comparingInt(copy -> copy.version().rank()))
                                        .stream())
                .map(Copy::wrapped)
                .findFirst();
    }

    /** Why there is no {@link #newest}. */
    public MirachException failure() {
        return failure.orElseGet(() -> Sealed.damaged(names.key(1), "is missing"));
    }

    /** The wrapping key's name; empty if no copy can be read. */
    Optional<String> key() {
        return newest().map(Copy::wrapped)
                .or(() -> parsed.stream().map(KeyObject::wrapped).findFirst())
                .map(WrappedKey::key);
    }

    /** That of the newest copy; if none unwraps, one that the store names. */
    Optional<String> version() {
        return newest().map(copy -> copy.version().id())
                .or(
                        () ->
                                parsed.stream()
                                        .flatMap(each -> each.version().stream())
                                        .reduce((one, next) -> next));
    }

    /** A later version that some writer had. */
    Optional<String> successorOf(String version) {
        return parsed.stream()
                .filter(each -> each.earlier().contains(version))
                .flatMap(each -> each.version().stream())
                .filter(id -> !has(id))
                .findFirst();
    }

    boolean has(String version) {
        return copies.stream().anyMatch(copy -> copy.version().id().equals(version));
    }

    /**
     * Stores a copy, unless there is a sound one of the same version.
     *
     * @param first whether the log has it as the chain's first, of which it accepts only one
     */
    public void add(WrappedKey wrapped, boolean first, long lockedUntilMs) {
        if (copies.stream().anyMatch(copy -> !copy.wrapped().check().equals(wrapped.check()))) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            "the store has another data key for chain " + names.chain())
                    .withRemedy("start a new chain: mirach backup schedule --new-chain");
        }
        KeyVersion version = wrapper.versionOf(wrapped);
        if (has(version.id())) {
            return;
        }
        String name = names.key(first && isEmpty() ? 1 : numberOf(version));
        String proof = KeyObject.proofOf(name, new ChainKey(wrapper.unwrap(wrapped)));
        byte[] bytes =
                new KeyObject(wrapped, proof, Optional.of(version.id()), version.earlier()).bytes();
        store.put(name, bytes, bytes.length, lockedUntilMs);
    }

    /** Readers try the highest number first, so the rank leads. */
    private static long numberOf(KeyVersion version) {
        return version.rank() * NUMBERS_PER_RANK
                + Long.parseLong(Sha256.ofText(version.id()), 0, 8, 16);
    }
}
