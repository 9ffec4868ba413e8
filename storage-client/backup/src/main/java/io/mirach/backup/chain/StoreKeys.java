package io.mirach.backup.chain;

import io.mirach.admin.backup.StoredKeyView;
import io.mirach.admin.backup.work.BackupJob;
import io.mirach.admin.backup.work.KeySurvey;
import io.mirach.admin.backup.work.Problems;
import io.mirach.backup.store.ObjectStore;
import io.mirach.key.KeyVersion;
import io.mirach.key.KeyWrapper;
import io.mirach.model.backup.Backup;
import io.mirach.model.backup.Problem;
import io.mirach.model.backup.WrappedKey;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Finds the key versions that a store's chains need, by unwrapping their keys. For one call, on one
 * thread.
 */
public final class StoreKeys {
    // Further ones are cut short, so that the answer fits into a request.
    private static final int MAX_FULL_PROBLEMS = 50;

    private final ObjectStore store;
    private final KeyWrapper wrapper;
    private final Map<String, String> newest = new HashMap<>();
    private int problems;

    public StoreKeys(ObjectStore store, KeyWrapper wrapper) {
        this.store = store;
        this.wrapper = wrapper;
    }

    /** In the order of the ids' text. */
    public List<StoredKeyView> list(Optional<UUID> after, int limit) {
        String start = after.map(UUID::toString).orElse("");
        return StoredChain.all(store).stream()
                .filter(id -> id.toString().compareTo(start) > 0)
                .limit(limit)
                .map(this::view)
                .toList();
    }

    private StoredKeyView view(UUID id) {
        ChainKeys keys = new ChainKeys(store, id, wrapper);
        List<Long> numbers =
                StoredChain.ifSound(() -> StoredChain.numbers(store, id)).orElse(List.of());
        Optional<String> volume = Optional.empty();
        Optional<Problem> problem = Optional.empty();
        boolean behind = true;
        try {
            WrappedKey copy = keys.newest().orElseThrow(keys::failure).wrapped();
            volume =
                    backups(
                                    id,
                                    wrapper.unwrap(copy),
                                    numbers.stream().sorted(Comparator.reverseOrder()))
                            .findFirst()
                            .map(backup -> backup.volume().name());
            String version = newestOf(copy.key());
            requireNoSuccessor(keys, version);
            behind = !keys.has(version);
        } catch (MirachException e) {
            problem = Optional.of(Problems.of(e));
        }
        return new StoredKeyView(
                id, volume, numbers.size(), keys.key(), keys.version(), behind, problem);
    }

    private boolean mayHaveBackups(UUID id) {
        return StoredChain.ifSound(() -> !StoredChain.numbers(store, id).isEmpty()).orElse(true);
    }

    private String newestOf(String key) {
        return newest.computeIfAbsent(key, name -> wrapper.newestVersion(name).id());
    }

    /** Those that can be read. */
    private Stream<Backup> backups(UUID id, byte[] plain, Stream<Long> numbers) {
        StoredChain chain = new StoredChain(store, id, plain);
        return numbers.flatMap(
                number -> StoredChain.ifSound(() -> chain.manifest(number).backup()).stream());
    }

    private static void requireNoSuccessor(ChainKeys keys, String version) {
        Optional<String> later = keys.successorOf(version);
        if (later.isPresent()) {
            throw new MirachException(
                            ErrorCode.NO_SUCH_KEY,
                            "the key was rotated to version "
                                    + later.get()
                                    + ", which this key file lacks")
                    .withRemedy("copy the newest key file from the site that rotated it");
        }
    }

    /** Rewraps the chains that lack a checked newest version, and counts those that stay behind. */
    public KeySurvey survey(BackupJob.SurveyKeys job) {
        Map<String, Tally> tallies = new TreeMap<>();
        job.samples().forEach(sample -> tallies.put(sample.key(), new Tally(job, sample)));
        List<UUID> chains = StoredChain.all(store);
        for (UUID id : chains) {
            ChainKeys keys =
                    new ChainKeys(
                            store,
                            id,
                            wrapper,
                            key -> tallies.containsKey(key) && newest.containsKey(key));
            Optional<Tally> tally = keys.key().map(tallies::get);
            if (tally.isPresent()) {
                tally.get().count(id, keys);
            } else if (keys.key().isEmpty() && mayHaveBackups(id)) {
                for (Tally each : tallies.values()) {
                    each.behind++;
                    each.note("a chain may need this key: ", keys.failure());
                }
            }
        }
        Map<String, KeySurvey.Finding> findings = new TreeMap<>();
        tallies.forEach((key, tally) -> findings.put(key, tally.finding()));
        return new KeySurvey(chains.size(), findings);
    }

    /** The survey of one wrapping key. */
    private final class Tally {
        private final BackupJob.SurveyKeys job;
        private final WrappedKey sample;
        private Optional<String> sampleVersion = Optional.empty();
        private Optional<String> newestVersion = Optional.empty();
        private Optional<Problem> problem = Optional.empty();
        private int behind;

        Tally(BackupJob.SurveyKeys job, WrappedKey sample) {
            this.job = job;
            this.sample = sample;
            try {
                newestVersion = Optional.of(newestOf(sample.key()));
                wrapper.unwrap(sample);
                sampleVersion = Optional.of(wrapper.versionOf(sample).id());
            } catch (MirachException e) {
                note(
                        "a worker cannot use the cluster's version: ",
                        e.code() == ErrorCode.NO_SUCH_KEY
                                ? e.withRemedy(KeyVersion.remedyIfLacking(sample.key()))
                                : e);
            }
        }

        void count(UUID id, ChainKeys keys) {
            try {
                if (isBehind(id, keys)) {
                    behind++;
                }
            } catch (MirachException e) {
                behind++;
                note("chain " + id + " cannot be rewrapped: ", e);
            }
        }

        private boolean isBehind(UUID id, ChainKeys keys) {
            if (sampleVersion.isEmpty()) {
                return true;
            }
            String version = newestVersion.orElseThrow();
            requireNoSuccessor(keys, version);
            if (keys.has(version) || (keys.newest().isEmpty() && !mayHaveBackups(id))) {
                return false;
            }
            if (!job.checked().contains(sample.key()) || !sampleVersion.equals(newestVersion)) {
                return true;
            }
            rewrap(id, keys);
            return !new ChainKeys(store, id, wrapper).has(version);
        }

        private void rewrap(UUID id, ChainKeys keys) {
            byte[] plain = wrapper.unwrap(keys.newest().orElseThrow(keys::failure).wrapped());
            if (!job.store().writable()) {
                throw new MirachException(
                                ErrorCode.CONFLICT,
                                "the store is read-only, so version "
                                        + keys.version().orElseThrow()
                                        + " must stay")
                        .withRemedy("let the workers write, and repeat 'mirach backup-store add'");
            }
            // The new copy may become the only usable one, so it must last as long as the backups.
            List<Long> numbers = job.store().locks() ? StoredChain.numbers(store, id) : List.of();
            long lockedUntilMs = new StoredChain(store, id, plain).lockedUntilMs(numbers);
            keys.add(
                    wrapper.wrapLike(sample, plain),
                    false,
                    lockedUntilMs == 0 ? 0 : lockedUntilMs + Upload.LOCK_SPARE_MS);
        }

        void note(String context, MirachException e) {
            if (problem.isEmpty()) {
                problem =
                        Optional.of(
                                ++problems > MAX_FULL_PROBLEMS
                                        ? new Problem(e.code().name(), "see 'mirach key usage'", "")
                                        : new Problem(
                                                e.code().name(),
                                                context + e.getMessage(),
                                                e.remedy()));
            }
        }

        KeySurvey.Finding finding() {
            return new KeySurvey.Finding(sampleVersion, newestVersion, behind, problem);
        }
    }
}
