package io.mirach.backup.worker;

import io.mirach.backup.chain.ChainKeys;
import io.mirach.backup.chain.Upload;
import io.mirach.backup.store.ObjectStore;
import io.mirach.key.KeyVersion;
import io.mirach.key.KeyWrapper;
import io.mirach.model.backup.ChainTerms;
import io.mirach.model.backup.WrappedChainKey;
import io.mirach.model.backup.WrappedKey;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.security.SecureRandom;
import java.util.Optional;
import java.util.UUID;

/** How a worker creates, opens and rewraps the keys of its cluster's chains. */
record WorkerKeys(ObjectStore store, KeyWrapper wrapper) {
    private static final int KEY_BYTES = 32;
    private static final SecureRandom RANDOM = new SecureRandom();

    static byte[] random() {
        byte[] plain = new byte[KEY_BYTES];
        RANDOM.nextBytes(plain);
        return plain;
    }

    /** For a chain that has none in the log. */
    WrappedKey first(UUID chain, ChainTerms terms, Optional<WrappedKey> sample) {
        ChainKeys stored = new ChainKeys(store, chain, wrapper);
        // A reverted cluster may have forgotten the key that it stored.
        byte[] plain =
                stored.isEmpty()
                        ? random()
                        : wrapper.unwrap(stored.newest().orElseThrow(stored::failure).wrapped());
        // A key that came with a promotion has no sample, but the standby has shown a version to
        // work.
        return wrap(terms.key(), sample.or(() -> ofOrigin(terms)), plain);
    }

    private Optional<WrappedKey> ofOrigin(ChainTerms terms) {
        return terms.origin()
                .flatMap(origin -> new ChainKeys(store, origin.chain(), wrapper).newest())
                .map(ChainKeys.Copy::wrapped)
                .filter(copy -> copy.key().equals(terms.key()));
    }

    /** By the version of the checked sample. */
    WrappedKey wrap(String key, Optional<WrappedKey> sample, byte[] plain) {
        try {
            return sample.isPresent()
                    ? wrapper.wrapLike(sample.get(), plain)
                    : wrapper.wrap(key, plain);
        } catch (MirachException e) {
            throw e.code() == ErrorCode.NO_SUCH_KEY
                    ? e.withRemedy(KeyVersion.remedyIfLacking(key))
                    : e;
        }
    }

    /** The logged copy; if its version was retired, one that has been added to the store since. */
    WrappedKey usable(UUID chain, WrappedKey logged) {
        try {
            wrapper.unwrap(logged);
            return logged;
        } catch (MirachException e) {
            if (e.code() != ErrorCode.NO_SUCH_KEY) {
                throw e;
            }
            return new ChainKeys(store, chain, wrapper)
                    .newest()
                    .map(ChainKeys.Copy::wrapped)
                    .filter(
                            copy ->
                                    copy.key().equals(logged.key())
                                            && copy.check().equals(logged.check()))
                    .orElseThrow(() -> e);
        }
    }

    byte[] unwrap(UUID chain, WrappedChainKey key) {
        return wrapper.unwrap(usable(chain, key.wrapped()));
    }

    /** Unless the store has a sound copy of its version. */
    void put(UUID chain, WrappedChainKey key, long lockedUntilMs) {
        if (usable(chain, key.wrapped()).equals(key.wrapped())) {
            new ChainKeys(store, chain, wrapper)
                    .add(
                            key.wrapped(),
                            key.number() == 1,
                            lockedUntilMs == 0 ? 0 : lockedUntilMs + Upload.LOCK_SPARE_MS);
        }
    }

    /**
     * Also stores it under the worker's newest version. Another site may have finished that
     * rotation, and be about to retire the version that is checked here.
     */
    void putNewest(UUID chain, WrappedChainKey key) {
        WrappedKey newest = wrapper.wrap(key.wrapped().key(), unwrap(chain, key));
        if (!wrapper.versionOf(newest).equals(wrapper.versionOf(usable(chain, key.wrapped())))) {
            new ChainKeys(store, chain, wrapper).add(newest, false, 0);
        }
    }
}
